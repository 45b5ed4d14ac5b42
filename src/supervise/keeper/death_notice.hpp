#pragma once

#include <poll.h>

#include <optional>
#include <string>
#include <vector>

#include "os/descriptor.hpp"
#include "supervise/keeper/host.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// Sends the proof of the node's death to all voters at once, and notes which of them have taken
/// it. The node has prepared the request and the addresses. No call waits, and no failed attempt is
/// repeated.
class DeathNotice {
 public:
  /// How long the keeper waits for one address of a voter before it also tries the next address.
  /// The addresses are not tried at once, because most voters with two (localhost) have one
  /// listener, which would get the request twice.
  static constexpr Duration timeout = std::chrono::milliseconds{5};

  void set(Proof proof);
  /// The number of voters that have an address.
  [[nodiscard]] std::size_t size() const { return proof_.voters.size(); }

  /// Begins to send. Call it once; set() has no effect afterwards.
  void send();

  /// Adds the sockets of all open attempts to the arguments of a poll(2).
  void add_to(std::vector<pollfd>& waits) const;

  /// When resume() has to be called, even if no socket is ready. None: no voter has an address that
  /// is still to be tried.
  [[nodiscard]] std::optional<Instant> wake_at() const;

  /// Sends and reads as far as that is possible without waiting.
  [[nodiscard]] Host::Told resume();

  /// An attempt fails if its response gets longer than this.
  static constexpr std::size_t answer_bytes_max = 4096;

 private:
  /// One connection to one address of a voter. A closed socket means that the attempt is over.
  struct Attempt {
    Descriptor socket;
    std::string to_send;  ///< The rest of the request.
    std::string answer;   ///< The response so far.
  };
  struct Voter {
    std::vector<std::string> places;  ///< The sockaddrs of the voter, in the order of the attempts.
    std::size_t tried = 0;            ///< How many of `places` were tried.
    /// When the next address is tried. If all attempts have failed, it is tried earlier.
    Instant next_at;
    std::vector<Attempt> attempts;
    bool is_settled = false;  ///< The voter has accepted the proof, or cannot be reached.
  };
  [[nodiscard]] static bool has_more(const Voter& voter) {
    return !voter.is_settled && voter.tried < voter.places.size();
  }
  void try_next(Voter& voter) const;
  [[nodiscard]] bool resume(Voter& voter) const;
  [[nodiscard]] bool resume(Attempt& attempt) const;

  Proof proof_;
  std::vector<Voter> voters_;  ///< Empty until send().
};

}  // namespace duckduckgoose::keeper
