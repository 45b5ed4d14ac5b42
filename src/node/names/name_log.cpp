#include "node/names/name_log.hpp"

namespace duckduckgoose::node {

void NameLog::update(const names::NameAgent& agent, const std::set<std::string>& jobs,
                     Duration promise, Instant now) {
  using State = names::NameAgent::TurnState;
  std::map<std::string, Turn> here;
  for (const auto& [name, entry] : agent.entries()) {
    if ((entry.turn != State::runs && entry.turn != State::orphaned) || jobs.contains(name))
      continue;
    here[name] = {.token = entry.token,
                  .must_end = entry.must_end,
                  .is_orphaned = entry.turn == State::orphaned,
                  .until = entry.until};
  }
  for (const auto& [name, turn] : held_) {
    const auto still = here.find(name);
    // A runner stops its command shortly before its lease expires. While the goose is responding,
    // the lease always has more than one promise left.
    const bool was_late = turn.until - now < promise / 2;
    if (still != here.end() && still->second.token == turn.token) continue;
    if (agent.entries().contains(name) && agent.entries().at(name).is_superseded) {
      log_.warn("name_went", name +
                                 " is no longer on this machine: another machine has taken it "
                                 "over, probably while this one was paused");
    } else {
      log_released(name, turn, was_late, now);
    }
  }
  for (const auto& [name, turn] : here) {
    const auto before = held_.find(name);
    const bool is_new = before == held_.end() || before->second.token != turn.token;
    if (is_new) log_acquired(name, agent.entries().at(name), now);
    if (!is_new && turn.is_orphaned && !before->second.is_orphaned) {
      log_.repeat(LogLevel::warn, "name_alone", "name " + name,
                  "the runner for " + name +
                      " disconnected without confirming that the service had stopped; the service "
                      "might still be running on this machine",
                  now);
    }
  }
  held_ = std::move(here);
}

void NameLog::log_acquired(const std::string& name, const names::NameAgent::Entry& entry,
                           Instant now) {
  const bool went_on = entry.first_granted_at == Instant{};  // no goose granted it to this run
  std::string what = " is on this machine now";
  if (entry.late) what += ", without a handover: no other machine is known to be running it";
  if (went_on) what = " is still on this machine: it kept running while the node was down";
  log_.repeat(LogLevel::info, "name_came", "name " + name, name + what, now);
}

void NameLog::log_released(const std::string& name, const Turn& turn, bool was_late, Instant now) {
  std::string why = "it has stopped";
  if (turn.must_end) why = "it is moving or has been disabled";
  if (was_late)
    why = turn.is_orphaned ? "its runner did not reconnect"
                           : "no goose renewed the service's lease in time";
  log_.repeat(was_late ? LogLevel::warn : LogLevel::info, "name_went", "name " + name,
              name + " is no longer on this machine: " + why, now);
}

}  // namespace duckduckgoose::node
