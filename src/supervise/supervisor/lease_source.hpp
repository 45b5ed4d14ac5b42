#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/types.hpp"
#include "raft/message.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::supervise {

/// Determines whether the command and hooks are allowed to run on this machine, and until when. A
/// node holds a lease while it leads its cluster, and a runner holds one while its service is
/// granted to this machine. No two machines ever hold the same lease at the same time.
class LeaseSource {
 public:
  virtual ~LeaseSource() = default;

  /// An order to give up the lease so that another machine can have it.
  struct Revocation {
    ReleaseReason why{};
    /// No other machine gets the lease before this time, so the command can run until then.
    Instant at{};
    /// The work is failing here, and another machine has since become available to take it over.
    bool is_for_failure = false;
    /// Another machine already has a later lease. See keeper::EndWork::is_superseded.
    bool is_superseded = false;
  };
  /// This machine's permission to run its programs.
  struct WorkLease {
    /// When the lease expires. All programs must be dead by then. Each renewal extends it.
    Instant until{};
    /// None: the lease has not been revoked.
    std::optional<Revocation> revocation{};
    Token token{};  ///< The fencing token, which the programs get as DUCK_TOKEN.
    /// With a default takeover delay, no other machine starts before this time either. It never
    /// decreases during a turn, but stops following `until` while renewals lack Grant::delayed.
    Instant delay_end{};
  };
  /// The current lease. None: this machine does not hold one.
  [[nodiscard]] virtual std::optional<WorkLease> lease() const = 0;

  /// The promise (election timeout) for this lease. The keeper's timeouts are fractions of it.
  [[nodiscard]] virtual Duration promise() const = 0;

  /// When this machine can take the virtual IPs. By then the previous holder has lost the
  /// addresses, even if all its processes died without removing them.
  [[nodiscard]] virtual keeper::TakeAddresses address_free_times() const = 0;

  /// Call this before starting a program. The lease source then does not release the lease until
  /// on_work_ended(). Returns false if no program is allowed to start.
  [[nodiscard]] virtual bool try_begin_work() = 0;

  /// Call this once all programs are dead. `ok` is false if the cleanup might be incomplete, in
  /// which case the next machine must wait as long as if this one had become unreachable.
  virtual void on_work_ended(bool ok) = 0;

  /// Prevents this machine from getting a lease before `until`.
  virtual void stand_aside(Instant until) = 0;

  /// The machines that can take the lease in pass_on().
  enum class Takers {
    any,       ///< Every spare, but those on which the work has recently failed come last.
    unfailed,  ///< Only the spares on which the work has not recently failed.
  };
  /// The callback for pass_on(). `is_taken` is false if no other machine can take the lease.
  using OnOfferResult = std::function<void(bool is_taken)>;
  /// Gives up the lease if another machine can take it. `on_answer` can be empty, and is not called
  /// if the lease ends for another reason.
  virtual void pass_on(ReleaseReason why, Takers takers, OnOfferResult on_answer) = 0;
  void give_back(ReleaseReason why, OnOfferResult on_answer) {
    pass_on(why, Takers::any, std::move(on_answer));
  }

  /// A sentence that tells the last hook why the lease is ending.
  [[nodiscard]] virtual std::string end_cause(ReleaseReason why) const = 0;
};

}  // namespace duckduckgoose::supervise
