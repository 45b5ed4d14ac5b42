#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "net/http.hpp"
#include "wire/frame.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::node {

/// The answer to a request, over HTTP or a link. It becomes JSON only where it leaves this process.
struct Result {
  unsigned status = 200;
  /// From 400 on a Problem. A string is the JSON of another node, which may know more keys.
  std::variant<wire::Done, wire::Problem, wire::Status, std::string> content{};
};
using OnResult = std::move_only_function<void(Result)>;

[[nodiscard]] Result in_force(std::string detail);      ///< 200.
[[nodiscard]] Result accepted(std::string detail);      ///< 202: accepted, but not in force yet.
[[nodiscard]] Result bad_request(std::string detail);   ///< 400.
[[nodiscard]] Result unknown_node(std::string detail);  ///< 404.
/// The goose takes no such request: this is how an older release answers a newer one.
[[nodiscard]] Result unknown_request(std::string_view method);
[[nodiscard]] bool is_unknown_request(const Result& result);
/// 404: no machine has this name or waits for it.
[[nodiscard]] Result unknown_name(const std::string& name);
[[nodiscard]] Result conflict(std::string_view type, std::string detail);     ///< 409.
[[nodiscard]] Result unavailable(std::string_view type, std::string detail);  ///< 503.

/// The answer of another node.
[[nodiscard]] Result received(wire::Reply reply);

[[nodiscard]] std::string json_of(Result result);
[[nodiscard]] net::Response answer_of(Result result);
/// An answer that is no Result: with this body, or with only this header.
[[nodiscard]] net::Response made(unsigned status, std::string body);
[[nodiscard]] net::Response made_with(unsigned status, std::string header, std::string value);
/// None: it is no problem, or cannot be read.
[[nodiscard]] std::optional<wire::Problem> problem_in(const Result& result);
/// None: it is no status, or cannot be read.
[[nodiscard]] std::optional<wire::Status> status_in(const Result& result);

/// 503 with a type by which a duck knows that it has to ask another node.
[[nodiscard]] Result not_goose();
/// 503: the goose was lost after it was asked, so the change may be in force.
[[nodiscard]] Result goose_was_lost();
/// True for not_goose() and goose_was_lost().
[[nodiscard]] bool is_not_goose(const Result& result);
/// True only for goose_was_lost().
[[nodiscard]] bool may_be_done(const Result& result);

/// How long a caller waits for a change to be in force.
inline constexpr Duration change_time = std::chrono::seconds{5};

}  // namespace duckduckgoose::node
