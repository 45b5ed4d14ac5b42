#pragma once

#include "jobs/job_invocation.hpp"
#include "log/log.hpp"
#include "runner/local_node_connection.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/service_hold.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::runner {

/// Drives the JobInvocation of an `only --job` process. It has its own connection to the local
/// node, because the invocation must join its run before the runner can ask for the lease.
class ScheduledJob {
 public:
  /// `on_compete` must start the lease source. The references must outlive this object.
  ScheduledJob(net::Loop& loop, Log& log, const Settings& settings, RunnerLeaseSource& lease,
               std::function<void()> on_compete, std::function<void(ProcessExit)> on_end);

  void follow_lease();
  /// Must be called before the supervisor gets the message.
  void on_keeper_message(const keeper::FromKeeper& message);
  /// The command has exited by itself.
  void finish(int exit_code);
  /// Ends the invocation without a result, so that an attempt in progress counts as interrupted.
  /// Returns false if the result is being saved, in which case `on_end` follows soon.
  [[nodiscard]] bool abandon();
  [[nodiscard]] int attempt() const { return invocation_.attempt(); }

 private:
  using Invocation = jobs::JobInvocation;

  void on_hello(const names::NodeHello& hello);
  void on_response(const jobs::JobResponse& response);
  void on_hold_response(const names::HoldResponse& response);
  void classify_failure();
  void collect_notes();
  void send_notes();
  void on_interrupted();
  void explain_wait();
  void apply_effects(const Invocation::Effects& effects);
  [[nodiscard]] ProcessExit exit_for(jobs::JobVerdict outcome) const;
  [[nodiscard]] bool lacks_service() const;
  [[nodiscard]] std::string why_unconfirmed() const;
  void exit_with(ProcessExit exit);

  net::Loop& loop_;
  Log& log_;
  const Settings& settings_;
  const Schedule& schedule_;
  RunnerLeaseSource& lease_;
  std::function<void()> on_compete_;
  std::function<void(ProcessExit)> on_end_;
  Invocation invocation_;
  LocalNodeConnection node_;
  std::optional<ServiceHold> hold_;  ///< None: the job is not tied to a service.
  bool is_node_unusable_ = false;    ///< The last node had no jobs, or rejected this user.
  bool awaits_service_ = false;  ///< The node has connected, but has not said where the service is.
  jobs::JobResponse last_response_;  ///< The last response.
  /// What the user at the terminal was last told about, if anything.
  std::string last_explanation_;
  std::optional<Instant> failed_at_;  ///< Set while classify_failure() has not decided.
  bool is_stop_requested_ = false;    ///< abandon() was called.
  std::optional<int> exit_code_;      ///< Set if the command has finished on this machine.
  keeper::ProgramExited last_exit_;   ///< How the latest attempt's command exited.
  std::string killed_;  ///< The names of that command's background processes that were killed.
  bool was_service_down_ = false;  ///< The job succeeded, but its service did not keep running.
  jobs::JobRequest last_request_;
  Instant began_at_ = net::Loop::now();
  Instant notes_deadline_;  ///< When to give up on the notes, once the result has been saved.
  /// The number of the request that carries the notes. None: it has not been sent.
  std::optional<std::uint64_t> notes_number_;
  bool has_ended_ = false;
  net::Timer timer_;
  net::Timer failure_timer_;
  net::Timer notes_timer_;
  net::Timer explain_timer_;
};

}  // namespace duckduckgoose::runner
