#pragma once

#include <string_view>

#include "base/types.hpp"
#include "os/descriptor.hpp"
#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {

/// Resets the TCP connections that have an address on our side, a few in each turn, because a
/// thousand take some 30 ms. The clients are told, and dial again.
class ConnectionReset {
 public:
  explicit ConnectionReset(const VirtualAddress& address) : address_{address} {}

  /// Resets connections for so long, or a little longer. True: none is left.
  [[nodiscard]] bool resume(Duration time);

 private:
  void list_next();
  [[nodiscard]] bool reset_all(std::string_view list);

  VirtualAddress address_;
  int lists_ = 0;          ///< So many lists have begun.
  bool found_any_ = true;  ///< In the present round of lists, or in the one before.
  Descriptor list_;
  Descriptor kernel_;
};

}  // namespace duckduckgoose::os
