#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/types.hpp"
#include "raft/message.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::supervise {

/// Says whether the command and the hooks may run on this machine, and until when. A node has a
/// lease while it leads its cluster, and a runner while its service is on this machine. No two
/// machines have the same lease at one time.
class LeaseSource {
 public:
  virtual ~LeaseSource() = default;

  /// This machine has to give its lease back, because another one is to get it.
  struct Revocation {
    ReleaseReason why{};
    /// No other machine gets the lease before this time, so the command may run until then.
    Instant at{};
    /// The work fails on this machine, and another machine that has appeared since takes it.
    bool is_for_failure = false;
  };
  /// The right of this machine to run its programs. A node has this right while it leads, and a
  /// runner while its service is granted to this machine.
  struct WorkLease {
    /// The end of the lease, by which all programs must be dead. Each renewal extends it.
    Instant until{};
    /// The order to give the lease back. None: the lease is not revoked.
    std::optional<Revocation> end{};
    Token token{};  ///< The fencing token, which the programs get as DUCK_TOKEN.
  };
  /// The present lease of this machine. None: this machine has no lease.
  [[nodiscard]] virtual std::optional<WorkLease> lease() const = 0;

  /// The promise (the failover time) that applies to this lease. The timeouts of the keeper are
  /// fractions of the promise.
  [[nodiscard]] virtual Duration promise() const = 0;

  /// The times from which this machine may take the addresses of --vip. The previous holder has
  /// lost the addresses by those times, even if all its processes died without removing them.
  [[nodiscard]] virtual keeper::TakeAddresses addresses_free() const = 0;

  /// To be called before a program starts. The lease source then keeps the lease until
  /// work_ended(). Returns false if no program may start.
  [[nodiscard]] virtual bool work_begins() = 0;

  /// To be called when all programs are dead. `ok` is false if the cleanup may be incomplete. In
  /// that case the next machine has to wait as long as if this machine had fallen silent.
  virtual void work_ended(bool ok) = 0;

  /// This machine must not get a lease before `until`.
  virtual void stand_aside(Instant until) = 0;

  /// The callback of give_back(). `is_taken` is true if another machine gets the lease, and false
  /// if no machine can take it.
  using OnAnswer = std::function<void(bool is_taken)>;
  /// Gives the lease back, if another machine can take it. `on_answer` may be empty. It is not
  /// called if the lease ends for another reason.
  virtual void give_back(ReleaseReason why, OnAnswer on_answer) = 0;

  /// Why the lease ends, in one sentence for the last hook.
  [[nodiscard]] virtual std::string why_it_ends(ReleaseReason why) const = 0;
};

}  // namespace duckduckgoose::supervise
