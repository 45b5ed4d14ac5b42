#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "credentials.hpp"

namespace duckduckgoose::net::test {

/// An HTTP response, with header names in lower case.
struct RawAnswer {
  unsigned status = 0;
  std::map<std::string, std::string> fields;
  std::string body;
};

/// A client that sends exactly the bytes that the test gives it. Reads time out after a minute.
class RawClient {
 public:
  enum class Family : std::uint8_t { v4, v6 };

  /// Connects to a loopback address, over TLS if there are credentials.
  explicit RawClient(std::uint16_t port, Family family = Family::v4,
                     const std::optional<trust::Credentials>& credentials = usual_credentials());
  ~RawClient();
  RawClient(RawClient&& other) noexcept;
  RawClient(const RawClient&) = delete;
  RawClient& operator=(const RawClient&) = delete;

  void send(std::string_view bytes);
  /// Closes the sending side. Receiving still works.
  void end();

  /// Reads one response, or returns nullopt if the connection closes first. Set `bodiless` for the
  /// response to a HEAD request.
  std::optional<RawAnswer> answer(bool bodiless = false);
  /// Sends a GET request and returns the response.
  RawAnswer get(std::string_view target);
  /// Reads `count` bytes, or fewer if the connection closes.
  std::string bytes(std::size_t count);
  /// True if the connection closes without delivering another byte.
  bool ends();

 private:
  std::size_t receive(std::span<char> into);
  bool fill();

  int socket_;
  std::optional<trust::Tls> tls_;
  std::string in_;
};

/// Builds a WebSocket frame (RFC 6455 5.2) with a payload below 64 KiB. `first` is the byte that
/// holds FIN and the opcode, such as 0x81.
[[nodiscard]] std::string frame(std::uint8_t first, std::string_view payload, bool masked = true);

/// The request that upgrades a connection to a WebSocket at /peer.
[[nodiscard]] std::string upgrade_request();

}  // namespace duckduckgoose::net::test
