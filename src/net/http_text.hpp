#pragma once

#include <optional>
#include <string>

#include "net/http.hpp"
#include "net/http_parser.hpp"

/// Private to src/net: writes HTTP/1.1 messages.
namespace duckduckgoose::net {

/// The properties of a request that decide the form of its answer.
struct AnswerForm {
  bool keep_alive = true;
  bool http_1_1 = true;
  bool head_only = false;
};

/// Replaces the content of `out` by the whole response.
void write_answer(const Response& answer, const AnswerForm& form, std::string& out);

/// Checks that a request is a valid WebSocket upgrade (RFC 6455 4.2.1). Returns one sentence that
/// says what is wrong, or none if the request is valid.
[[nodiscard]] std::optional<std::string> websocket_problem(const RequestHead& head);

/// Returns the text of a WebSocket upgrade request that has only those fields of `head` which the
/// upgrade needs.
[[nodiscard]] std::string websocket_request(const RequestHead& head);

}  // namespace duckduckgoose::net
