#pragma once

#include <string_view>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Resets the TCP connections to one address of this machine, so that the clients reconnect. Each
/// call of resume() resets only a few, because a thousand resets take some 30 ms.
class ConnectionReset {
 public:
  explicit ConnectionReset(const VirtualAddress& address) : address_{address} {}

  /// Resets more connections, for `time` or a little longer. Returns true when the work is done.
  [[nodiscard]] bool resume(Duration time);

 private:
  void list_next();
  [[nodiscard]] bool reset_all(std::string_view list);

  VirtualAddress address_;
  int lists_ = 0;  ///< The number of times that the kernel was asked for a list of connections.
  /// True if the current pass over the kernel's connection lists has found a connection. The kernel
  /// may skip connections in one pass, so another pass follows then. Starts as true, so that the
  /// first pass runs.
  bool found_any_ = true;
  Descriptor list_;
  Descriptor kernel_;
};

}  // namespace duckduckgoose::os
