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
  /// If a place does not answer for so long, the next place of the same voter is tried as well.
  /// They are not tried at the same time, because most voters with two places (localhost) have one
  /// listener, which would have all the work twice.
  static constexpr Duration timeout = std::chrono::milliseconds{5};

  void set(keeper::Proof proof);
  /// How many voters can be told.
  [[nodiscard]] std::size_t size() const { return proof_.voters.size(); }

  /// Begins to send. Call it once; set() has no effect afterwards.
  void send();

  /// Adds the sockets that it waits for.
  void add_to(std::vector<pollfd>& waits) const;

  /// When resume() has to be called, even if no socket is ready. None if no voter has another
  /// place.
  [[nodiscard]] std::optional<Instant> wake_at() const;

  /// Sends and reads as far as that is possible without waiting.
  [[nodiscard]] Host::Told resume();

  static constexpr std::size_t answer_bytes_max = 4096;

 private:
  struct Attempt {
    Descriptor socket;
    std::string to_send;
    std::string answer;
  };
  struct Voter {
    std::vector<std::string> places;
    std::size_t tried = 0;  ///< How many of its places were tried.
    /// When the next place is tried. It is tried earlier if all attempts have failed.
    Instant next_at;
    std::vector<Attempt> attempts;
    bool is_settled = false;
  };
  [[nodiscard]] static bool has_more(const Voter& voter) {
    return !voter.is_settled && voter.tried < voter.places.size();
  }
  void try_next(Voter& voter) const;
  [[nodiscard]] bool resume(Voter& voter) const;
  [[nodiscard]] bool resume(Attempt& attempt) const;

  keeper::Proof proof_;
  std::vector<Voter> voters_;  ///< The voters that are being told.
};

}  // namespace duckduckgoose::keeper
