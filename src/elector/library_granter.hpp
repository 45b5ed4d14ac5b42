#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

#include "elector/lease_elector.hpp"
#include "names/runner_protocol.hpp"
#include "raft/message.hpp"

namespace duckduckgoose::elector {

/// Decides which program can work under a sidecar's lease (--library-socket). A grant is a hold
/// (rule E9) that includes the program's takeover delay, and that a confirmed stop ends early. This
/// class implements rules L3 to L8 of docs/internals/safety.md, and performs no I/O.
///
/// The caller passes open_until() to LeaseElector::set_granted_until() before it sends a response.
class LibraryGranter {
 public:
  using ProgramId = decltype(names::RunnerHello::run);

  /// A waiting program asks every 2 s. One that has been silent for this long might be frozen.
  static constexpr Duration silence_max = std::chrono::seconds{5};
  /// How long the spares get to take a lease that a program has yielded or abandoned. They poll
  /// every 2 s if the store cannot be watched.
  static constexpr Duration yield_time = std::chrono::seconds{3};

  /// `ttl` is the lease duration.
  explicit LibraryGranter(Duration ttl) : hold_max_{hold_max(ttl)} {}

  /// Call this after each read of the record and each change of the runner's turn. `is_active`: the
  /// runner has a turn, and has not begun to end it.
  void follow(const LeaseElector& elector, bool is_active);
  /// Responds to a request from the program that sent the hello `program`.
  [[nodiscard]] names::RunnerResponse on_request(Instant now, const names::RunnerHello& program,
                                                 const names::RunnerRequest& request);
  /// The program might still be working, so its grant stays open.
  void on_disconnect(const ProgramId& program);

  /// True if this machine should compete for the lease.
  [[nodiscard]] bool wants_lease(Instant now) const;
  /// True if the lease has not served a turn yet, so the waiting programs should ask for it.
  [[nodiscard]] bool is_lease_unused() const {
    return lease_.is_active && grant_.token != lease_.token;
  }
  /// The time until which a program might be working.
  [[nodiscard]] Instant open_until() const { return grant_.open_until; }
  [[nodiscard]] bool is_open(Instant now) const { return now < grant_.open_until; }
  /// Why the runner must give up its lease. None: it has no lease to give up, or still needs it.
  [[nodiscard]] std::optional<ReleaseReason> why_release(Instant now) const;
  /// When the passing of time next changes the result of a query. None: it does not.
  [[nodiscard]] std::optional<Instant> deadline(Instant now) const;

  /// What this machine's programs are doing.
  enum class Activity : std::uint8_t {
    absent,     ///< No program has joined, or all have left or fallen silent.
    waiting,    ///< A program is waiting for a turn.
    working,    ///< A program has the turn.
    finishing,  ///< A program's turn is ending, and it has not confirmed its stop yet.
    lost        ///< The program that had the turn has disconnected without confirming its stop.
  };
  [[nodiscard]] Activity activity(Instant now) const;

  /// The members that determine what is granted.
  [[nodiscard]] auto state() const { return std::tie(lease_, grant_); }

 private:
  /// The runner's current or most recent lease, as last confirmed by the store.
  struct Lease {
    Token token{};
    Instant until{};
    bool is_active = false;
    bool is_superseded = false;  ///< Another machine has had a turn since (rule E8).
  };
  /// The current or most recent turn of a program.
  struct Grant {
    ProgramId program{};
    Token token{};
    Instant works_until{};  ///< The program begins no new work after this time.
    Instant open_until{};   ///< `works_until` plus the delay, or the time of a confirmed stop.
    bool is_short = false;  ///< Too little of the lease was left for a full renewal.
    bool is_stop_confirmed = false;
  };
  /// The last request of a connected program that has not left the election.
  struct Program {
    Instant asked_at{};
    bool is_waiting = false;
    Instant yields_until{};  ///< The program has ended its turn unasked, and stands aside.
  };

  void note_request(Instant now, const ProgramId& program, const names::RunnerRequest& request);
  void confirm_stop(Instant now);
  [[nodiscard]] Instant aside_until() const;
  [[nodiscard]] bool has_program(Instant now, bool is_waiting) const;

  Duration hold_max_;
  Lease lease_;
  Grant grant_;
  std::map<ProgramId, Program> programs_;
};

}  // namespace duckduckgoose::elector
