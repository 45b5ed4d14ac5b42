#pragma once

#include <poll.h>

#include <optional>
#include <string>
#include <vector>

#include "os/descriptor.hpp"
#include "supervise/keeper/host.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// Sends the proof of the node's death to all voters in parallel, and tracks which of them have
/// accepted it. The node prepares the request and the addresses in advance. No call blocks, and
/// failed attempts are not retried.
class DeathNotice {
 public:
  /// How long to wait for one of a voter's addresses before also trying the next. The attempts are
  /// staggered because most voters with two addresses (localhost) have a single listener, which
  /// would receive the request twice.
  static constexpr Duration timeout = std::chrono::milliseconds{5};

  void set(Proof proof);
  /// The number of voters that have an address.
  [[nodiscard]] std::size_t size() const { return proof_.voters.size(); }

  /// Starts sending. Call it only once; set() has no effect afterwards.
  void send();

  /// Adds the sockets of all open attempts to a poll(2) set.
  void add_poll_fds(std::vector<pollfd>& waits) const;

  /// When resume() must be called even if no socket is ready. None: no address is left to try.
  [[nodiscard]] std::optional<Instant> wake_at() const;

  /// Sends and receives as much as possible without blocking.
  [[nodiscard]] Host::Progress resume();

  /// An attempt fails if the response exceeds this size.
  static constexpr std::size_t response_bytes_max = 4096;

 private:
  /// One connection to one address of a voter. A closed socket means that the attempt is over.
  struct Attempt {
    Descriptor socket;
    std::string unsent;    ///< The unsent part of the request.
    std::string response;  ///< The response so far.
  };
  struct Voter {
    /// The voter's sockaddrs, in the order in which to try them.
    std::vector<std::string> addresses;
    std::size_t tried_count = 0;  ///< How many of `addresses` were tried.
    /// When to try the next address. It is tried sooner if all attempts so far have failed.
    Instant next_at;
    std::vector<Attempt> attempts;
    bool is_settled = false;  ///< The voter has accepted the proof, or cannot be reached.
  };
  [[nodiscard]] static bool has_untried_address(const Voter& voter) {
    return !voter.is_settled && voter.tried_count < voter.addresses.size();
  }
  void try_next(Voter& voter) const;
  [[nodiscard]] bool resume(Voter& voter) const;
  [[nodiscard]] bool resume(Attempt& attempt) const;

  Proof proof_;
  std::vector<Voter> voters_;  ///< Empty until send().
};

}  // namespace duckduckgoose::keeper
