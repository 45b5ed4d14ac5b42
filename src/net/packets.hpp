#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>

#include "net/loop.hpp"

namespace duckduckgoose::net {

/// One end of a socketpair of type SOCK_SEQPACKET: whole packets, in order, to one other process.
/// Nothing blocks: if the kernel cannot take a packet at once, it is not sent.
class Packets {
 public:
  struct Listener {
    /// Gets each packet. The view is valid during the call only.
    std::function<void(std::string_view)> on_packet;
    /// Called once, as the last callback, when the other end is closed.
    std::function<void()> on_end;
  };

  /// Takes over `fd`. A callback must not destroy this object. No callback comes from inside this
  /// call.
  Packets(Loop& loop, int fd, Listener listener);
  ~Packets();
  Packets(const Packets&) = delete;
  Packets& operator=(const Packets&) = delete;

  /// Sends one packet. False: it was not sent, because the other end does not read or is closed.
  bool send(std::string_view packet);

  static constexpr std::size_t packet_bytes_max = 64U * 1024U;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
