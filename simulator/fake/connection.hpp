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

/// One packet of a connection: the request for a WebSocket and its answer, a frame, or the end.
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
  net::Text text{};  ///< The text of a frame, or the reason in a close frame.
  std::uint16_t code = 0;
  /// When the packet was sent. A process may send it late in a step, and no earlier attempt takes
  /// it along.
  Instant sent{};
};

/// One TCP connection. The kernels of both machines keep it, also while the processes are frozen.
/// Packets arrive in order, and a lost packet arrives later. Each side notices for itself that the
/// other one has gone, perhaps long afterwards.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  enum class Side : std::uint8_t { dialled, accepted };
  [[nodiscard]] static Side other(Side side) {
    return side == Side::dialled ? Side::accepted : Side::dialled;
  }

  /// The process at one side.
  class User {
   public:
    virtual ~User() = default;
    virtual void take(const Packet& packet) = 0;
    /// The last call: the connection is lost. `why` is the text of the error.
    virtual void lose(const std::string& why) = 0;
  };

  struct End {
    ProcessId process = 0;
    MachineIndex machine = 0;
    std::string address;  ///< The numeric address, with the port.
  };
  [[nodiscard]] static std::shared_ptr<Connection> connect(End dialled, End accepted);

  /// From now on `user` gets the packets that arrive at its side, and those that have arrived
  /// before. None: packets wait.
  void use(Side side, std::shared_ptr<User> user);
  void send(Side side, Packet packet);
  /// Closes one side, which gets no packets any more. The packets that it has sent still arrive.
  void close(Side side);
  void end_process(ProcessId process);
  void reset();  ///< Ends the connection at both sides.

  /// Makes the connection end when no packet was acknowledged for `time`. 0: 15 minutes.
  void limit_acknowledgement(Side side, Duration time) { at(side).acknowledgement_time = time; }

  [[nodiscard]] bool is_open(Side side) const { return at(side).is_open; }
  [[nodiscard]] const std::string& address(Side side) const { return at(side).end.address; }
  /// The bytes that this side has sent, and that the other side has not read yet.
  [[nodiscard]] std::size_t unread_bytes(Side side) const { return at(side).unread_bytes; }
  [[nodiscard]] std::size_t unread_packets(Side side) const { return at(side).unread_packets; }

 private:
  struct Half {
    End end;
    bool is_open = true;
    std::shared_ptr<User> user;
    std::string why_lost;
    /// The packets that have arrived at this side, and are not read yet.
    std::deque<Packet> arrived;
    // The other direction: packets that this side sends.
    std::deque<Packet> waiting;  ///< The packets that are sent next, for the first time or again.
    Instant last_arrival;
    std::optional<Instant> unacknowledged;  ///< Since when packets wait for an acknowledgement.
    Duration acknowledgement_time{0};
    unsigned attempts = 0;  ///< How many attempts to send have failed in a row.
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
