#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Resets the TCP connections to some local addresses, so that the clients reconnect. Each resume()
/// resets only a few, because a thousand resets take about 30 ms.
class ConnectionReset {
 public:
  explicit ConnectionReset(std::vector<VirtualAddress> addresses)
      : addresses_{std::move(addresses)} {}

  /// Resets more connections, for `time` or a little longer. Returns true when the work is done.
  [[nodiscard]] bool resume(Duration time);

 private:
  void request_dump(int family);
  [[nodiscard]] bool reset_all(std::string_view list);

  std::vector<VirtualAddress> addresses_;
  int dump_count_ = 0;  ///< How many connection dumps have been requested.
  /// True if the current pass has found a connection. Another pass then follows, because the kernel
  /// can skip connections. Initially true so that the first pass runs.
  bool found_any_ = true;
  Descriptor dump_socket_;
  Descriptor reset_socket_;
};

}  // namespace duckduckgoose::os
