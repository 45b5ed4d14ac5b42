#pragma once

#include <optional>
#include <string>

#include "net/http.hpp"
#include "net/http_parser.hpp"

/// Private to src/net: writes HTTP/1.1 messages.
namespace duckduckgoose::net {

/// The properties of a request that determine how its response is written.
struct ResponseFormat {
  bool keep_alive = true;
  bool is_http_1_1 = true;
  bool is_head_request = false;
};

/// Serialises the whole response into `out`, replacing its contents.
void write_response(const Response& response, const ResponseFormat& form, std::string& out);

/// Validates a WebSocket upgrade request (RFC 6455 4.2.1). Returns a one-sentence error, or none if
/// the request is valid.
[[nodiscard]] std::optional<std::string> websocket_problem(const RequestHead& head);

/// Rebuilds a WebSocket upgrade request with only the fields of `head` that the upgrade needs.
[[nodiscard]] std::string websocket_request(const RequestHead& head);

}  // namespace duckduckgoose::net
