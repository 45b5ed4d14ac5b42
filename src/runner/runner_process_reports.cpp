#include <algorithm>
#include <iterator>
#include <utility>

#include "runner/runner_process.hpp"

/// The parts of RunnerProcess that report its state.
namespace duckduckgoose::runner {

/// Reports the service's state to the node (through the lease source), the log and the service
/// manager.
void RunnerProcess::report_state() {
  if (!driver_) {
    if (directory_) return;
    return show_status("another runner for " + settings_.name +
                           " is running on this machine; waiting for it to exit",
                       "");
  }
  if (is_stop_confirmed() && !lease_source_->has_lease())
    lease_source_->set_unconfirmed_stop(false);
  names::Report report = report_of(facts());
  std::ranges::move(driver_->notes(), std::back_inserter(report.notes));
  const supervise::StandAside& aside = driver_->supervisor().stand_aside();
  lease_source_->set_failures(aside.recent_retry(net::Loop::now()) != nullptr,
                              aside.demotion().until);
  lease_source_->set_carrier(driver_->carrier_state());
  lease_source_->report(report);
  run_change_hook();
  if (settings_.record_hook_result &&
      (report.on_duck_failure || driver_->supervisor().is_clean())) {
    warn_if_failed(settings_.record_hook_result(report.on_duck_failure.has_value()));
  }
  const bool needs_detail = report.state == names::ServiceState::failing && report.trouble.empty();
  const std::string& line = lease_source_->has_lease() || !ready_check_
                                ? driver_->supervisor().service().health().last_line()
                                : ready_check_->last_line();
  std::string detail = needs_detail ? "; " + report.why : "";
  const std::string hint = supervise::output_hint(line);
  if (detail.ends_with(hint)) detail.resize(detail.size() - hint.size());
  show_status(status_sentence(facts(), report.trouble), detail + supervise::output_suffix(line));
}

void RunnerProcess::run_change_hook() {
  if (!settings_.on_change || !driver_) return;
  for (const auto& [state, cause] :
       change_filter_.step(net::Loop::now(), state_facts_of(facts()))) {
    if (settings_.on_change({"DUCK_NAME=" + settings_.name, "DUCK_STATE=" + std::string{state},
                             "DUCK_CAUSE=" + cause}))
      continue;
    log_.repeat(
        LogLevel::warn, "hook", "on-change hook",
        "cannot run the on-change hook: its helper process has exited; restart this runner");
  }
  if (const auto at = change_filter_.wake_at())
    change_timer_ = loop_.timer_at(*at, [this] { run_change_hook(); });
}

RunnerFacts RunnerProcess::facts() const {
  return {.settings = settings_,
          .lease_source = *lease_source_,
          .driver = *driver_,
          .unit = unit_problems_,
          .ready_check = ready_check_,
          .waits_for_library = library_ && !library_->has_program(),
          .waits_for_unit = active_socket_ && !active_socket_->is_active(),
          .is_stopping = is_stopping_};
}

ProbeState RunnerProcess::probe_state() const {
  if (driver_) return probe_state_of(facts());
  return {.why_unready = "another runner for " + settings_.name + " is running on this machine"};
}

/// The first report tells the service manager that this service is ready. `detail` is not logged,
/// because each failure already has its own log line.
void RunnerProcess::show_status(const std::string& sentence, const std::string& detail) {
  if (is_stopping_) return;
  const std::string whole = sentence + detail;
  if (std::exchange(shown_state_, whole) != whole) keeper_.send_status(whole);
  if (std::exchange(logged_state_, sentence) == sentence) return;
  if (lease_source_->trouble().empty()) {
    warn_at_.reset();
    trouble_timer_.cancel();
    if (!lease_source_->standing().vip_refusal.empty()) return log_.warn("address", sentence);
    return log_.info("name", sentence);
  }
  if (!warn_at_) {
    const bool is_patient = !settings_.external_store;  // Store problems are never routine.
    warn_at_ = net::Loop::now() + (is_patient ? warning_delay : Duration{0});
    if (is_patient) trouble_timer_ = loop_.timer_at(*warn_at_, [this] { log_trouble(); });
  }
  log_trouble();
}

/// The lines are throttled, because a node that cannot start might connect and disconnect many
/// times a second.
void RunnerProcess::log_trouble() {
  if (is_stopping_) return;
  const Instant now = net::Loop::now();
  const bool warns = now >= warn_at_;
  log_.repeat(warns ? LogLevel::warn : LogLevel::info, "name", warns ? "no node" : "no node yet",
              logged_state_, now);
}

}  // namespace duckduckgoose::runner
