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
  };
  /// The right of this machine to work: the tenure of a leader, or the turn of a name.
  struct WorkLease {
    /// All programs must be dead by then. Each renewal puts this time off.
    Instant until{};
    std::optional<Revocation> end{};  ///< None: the lease may go on.
  };
  /// None: this machine has no lease.
  [[nodiscard]] virtual std::optional<WorkLease> lease() const = 0;

  /// The promise of the cluster, as far as it counts for this lease. The times of the keeper depend
  /// on the promise.
  [[nodiscard]] virtual Duration promise() const = 0;

  /// When no other machine has the addresses of --vip any more, even if no process was left there
  /// to remove them.
  [[nodiscard]] virtual keeper::TakeAddresses addresses_free() const = 0;

  /// A program is about to run, and the lease must not be given back before work_ended(). False:
  /// nothing may run.
  [[nodiscard]] virtual bool work_begins() = 0;

  /// All programs are dead. If not `ok`, something may be left undone, so the next machine must not
  /// begin earlier than it would if this one were silent.
  virtual void work_ended(bool ok) = 0;

  /// This machine must not get a lease before `until`.
  virtual void stand_aside(Instant until) = 0;

  /// The argument is true if another machine gets the lease, and false if none can take it.
  using OnAnswer = std::function<void(bool is_taken)>;
  /// Gives the lease back, if another machine can take it. `on_answer` may be empty. It is not
  /// called if the lease ends for another reason.
  virtual void give_back(ReleaseReason why, OnAnswer on_answer) = 0;

  /// Why the lease ends, in one sentence for the last hook.
  [[nodiscard]] virtual std::string why_it_ends(ReleaseReason why) const = 0;
};

}  // namespace duckduckgoose::supervise
