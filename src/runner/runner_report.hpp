#pragma once

#include <optional>
#include <string>

#include "names/runner_protocol.hpp"
#include "runner/active_socket.hpp"
#include "runner/probe_server.hpp"
#include "runner/ready_check.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/settings.hpp"
#include "runner/state_changes.hpp"
#include "supervise/driver/supervisor_driver.hpp"

/// Describes a runner's state for its node, its log, `systemctl status` and its probes.
namespace duckduckgoose::runner {

/// The components of a started runner from which its state is derived.
struct RunnerFacts {
  const Settings& settings;
  const RunnerLeaseSource& lease_source;
  const supervise::SupervisorDriver& driver;
  const UnitProblems& unit;
  const std::optional<ReadyCheck>& ready_check;  ///< None: the service has no --ready.
  bool waits_for_library = false;        ///< The --warm command has not called ddg_join() yet.
  bool library_wants_delay = false;      ///< The --warm command has asked for a takeover delay.
  const std::optional<UnitNews>& units;  ///< None: the service has no UNIT=.
  bool lacks_program = false;            ///< See FileProblems.
  bool is_stopping = false;              ///< The runner is about to exit.
};

/// A warning that the service gets less time to stop than DUCK_GRACE or its program asks for.
/// Empty: it gets enough, or this runner does not know the limit.
[[nodiscard]] std::string grace_warning(const RunnerFacts& facts);
[[nodiscard]] names::Report report_of(const RunnerFacts& facts);
/// One sentence about this machine: "waiting as a spare for mail". `trouble` is
/// names::Report::trouble.
[[nodiscard]] std::string status_sentence(const RunnerFacts& facts, const std::string& trouble);
/// What `systemctl status` adds to status_sentence(): why the service is failing or stuck, and the
/// last line of a failed check's output.
[[nodiscard]] std::string status_detail(const RunnerFacts& facts, const names::Report& report);
[[nodiscard]] ProbeState probe_state_of(const RunnerFacts& facts);
[[nodiscard]] StateFacts state_facts_of(const RunnerFacts& facts);

/// What a stopping sidecar has to wait for, as a clause with a leading space. Empty: nothing.
[[nodiscard]] std::string stop_condition(const RunnerLeaseSource& lease_source);

/// After a failed on-duck hook, says which oneshot unit did not stop cleanly and how to fix it.
/// Empty: the hook failed for another reason.
[[nodiscard]] std::string unit_stop_failure(const Settings& settings);

/// The phrases with which the supervisor's log refers to this runner and its service.
[[nodiscard]] supervise::LogVocabulary log_vocabulary_of(const Settings& settings);

}  // namespace duckduckgoose::runner
