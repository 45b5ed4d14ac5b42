#pragma once

#include "base/state_machine.hpp"
#include "jobs/job_table.hpp"

namespace duckduckgoose::jobs {

/// The life cycle of a JobInvocation.
struct InvocationStates {
  enum class State { joining, waiting, starting, running, saving, ended };
  using enum State;
  static constexpr std::string_view machine = "invocation";
  static constexpr auto table = std::to_array<StateRow<State>>({
      // The goose has not yet said which run this invocation belongs to.
      {joining, "joining", {waiting, ended}},
      // The invocation is polling the state of the run. After any head start for the other
      // machines, it is also competing for the lease.
      {waiting, "waiting", {starting, ended}},
      // The invocation holds the lease, and is asking the goose whether the run is still due.
      {starting, "starting", {running, waiting, ended}},
      // The command is allowed to run until the lease ends.
      {running, "running", {saving, waiting}},
      // The command has finished, and a quorum has not yet saved the result.
      {saving, "saving", {ended}},
      {ended, "ended", {}},
  });
};

/// Decides what one `only --job` process does, from its start until it knows the outcome of its
/// run. It does no I/O: each event returns the Effects to carry out.
class JobInvocation {
 public:
  using State = InvocationStates::State;

  enum class Kind : std::uint8_t {
    scheduled,
    with_service,  ///< --name: a service decides which machine competes, so there is no head start.
    now,  ///< --now: the invocation starts a new run, and does not wait for other machines.
  };

  struct Effects {
    std::optional<JobRequest> send{};
    bool must_compete = false;      ///< Start asking for the lease.
    bool give_back = false;         ///< Release the lease without using it.
    std::optional<Token> permit{};  ///< The command can start under this lease.
    bool was_interrupted = false;   ///< The lease has ended during this invocation's attempt.
    /// The invocation is over. `running` means that it has stopped waiting for an attempt that is
    /// in progress on another machine.
    std::optional<JobVerdict> outcome{};
    std::optional<Instant> wake_at{};  ///< When to call on_timer().
    std::vector<Transition> transitions{};
  };

  /// `id` is a random number below 2^53.
  JobInvocation(std::string name, Duration period, std::uint64_t id, Instant now,
                Kind kind = Kind::scheduled);

  /// The local node has connected, so any earlier request is lost.
  [[nodiscard]] Effects on_connected(Instant now);
  [[nodiscard]] Effects on_response(Instant now, const JobResponse& response);
  /// `token` is the token of this machine's current lease, if it has one.
  [[nodiscard]] Effects on_lease(Instant now, std::optional<Token> token);
  /// The command has exited by itself.
  [[nodiscard]] Effects on_exit(Instant now, std::uint8_t exit_code);
  [[nodiscard]] Effects on_timer(Instant now) { return advance(now); }

  [[nodiscard]] State state() const { return state_.get(); }
  [[nodiscard]] std::uint8_t attempt() const { return attempt_; }

  /// True while the invocation is giving the other machines a head start.
  [[nodiscard]] bool is_yielding() const { return compete_at_.has_value(); }

  /// How long an invocation with --now waits. That is enough for an election and a new goose's
  /// first lease, even with the longest election timeout that jobs allow.
  static constexpr Duration now_timeout = std::chrono::seconds{30};
  /// How long the invocation keeps trying to report its result if the lease has ended.
  static constexpr Duration save_timeout = std::chrono::seconds{10};

 private:
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] Duration wait_limit() const {
    return request_.now ? now_timeout : join_window(request_.period);
  }
  void on_due(Instant now, const JobResponse& response);
  void end(JobVerdict outcome);
  [[nodiscard]] Effects advance(Instant now);

  JobRequest request_;
  Kind kind_;
  StateMachine<InvocationStates> state_;
  Effects effects_;
  Instant began_at_;
  Instant send_at_;
  /// When an attempt was last known to be in progress, or else `began_at_`.
  Instant seen_running_at_;
  Instant wait_deadline_;              ///< The end of the wait for an attempt on another machine.
  Instant changed_at_;                 ///< When the command started or finished.
  std::optional<Instant> compete_at_;  ///< When to start asking for the lease.
  std::optional<Token> lease_;
  std::uint8_t attempt_ = 0;
};

}  // namespace duckduckgoose::jobs
