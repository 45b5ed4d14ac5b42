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

/// Why a request is no WebSocket upgrade (RFC 6455 4.2.1), in one sentence. None: it is one.
[[nodiscard]] std::optional<std::string> websocket_problem(const RequestHead& head);

/// A new upgrade request with only the needed fields of `head`.
[[nodiscard]] std::string websocket_request(const RequestHead& head);

}  // namespace duckduckgoose::net
