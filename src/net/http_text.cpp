#include "net/http_text.hpp"

#include <fmt/format.h>

#include <boost/beast/http/status.hpp>
#include <iterator>

namespace duckduckgoose::net {

namespace http = boost::beast::http;

void write_response(const Response& response, const ResponseFormat& form, std::string& out) {
  out.clear();
  const auto text = std::back_inserter(out);
  const std::string_view reason = http::obsolete_reason(http::int_to_status(response.status));
  fmt::format_to(text, "HTTP/1.1 {} {}\r\n", response.status, reason);
  for (const auto& [name, value] : response.headers)
    fmt::format_to(text, "{}: {}\r\n", name, value);
  const bool bodiless = response.status == 204;
  if (!bodiless) fmt::format_to(text, "Content-Type: {}\r\n", response.content_type);
  // A response without a length ends when the connection closes (RFC 9112 6.3).
  if (!bodiless && !response.is_streamed) {
    fmt::format_to(text, "Content-Length: {}\r\n", response.body.size());
  }
  if (response.status == 503) out += "Retry-After: 1\r\n";
  out += "Cache-Control: no-store\r\n";
  const bool upgrade =
      response.status == 426;  // clients honour Upgrade only if Connection lists it
  if (!form.keep_alive) {
    out += upgrade ? "Connection: Upgrade, close\r\n" : "Connection: close\r\n";
  } else if (upgrade) {
    out += "Connection: Upgrade\r\n";
  } else if (!form.is_http_1_1) {
    out += "Connection: keep-alive\r\n";
  }
  out += "\r\n";
  if (!bodiless && !form.is_head_request) out += response.body;
}

std::optional<std::string> websocket_problem(const RequestHead& head) {
  if (!head.wants_upgrade || !head.wants_websocket) {
    return "Send the headers 'Connection: Upgrade' and 'Upgrade: websocket'.";
  }
  if (head.websocket_version != "13") {
    return "Sec-WebSocket-Version must be 13" +
           (head.websocket_version ? ", not '" + *head.websocket_version + "'." : ".");
  }
  constexpr std::size_t key_bytes = 24;  // 16 bytes in base64
  if (!head.websocket_key || head.websocket_key->size() != key_bytes) {
    return "Sec-WebSocket-Key must be a base64-encoded 16-byte value.";
  }
  return std::nullopt;
}

std::string websocket_request(const RequestHead& head) {
  return "GET /peer HTTP/1.1\r\nHost: peer\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
         "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: " +
         head.websocket_key.value_or("") + "\r\n\r\n";
}

}  // namespace duckduckgoose::net
