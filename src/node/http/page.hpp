#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "net/http.hpp"
#include "wire/status.hpp"

/// GET /: a page that shows the cluster in a browser. Its parts are in page/, and CMake joins them.
namespace duckduckgoose::node {

/// The HTTP response with the web page. `status` has the other nodes that the page may contact, at
/// most `others_asked_max`. If this node dies, the page switches to one of them that answers.
[[nodiscard]] net::Response page_for(const wire::Status& status);

/// The answer to GET / for programs, and for people with curl: a text with all paths. With
/// `has_names` it also lists the paths for names.
[[nodiscard]] std::string list_of_paths(bool has_names);

/// The most other nodes that the page may ask. The header Content-Security-Policy lists them, and
/// with the 200 nodes of a big cluster the header would be too long for some proxies. page/watch.js
/// has the same number.
inline constexpr std::size_t others_asked_max = 32;

/// The HTML of the page, with its style and scripts inside. CMake generates the definition.
[[nodiscard]] std::string_view page_text();

}  // namespace duckduckgoose::node
