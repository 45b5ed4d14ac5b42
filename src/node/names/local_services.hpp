#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "names/name_agent.hpp"
#include "node/names/delay_file.hpp"
#include "node/names/lapse_log.hpp"
#include "node/names/member_addresses.hpp"
#include "node/names/name_log.hpp"
#include "node/names/runner_server.hpp"
#include "node/names/runner_sync.hpp"
#include "node/names/runner_units.hpp"
#include "node/names/unknown_holds.hpp"

namespace duckduckgoose::node {

/// This machine's side of names: it answers the local runners, and knows the state of their
/// services. Scheduled jobs hold names like services, but are not shown as services.
class LocalServices {
 public:
  struct Listener {
    /// Looks up a name's holder on behalf of a waiting runner. `on_found` receives a response in
    /// which only `goose` (the holder's address) and `why` (a sentence) are set.
    std::function<void(const std::string& name,
                       std::function<void(names::RunnerResponse)> on_found)>
        find;
    /// See NameFinder::find_conflict().
    std::function<void(wire::RunnerStatus runner, std::function<void(std::string)> on_found)>
        find_conflict;
    /// See JobRelay.
    std::function<void(jobs::JobRequest, std::function<void(const jobs::JobResponse&)>)> on_job;
    std::function<void(const std::string& name)> on_job_exit;
  };
  /// `update` is called when there might be something to tell the goose.
  LocalServices(const Context& context, const Engine& engine, const Peers& peers, RunnerSync& sync,
                Listener listener, std::function<void()> update);

  // ---- Reporting.

  [[nodiscard]] const names::NameAgent& agent() const { return agent_; }
  [[nodiscard]] const RunnerUnits& units() const { return units_; }
  [[nodiscard]] const MemberAddresses& member_addresses() const { return member_addresses_; }
  [[nodiscard]] const LapseLog& lapses() const { return lapses_; }
  [[nodiscard]] const UnknownHolds& unknown_holds() const { return unknown_holds_; }
  [[nodiscard]] std::optional<wire::Note> refusal_note() const { return runners_.refusal_note(); }
  /// The last report from the local runner for `name`, or the report on a program that has recently
  /// died. Empty: there is neither.
  [[nodiscard]] names::Report report_for(const std::string& name) const;
  /// The state of a service on this machine. None: the machine neither has a runner for the service
  /// nor should have one.
  [[nodiscard]] std::optional<TimedStatus> local_runner(const std::string& name) const;
  /// The result of local_runner() for all services.
  [[nodiscard]] RunnerSync::MachineRunners local_runners() const;
  /// How many times the service has failed here since its runner connected. The failures of
  /// programs that use the library add up across connections.
  [[nodiscard]] std::uint64_t failures_of(const std::string& name) const {
    return runners_.programs().failures_of(name) +
           (is_attached(name) ? runners_.failures_of(first_runner(name).id) : 0);
  }
  /// True if this local runner has a problem that needs an operator's attention. While a service is
  /// disabled, only a failed stop qualifies.
  [[nodiscard]] bool needs_attention(const wire::RunnerStatus& runner) const;
  [[nodiscard]] bool is_local_job(const std::string& name) const { return jobs_.contains(name); }

  // ---- The rest of the node.

  /// Grants a hold on a name: until the returned time, this machine keeps it and no other machine
  /// can acquire it. None: this machine does not hold the name.
  [[nodiscard]] std::optional<Instant> hold(const std::string& name, Duration wanted);
  /// See wire::RunnerStatus::work_ms. Does nothing unless the name has a local runner.
  void record_work_time(const std::string& name, std::uint64_t ms);
  void refresh_units() { units_.refresh(); }
  void on_joined();
  /// See PeersOwner::on_peer_hosts().
  void on_peer_hosts(NodeId who, const std::vector<std::string>& hosts);
  void on_link_down(NodeId who) { member_addresses_.forget(who); }

  // ---- NameExchange. See names::NameAgent.

  /// True while runners are attached, while the goose might still need to be told that they have
  /// disconnected, and while this node repeats a default delay.
  [[nodiscard]] bool is_active() const { return is_active_; }
  void cordon(bool is_cordoned) { agent_.cordon(is_cordoned); }
  /// Sends the wake-ups in the agent's effects, and returns the effects.
  [[nodiscard]] names::NameAgent::Effects step(Instant now, std::optional<Term> term);
  [[nodiscard]] auto request(Instant now, Term term, names::Transport transport) {
    return agent_.request(now, term, transport);
  }
  void on_response(Instant now, const names::RenewResponse& response);
  void on_delay_list(Term term, const names::DelayList& list);
  void wake(const std::string& name) {
    if (is_attached(name)) runners_.send(first_runner(name).id, names::RunnerWakeup{});
  }
  void log_changes();
  void send_notices(bool has_goose);

 private:
  [[nodiscard]] bool is_attached(const std::string& name) const;
  [[nodiscard]] const names::NameAgent::Entry::AttachedRunner& first_runner(
      const std::string& name) const {
    return agent_.entries().at(name).runners.front();
  }
  [[nodiscard]] bool is_disabled(const std::string& name) const {
    return engine_.config().find_disabled(name) != nullptr;
  }
  [[nodiscard]] std::optional<TimedStatus> dead_program(const std::string& name) const;
  void update_soon();
  [[nodiscard]] std::optional<std::string> attach(names::RunnerId who,
                                                  const names::RunnerHello& hello);
  [[nodiscard]] names::HoldResponse hold_for_job(const names::HoldRequest& request);
  void check_for_conflict(names::RunnerId runner);
  void on_request(names::RunnerId runner, names::RunnerRequest request);

  const Context& context_;
  const Engine& engine_;
  RunnerSync& sync_;
  Listener listener_;
  std::function<void()> update_;
  DelayFile delay_file_{context_};
  names::NameAgent agent_;
  RunnerServer runners_;
  RunnerUnits units_;
  NameLog name_log_{context_.log};
  LapseLog lapses_{context_.history, engine_};
  MemberAddresses member_addresses_;
  UnknownHolds unknown_holds_;
  std::set<std::string> jobs_;                    ///< The agent's names that belong to jobs.
  std::map<std::string, std::uint64_t> work_ms_;  ///< See record_work_time().
  bool is_active_ = !delay_file_.loaded().empty();
  net::Timer update_timer_;  ///< Calls `update_` for update_soon().
};

}  // namespace duckduckgoose::node
