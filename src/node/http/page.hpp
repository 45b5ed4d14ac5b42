#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "net/http.hpp"
#include "wire/status.hpp"

/// GET /: the web UI. CMake assembles it from the files in page/.
namespace duckduckgoose::node {

/// The HTTP response that carries the web UI. The page is allowed to contact up to
/// `fallback_nodes_max` of the other nodes in `status`. If this node dies, the page switches to one
/// that responds.
[[nodiscard]] net::Response page_response(const wire::Status& status);

/// The plain-text response to GET / for programs and curl users: a list of all endpoints. With
/// `has_names`, it includes the endpoints for names.
[[nodiscard]] std::string endpoint_list(bool has_names);

/// The maximum number of other nodes that the page can contact. They are listed in the
/// Content-Security-Policy header, which would be too long for some proxies in a 200-node cluster.
/// Keep in sync with page/watch.js.
inline constexpr std::size_t fallback_nodes_max = 32;

/// The page's HTML, with its styles and scripts inlined. CMake generates the definition.
[[nodiscard]] std::string_view page_text();

}  // namespace duckduckgoose::node
