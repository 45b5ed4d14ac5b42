#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>

#include "net/loop.hpp"

namespace duckduckgoose::net {

/// One end of a SOCK_SEQPACKET socketpair, which delivers whole packets in order to another
/// process. It never blocks: a packet that the kernel cannot accept immediately is dropped.
class PacketSocket {
 public:
  struct Listener {
    /// Called with each packet. The view is valid only during the call.
    std::function<void(std::string_view)> on_packet;
    /// Called once, as the last callback, when the other end is closed.
    std::function<void()> on_end;
  };

  /// Takes ownership of `fd`. Callbacks must not destroy this object, and none runs from inside
  /// this call.
  PacketSocket(Loop& loop, int fd, Listener listener);
  ~PacketSocket();
  PacketSocket(const PacketSocket&) = delete;
  PacketSocket& operator=(const PacketSocket&) = delete;

  /// Sends one packet. False: it was not sent, because the other end is closed or not reading.
  bool send(std::string_view packet);

  static constexpr std::size_t packet_bytes_max = 64U * 1024U;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace duckduckgoose::net
