#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "fake/world.hpp"
#include "net/link.hpp"

namespace duckduckgoose::fake {

/// One packet on a connection: the WebSocket upgrade or its response, a frame, or end of stream.
struct Packet {
  enum class Kind : std::uint8_t {
    upgrade,
    accepted,
    refused,
    frame,
    ping,
    pong,
    close_frame,
    end
  };
  Kind kind = Kind::frame;
  net::SharedFrame text{};  ///< The text of a frame, or the reason in a close frame.
  std::uint16_t code = 0;
  /// When the packet was sent. This can be late in a step, and a transmission attempt before that
  /// time must not include the packet.
  Instant sent{};
};

/// One TCP connection. Both machines' kernels maintain it, even while the processes are frozen.
/// Packets arrive in order, and lost ones are retransmitted. Each side detects independently that
/// the other has gone, possibly much later.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  enum class Side : std::uint8_t { dialled, accepted };
  [[nodiscard]] static Side other(Side side) {
    return side == Side::dialled ? Side::accepted : Side::dialled;
  }

  /// The process at one end.
  class User {
   public:
    virtual ~User() = default;
    virtual void take(const Packet& packet) = 0;
    /// Called when the connection is lost. No calls follow. `why` is the error message.
    virtual void lose(const std::string& why) = 0;
  };

  struct End {
    ProcessId process = 0;
    MachineIndex machine = 0;
    std::string address;  ///< The numeric address, with the port.
  };
  [[nodiscard]] static std::shared_ptr<Connection> connect(End dialled, End accepted);

  /// Delivers this side's packets to `user`, including any that have already arrived. Null: packets
  /// are queued.
  void use(Side side, std::shared_ptr<User> user);
  void send(Side side, Packet packet);
  /// Closes one side, which receives no more packets. Those that it has already sent still arrive.
  void close(Side side);
  void end_process(ProcessId process);
  void reset();  ///< Resets both sides of the connection.

  /// Drops the connection if no packet is acknowledged for `time`. 0: 15 minutes.
  void set_ack_timeout(Side side, Duration time) { at(side).ack_timeout = time; }

  [[nodiscard]] bool is_open(Side side) const { return at(side).is_open; }
  [[nodiscard]] const std::string& address(Side side) const { return at(side).end.address; }
  /// The number of bytes that this side has sent and the other side has not yet read.
  [[nodiscard]] std::size_t unread_bytes(Side side) const { return at(side).unread_bytes; }
  [[nodiscard]] std::size_t unread_packets(Side side) const { return at(side).unread_packets; }

 private:
  struct Half {
    End end;
    bool is_open = true;
    std::shared_ptr<User> user;
    std::string why_lost;
    /// Packets that have arrived at this side but have not been read.
    std::deque<Packet> arrived;
    // The other direction: packets that this side sends.
    std::deque<Packet> waiting;  ///< Packets waiting to be sent or retransmitted.
    Instant last_arrival;
    std::optional<Instant> unacknowledged;  ///< When the wait for an acknowledgement started.
    Duration ack_timeout{0};
    unsigned attempts = 0;  ///< The number of consecutive failed transmissions.
    bool is_sent_later = false;
    std::size_t unread_bytes = 0;
    std::size_t unread_packets = 0;
  };

  [[nodiscard]] Half& at(Side side) { return halves_.at(static_cast<std::size_t>(side)); }
  [[nodiscard]] const Half& at(Side side) const {
    return halves_.at(static_cast<std::size_t>(side));
  }
  void transmit(Side from);
  void transmit_again(Side from);
  void transmit_at(Instant when, Side from);
  void arrive(Side from, const Packet& packet);
  void hand_over(Side to);
  void lose(Side side, const std::string& why);
  void tell_loss(Side side);
  void reset(Side side);

  std::array<Half, 2> halves_;
};

}  // namespace duckduckgoose::fake
