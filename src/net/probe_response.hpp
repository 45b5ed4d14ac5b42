#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "net/http_parser.hpp"

namespace duckduckgoose::net {

/// Reads the response to a built-in check from a stream of bytes. Only the final status line must
/// be valid, because nothing else affects the verdict.
class ProbeResponse {
 public:
  /// Consumes the next bytes. False: the server does not speak HTTP.
  [[nodiscard]] bool feed(std::string_view bytes);

  /// The final status. None: it has not arrived yet.
  [[nodiscard]] std::optional<unsigned> status() const { return status_; }
  /// True once there is nothing left to wait for: the response is complete, or has reached a limit.
  [[nodiscard]] bool is_done() const { return is_done_; }

  /// The maximum number of bytes up to the end of the final status line.
  static constexpr std::size_t head_bytes_max = 16'384;
  /// The maximum number of body bytes to wait for. The kubelet has the same limit.
  static constexpr std::size_t body_bytes_max = 10'240;

 private:
  [[nodiscard]] bool read_status();
  void read_rest();

  std::string unread_;
  std::size_t interim_bytes_ = 0;  ///< The total size of the interim responses.
  std::optional<unsigned> status_;
  /// Finds the end of the final response. The parser needs a size limit because it reserves memory
  /// for the announced length of the body. A response that exceeds the limit is treated as
  /// malformed.
  ResponseParser parser_{std::size_t{1} << 20};
  bool is_malformed_ = false;  ///< `parser_` has given up, so only the bytes are counted.
  bool is_done_ = false;
};

}  // namespace duckduckgoose::net
