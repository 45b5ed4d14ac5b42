#pragma once

#include <string_view>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Resets the TCP connections to one address of this machine, so that the clients dial again. Each
/// call resets only a few, because a thousand take some 30 ms.
class ConnectionReset {
 public:
  explicit ConnectionReset(const VirtualAddress& address) : address_{address} {}

  /// Resets connections for `time`, or a little longer. True: none is left.
  [[nodiscard]] bool resume(Duration time);

 private:
  void list_next();
  [[nodiscard]] bool reset_all(std::string_view list);

  VirtualAddress address_;
  int lists_ = 0;  ///< The number of times that the kernel was asked for a list of connections.
  /// A connection was found in the present round of lists, or in the round before.
  bool found_any_ = true;
  Descriptor list_;
  Descriptor kernel_;
};

}  // namespace duckduckgoose::os
