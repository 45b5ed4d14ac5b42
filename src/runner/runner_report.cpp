#include "runner/runner_report.hpp"

#include <fmt/format.h>

#include <utility>

#include "os/run_directory.hpp"
#include "raft/text.hpp"
#include "runner/library_server.hpp"

namespace duckduckgoose::runner {

namespace {

using Activity = elector::LibraryGranter::Activity;

/// What the programs beside a sidecar are doing. None: the runner has no --library-socket.
std::optional<Activity> activity_of(const RunnerLeaseSource& lease_source) {
  const LibraryServer* const server = lease_source.library_server();
  return server != nullptr ? std::optional{server->granter().activity(net::Loop::now())}
                           : std::nullopt;
}

/// False if the runner has --library-socket, and no program has the turn.
bool is_program_working(const RunnerFacts& facts) {
  return activity_of(facts.lease_source).value_or(Activity::working) == Activity::working;
}

/// The state of a sidecar whose program has yet to confirm its stop. None: there is no such
/// program.
std::optional<supervise::Condition> unfinished_turn(const RunnerFacts& facts) {
  using enum names::ServiceState;
  const auto activity = activity_of(facts.lease_source);
  const std::string program = "the program that had " + facts.settings.name;
  if (activity == Activity::finishing) return {{stopping, program + " is finishing its call"}};
  if (activity != Activity::lost) return std::nullopt;
  return {{failing, program + " disconnected without ending its turn; waiting for its takeover "
                              "delay to pass"}};
}

std::string no_program_text(const RunnerFacts& facts) {
  const std::string& refusal = facts.lease_source.library_server()->last_refusal();
  return fmt::format("no program has joined service {} on {}{}", facts.settings.name,
                     facts.settings.external_store->library_socket,
                     refusal.empty() ? "" : "; one was refused because " + refusal);
}

std::string late_crash_text(const RunnerFacts& facts, Instant now) {
  return facts.driver.supervisor().service().late_crash_text(now);
}

/// A readiness check that fails says more, and might be waiting for the program to appear.
bool is_spare_without_program(const RunnerFacts& facts) {
  return facts.lacks_program && !facts.lease_source.standing().is_disabled &&
         (!facts.ready_check || facts.ready_check->is_ready());
}

/// Why this machine might be unable to run the service, as a sentence. Empty: no known reason.
std::string trouble_of(const RunnerFacts& facts, Instant now) {
  const supervise::Supervisor& supervisor = facts.driver.supervisor();
  const std::string stands_aside = "this machine will not run " + facts.settings.name;
  const LibraryServer* const server = facts.lease_source.library_server();
  if (server != nullptr && !server->problem().empty()) return server->problem();
  if (facts.lease_source.has_lease()) {
    if (facts.lease_source.turn().stop_has_failed()) {
      if (std::string why = unit_stop_failure(facts.settings); !why.empty()) return why;
    }
    if (const auto* const stayed = supervisor.stand_aside().recent_retry(now)) return stayed->why();
  } else if (facts.waits_for_library) {
    return "the command has not called ddg_join() for service " + facts.settings.name +
           " yet; it must join exactly that name or, if it does not use the library, you must set "
           "DUCK_ON_GOOSE and DUCK_ON_DUCK (to /bin/true if you need no hooks)";
  } else if (const auto& hook = supervisor.last_hook().failure()) {
    if (std::string why = unit_stop_failure(facts.settings); !why.empty()) return why;
    const std::string fails = facts.settings.last_hook_name + " is failing (" + *hook + "), so ";
    if (!facts.lease_source.has_unconfirmed_stop()) return fails + stands_aside;
    return fails + facts.settings.name +
           " might still be running here and no other machine can take over";
  } else if (const auto* const aside = supervisor.stand_aside().recent_failover(now)) {
    return stands_aside + " for up to 1 min, because " + aside->why();
  } else if (supervisor.is_warm() && !supervisor.service().crash_loop_text(now).empty()) {
    return supervisor.service().crash_loop_text(now);
  } else if (const auto& warm = supervisor.last_hook().displayed_failure();
             warm && !supervisor.is_clean() && !facts.settings.uses_library) {
    // failure() stays empty until the retry has failed too, which can take the whole stop timeout.
    return facts.settings.last_hook_name + " has failed (" + *warm + "), so " + stands_aside +
           " until a retry succeeds";
  } else if (activity_of(facts.lease_source) == Activity::absent) {
    return no_program_text(facts);
  } else if (is_spare_without_program(facts)) {
    return "the program in CMD is missing or cannot be executed; run `duckduckgoose validate` on "
           "that machine to see why";
  }
  if (!facts.unit.trouble.empty()) return facts.unit.trouble;
  // The last poll can predate a handover, after which the daemon no longer matters.
  if (!facts.unit.lost_daemon.empty() && facts.driver.is_up()) return facts.unit.lost_daemon;
  std::string trouble = facts.driver.address_trouble();
  return trouble.empty() ? late_crash_text(facts, now) : trouble;
}

/// Why --ready is keeping the service off this machine, as a clause. Empty: it is not.
std::string why_not_ready(const RunnerFacts& facts) {
  if (!facts.ready_check || facts.ready_check->is_ready()) return {};
  const auto& verdict = facts.ready_check->verdict();
  return verdict ? "the readiness check (DUCK_READY) is failing: " + *verdict
                 : "the readiness check (DUCK_READY) has not finished yet";
}

supervise::Condition with_lease(const RunnerFacts& facts, Instant now) {
  using enum names::ServiceState;
  if (std::string why = facts.driver.supervisor().why_stuck();
      !why.empty() && !facts.driver.supervisor().service().is_active())
    return {stopping, std::move(why)};
  if (facts.lease_source.turn().stop_has_failed()) {
    if (facts.driver.supervisor().last_hook().is_interrupted()) return {stopping};
    const std::string why = unit_stop_failure(facts.settings);
    return {stopping, why.empty() ? facts.settings.last_hook_name + " failed" : why};
  }
  const auto lease = facts.lease_source.lease();
  if (lease && lease->revocation && !facts.driver.supervisor().service().is_active())
    return {stopping};
  supervise::Condition it = facts.driver.supervisor().condition(now);
  const bool is_following = facts.units && facts.driver.supervisor().service().is_command_running();
  if (it.state != stopping && is_following && !facts.units->failure().empty())
    return {failing, facts.units->failure()};
  if (it.state == running && !is_program_working(facts)) return {starting};
  if (it.state == running && facts.units && facts.units->is_waiting())
    it = {starting, facts.settings.workload->unit + " is not active yet"};
  // The node shows the trouble only if there is no other reason, and a slow start would hide it.
  std::string crashes = late_crash_text(facts, now);
  if (it.state == starting && !crashes.empty()) it.why = std::move(crashes);
  return it;
}

supervise::Condition without_lease(const RunnerFacts& facts, const std::string& trouble,
                                   Instant now) {
  using enum names::ServiceState;
  const supervise::Supervisor& supervisor = facts.driver.supervisor();
  if (supervisor.is_unkillable()) return {aside, supervisor.why_stuck()};
  if (facts.is_stopping) return {aside, "the runner is stopping"};
  const bool is_aside = supervisor.stand_aside().refuses_lease(now) ||
                        activity_of(facts.lease_source) == Activity::absent ||
                        !facts.lease_source.standing().vip_refusal.empty();
  const std::string not_ready = why_not_ready(facts);
  if (!trouble.empty()) return {is_aside || !not_ready.empty() ? aside : waiting, trouble};
  if (!supervisor.is_clean()) return {aside, "the runner " + facts.driver.cleanup_text()};
  if (is_aside) return {aside, "the runner's keeper (watchdog process) is not responding"};
  if (!not_ready.empty()) {
    return {aside, not_ready + supervise::output_hint(facts.ready_check->last_line())};
  }
  const supervise::RecentFailure failure = supervisor.stand_aside().demotion();
  if (now >= failure.until) return {waiting};
  return {waiting, "the runner saw the service fail in the last 10 min: " + failure.why()};
}

/// Why the runner is unhealthy. Kubernetes then restarts its container, which operators will
/// notice. An unreachable store does not qualify, because all pods would restart simultaneously. A
/// slow start does not qualify either: a restart would reset the start timeout, so the application
/// would never get enough time.
std::string why_unhealthy(const RunnerFacts& facts, Instant now) {
  const RunnerLeaseSource& source = facts.lease_source;
  const supervise::Supervisor& supervisor = facts.driver.supervisor();
  const auto refused = source.standing().refused_since;
  if (refused && now - *refused >= source.promise()) return source.trouble();
  const auto is_fault = [&](const supervise::RecentFailure* failure) {
    return failure != nullptr && !supervisor.service().might_be_slow_start(failure->cause, now);
  };
  if (const auto* const moved = supervisor.stand_aside().recent_failover(now); is_fault(moved))
    return moved->why();
  if (facts.driver.is_up() || (!source.has_lease() && !supervisor.is_warm())) return {};
  const auto* const stayed = supervisor.stand_aside().recent_retry(now);
  return is_fault(stayed) && source.has_lease() ? stayed->why()
                                                : supervisor.service().crash_loop_text(now);
}

/// Why the runner is not ready. A waiting pod is ready, because a rollout would otherwise hang.
std::string why_unready(const RunnerFacts& facts, const names::Report& report) {
  if (facts.driver.is_up()) return facts.driver.address_trouble();
  const bool would_take_over = report.state == names::ServiceState::waiting &&
                               report.trouble.empty() && facts.lease_source.trouble().empty();
  if (would_take_over) return {};
  const bool has_reason = report.trouble.empty() && !report.why.empty() && !unfinished_turn(facts);
  return status_sentence(facts, report.trouble) + (has_reason ? "; " + report.why : "");
}

std::string why_it_starts(const RunnerFacts& facts) {
  constexpr std::string_view key = "DUCK_CAUSE=";
  for (const std::string& it : facts.lease_source.variables()) {
    if (it.starts_with(key)) return it.substr(key.size());
  }
  return {};
}

/// Fills in why the service is leaving this machine, unless its lease is simply expiring.
void add_cause_of_stop(const RunnerFacts& facts, StateFacts& to) {
  using enum ReleaseReason;
  const auto lease = facts.lease_source.lease();
  if (facts.is_stopping) to.stop_cause = "the runner is stopping";
  if (!lease || !lease->revocation) return;
  const ReleaseReason why = lease->revocation->why;
  if (lease->revocation->is_for_failure || why == unhealthy || why == command_failed) {
    const auto* const moved =
        facts.driver.supervisor().stand_aside().recent_failover(net::Loop::now());
    to.stop_cause = "the service has failed on this machine";
    if (to.failure.empty()) to.failure = moved != nullptr ? moved->why() : to.stop_cause;
  } else if (why == handover) {
    to.stop_cause = "the service is being handed over or disabled";
  } else if (why == lease_ran_low) {
    to.stop_cause = facts.lease_source.end_cause(why);
  } else if (!facts.is_stopping) {
    to.stop_cause = "this machine gave up the service (" + std::string{to_text(why)} + ")";
  }
}

}  // namespace

std::string stop_condition(const RunnerLeaseSource& lease_source) {
  const LibraryServer* const server = lease_source.library_server();
  if (server == nullptr || !server->granter().is_open(net::Loop::now())) return {};
  return " once the program has finished its call, or its takeover delay has passed";
}

std::string unit_stop_failure(const Settings& settings) {
  if (settings.workload->unit.empty()) return {};
  return os::RunDirectory{settings.name}.read(os::RunDirectory::failed_stop);
}

/// A runner learns the election timeout only from its grants, so a spare cannot judge the setting.
std::string grace_warning(const RunnerFacts& facts) {
  if (facts.library_wants_delay) {
    const std::string advice =
        facts.settings.external_store
            ? "make sure that DUCK_LEASE is at least four times the delay and that "
              "DUCK_STOP_TIMEOUT exceeds the delay, or use a sidecar with --library-socket"
            : "run the program beside a node without a runner, or use holds over HTTP";
    return "under --warm, the program's takeover delay gives it no extra time if the lease "
           "expires; " +
           advice;
  }
  const supervise::WorkloadSettings& workload = *facts.settings.workload;
  const bool has_store = facts.settings.external_store.has_value();
  if (!workload.grace || (!has_store && !facts.lease_source.has_lease())) return {};
  const Duration limit = workload.grace_for(facts.lease_source.shortest_promise());
  // Under --warm, a program that uses the library must stop working when its lease expires.
  const Duration extra = facts.settings.uses_library ? Duration{0} : workload.safe_takeover_delay();
  if (*workload.grace <= limit + extra) return {};
  if (*workload.grace <= workload.grace_for(facts.lease_source.promise()) + extra) {
    return fmt::format(
        "DUCK_GRACE (--grace) is {}, but the grace period stays limited to {} until the service is "
        "handed over or its runner is restarted",
        to_text(*workload.grace), to_text(limit));
  }
  std::string advice = "; to give the service more time to stop, set DUCK_TAKEOVER_DELAY";
  if (has_store) {
    advice = "; to give the service more time to stop, raise DUCK_LEASE";
  } else if (facts.settings.uses_library) {
    advice =
        "; DUCK_TAKEOVER_DELAY does not help a program that uses the library, so lower "
        "DUCK_GRACE";
  } else if (workload.takeover_delay > Duration{0}) {
    advice = ", and DUCK_TAKEOVER_DELAY adds only " + to_text(workload.takeover_delay) +
             "; to give the service more time to stop, raise the delay";
  }
  return fmt::format(
      "DUCK_GRACE (--grace) is {}, but the grace period is limited to {}, half the {}{} on every "
      "machine",
      to_text(*workload.grace), to_text(limit),
      has_store ? "lease duration" : "election timeout (promise)", advice);
}

names::Report report_of(const RunnerFacts& facts) {
  const Instant now = net::Loop::now();
  names::Report report{.trouble = trouble_of(facts, now),
                       .notes = facts.settings.workload->notes(),
                       .fingerprints = facts.settings.fingerprints,
                       .unhealthy_token = facts.driver.supervisor().unhealthy_token(),
                       .units = facts.settings.units,
                       .vip_unusable = facts.driver.why_vip_is_unusable()};
  if (!facts.settings.uses_library) {
    report.on_duck_failure = facts.driver.supervisor().last_hook().displayed_failure();
  }
  // The exit code of our own `unit end` would look like that of the unit's ExecStop=.
  if (report.on_duck_failure && !unit_stop_failure(facts.settings).empty())
    report.on_duck_failure = "a unit's stop failed or timed out";
  report.notes.insert(report.notes.end(), facts.unit.risks.begin(), facts.unit.risks.end());
  if (std::string note = grace_warning(facts); !note.empty())
    report.notes.push_back(std::move(note));
  if (facts.lease_source.lacks_default_delay()) {
    report.notes.emplace_back(
        "the default takeover delay gives the service no extra time to stop until every voter is "
        "up, has been upgraded and has confirmed it; DUCK_TAKEOVER_DELAY=10s would apply "
        "regardless");
  }
  supervise::Condition condition = facts.lease_source.has_lease()
                                       ? with_lease(facts, now)
                                       : without_lease(facts, report.trouble, now);
  condition = unfinished_turn(facts).value_or(condition);
  report.state = condition.state;
  report.why = std::move(condition.why);
  report.unready = report.state == names::ServiceState::aside && !why_not_ready(facts).empty() &&
                   facts.driver.supervisor().is_clean();
  const auto* const stayed = facts.driver.supervisor().stand_aside().recent_retry(now);
  report.stranded = report.state == names::ServiceState::failing && stayed != nullptr &&
                    stayed->cause == supervise::GiveUpCause::unhealthy &&
                    !facts.driver.supervisor().service().is_restarting(now);
  report.command_alive = report.state == names::ServiceState::failing &&
                         facts.driver.supervisor().service().is_command_running();
  report.gave_up = !facts.lease_source.has_lease() &&
                   facts.driver.supervisor().stand_aside().recent_failover(now) != nullptr;
  // The supervisor starts a warm command only after the processes of the earlier run are dead.
  report.reaped = facts.driver.supervisor().is_warm() &&
                  facts.driver.supervisor().service().counts().starts > 0;
  return report;
}

std::string status_sentence(const RunnerFacts& facts, const std::string& trouble) {
  std::string source_trouble = facts.lease_source.trouble();
  if (const auto turn = unfinished_turn(facts))
    return turn->why + (source_trouble.empty() ? "" : "; " + source_trouble);
  const bool is_releasing = !is_program_working(facts) && !facts.lease_source.turn().is_active();
  if (facts.lease_source.has_lease() && !is_releasing) {
    const auto lease = facts.lease_source.lease();
    if (facts.lease_source.has_unconfirmed_stop() && lease && net::Loop::now() >= lease->until) {
      return "this machine has lost its lease on " + facts.settings.name +
             " and will stop the service before the takeover delay ends";
    }
    const std::string& but = source_trouble.empty() ? trouble : source_trouble;
    return facts.settings.name + " is on this machine" + (but.empty() ? "" : ", but " + but);
  }
  if (!source_trouble.empty()) return source_trouble;
  const supervise::Supervisor& supervisor = facts.driver.supervisor();
  if (!facts.waits_for_library && !supervisor.is_clean() && !supervisor.last_hook().failure()) {
    return "this runner " + facts.driver.cleanup_text();
  }
  if (facts.lease_source.standing().is_disabled) {
    const std::string& name = facts.settings.name;
    return name + " is disabled; " +
           (trouble.empty() ? "run `duckduckgoose enable " + name + "` to start it" : trouble);
  }
  if (!trouble.empty()) return trouble;
  const std::string not_ready = why_not_ready(facts);
  if (not_ready.empty()) return facts.lease_source.waiting_text();
  return "this machine will not run " + facts.settings.name + ", because " + not_ready;
}

std::string status_detail(const RunnerFacts& facts, const names::Report& report) {
  if (unfinished_turn(facts)) return {};
  const supervise::Supervisor& supervisor = facts.driver.supervisor();
  const bool has_lease = facts.lease_source.has_lease();
  const bool is_stuck = has_lease && !supervisor.why_stuck().empty();
  const bool needs_reason =
      (report.state == names::ServiceState::failing || is_stuck) && report.trouble.empty();
  const std::string& line = has_lease || !facts.ready_check
                                ? supervisor.service().health().last_line()
                                : facts.ready_check->last_line();
  std::string detail = needs_reason ? "; " + report.why : "";
  const std::string hint = supervise::output_hint(line);
  if (detail.ends_with(hint)) detail.resize(detail.size() - hint.size());
  return detail + supervise::output_suffix(line);
}

StateFacts state_facts_of(const RunnerFacts& facts) {
  const names::Report report = report_of(facts);
  StateFacts it{.state = report.state, .start_cause = why_it_starts(facts)};
  const supervise::Supervisor& supervisor = facts.driver.supervisor();
  const bool has_failed = report.state == names::ServiceState::failing &&
                          !supervisor.condition(net::Loop::now()).is_tolerated;
  if (has_failed || facts.lease_source.turn().stop_has_failed()) it.failure = report.why;
  add_cause_of_stop(facts, it);
  // Do not notify while the readiness check has retries left or a warm command is still starting.
  const bool has_failed_check = facts.ready_check && facts.ready_check->keeps_failing();
  if (!facts.waits_for_library && activity_of(facts.lease_source) != Activity::absent)
    it.why_unready = report.trouble;
  if (it.why_unready.empty() && has_failed_check) it.why_unready = why_not_ready(facts);
  it.why_cut_off = facts.lease_source.trouble();
  facts.lease_source.add_facts(it);
  if (facts.is_stopping) it.why_unready = it.why_cut_off = "";
  it.stable_at = supervisor.service().running_since() + supervise::RestartPolicy::stable_uptime;
  it.has_failed_over = supervisor.stand_aside().recent_failover(net::Loop::now()) != nullptr;
  it.is_exiting = facts.is_stopping;
  it.might_be_running = supervisor.last_hook().is_due() || supervisor.is_unkillable() ||
                        facts.lease_source.has_unconfirmed_stop();
  if (it.might_be_running && !facts.lease_source.has_lease()) {
    it.failure =
        facts.is_stopping ? "the runner is exiting without a confirmed stop" : report.trouble;
  }
  return it;
}

ProbeState probe_state_of(const RunnerFacts& facts) {
  const names::Report report = report_of(facts);
  const LibraryServer* const server = facts.lease_source.library_server();
  return {.why_unhealthy = why_unhealthy(facts, net::Loop::now()),
          .why_unready = why_unready(facts, report),
          .state = report.state,
          .has_lease = facts.lease_source.has_lease(),
          .is_running = facts.driver.is_up() && is_program_working(facts),
          .has_trouble = !report.trouble.empty(),
          .is_store_healthy = facts.lease_source.trouble().empty(),
          .is_store_refusing = facts.lease_source.standing().refused_since.has_value(),
          .expects_spare = facts.settings.expects_spare,
          .failures = server != nullptr
                          ? server->failures()
                          : facts.driver.supervisor().service().counts().exits.at("failure")};
}

supervise::LogVocabulary log_vocabulary_of(const Settings& settings) {
  const std::string& name = settings.name;
  return {.self = "this runner",
          .owner = name,
          .acquire_phrase = "start " + name,
          .stand_aside_phrase = "this machine will not run " + name,
          .no_successor_phrase = "no other machine can take over " + name,
          .startup_cause = "its runner is starting",
          .late_cause = "the lease on " + name + " was not renewed in time",
          .last_hook =
              settings.uses_library ? "the command's switch to standby" : settings.last_hook_name,
          .restart_advice = "restart this runner (`systemctl restart duckduckgoose@" + name + "`)"};
}

}  // namespace duckduckgoose::runner
