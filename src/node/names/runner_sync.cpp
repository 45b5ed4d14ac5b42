#include "node/names/runner_sync.hpp"

#include <algorithm>
#include <utility>

#include "node/history/name_history.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::node {

namespace {

constexpr std::string_view runners_target = "/runners";

}  // namespace

wire::RunnerStatus TimedStatus::at(Instant now) const {
  wire::RunnerStatus dated = status;
  dated.state_ms = ms_of(now - since);
  return dated;
}

void RunnerSync::on_change() {
  had_runners_ = true;
  if (!timer_.was_set())
    timer_ = context_.loop.timer_at(net::Loop::now() + delay, [this] { send(); });
}

void RunnerSync::on_goose_change() {
  const auto goose = engine_.leadership().leader;
  if (goose && goose->id != engine_.id()) {
    services_.clear();
    counts_.clear();
  }
  expected_.on_goose_change();
  start_over();
}

void RunnerSync::on_link_up(NodeId who) {
  expected_.on_link_up(who);
  const auto goose = engine_.leadership().leader;
  if (goose && goose->id == who) start_over();
}

void RunnerSync::start_over() {
  if (call_) peers_.cancel_call(*std::exchange(call_, std::nullopt));
  reported_.reset();
  if (had_runners_) on_change();
}

/// A goose without services refuses the call. The update is still treated as delivered.
void RunnerSync::send() {
  timer_.cancel();
  const auto goose = engine_.leadership().leader;
  if (!goose || call_ || (goose->id != engine_.id() && !peers_.has(goose->id))) return;
  const wire::RunnerUpdate update = next_update();
  if (update == wire::RunnerUpdate{}) return;
  if (goose->id == engine_.id()) {
    apply(goose->id, update);
    return on_change();  // There might be more.
  }
  call_ = peers_.call(goose->id, "POST", std::string{runners_target}, wire::to_json(update),
                      [this](const std::optional<wire::Reply>& reply) {
                        call_.reset();
                        if (reply) {
                          on_change();
                        } else {
                          start_over();
                        }
                      });
  if (!call_) start_over();
}

/// The differences between the local runners and `reported_`, limited to what fits into one call.
wire::RunnerUpdate RunnerSync::next_update() {
  wire::RunnerUpdate update{.anew = !reported_};
  MachineRunners& told = reported_ ? *reported_ : reported_.emplace();
  const MachineRunners own = read_local_();
  for (const auto& [name, runner] : told) {
    if (!own.contains(name)) update.gone.push_back(name);
  }
  for (const std::string& name : update.gone) told.erase(name);
  std::size_t bytes = 0;
  for (const auto& [name, runner] : own) {
    if (const auto known = told.find(name); known != told.end() && known->second == runner)
      continue;
    told[name] = runner;
    update.runners.push_back(runner.at(net::Loop::now()));
    bytes += wire::to_json(wire::RunnerUpdate{.runners = {update.runners.back()}}).size();
    if (bytes > wire::body_bytes_max / 4) break;
  }
  return update;
}

bool RunnerSync::handle_call(NodeId from, const wire::Call& call) {
  if (call.method != "POST" || call.target != runners_target) return expected_.handle_call(call);
  if (const auto update = wire::parse_runner_update(call.body)) apply(from, *update);
  return true;
}

void RunnerSync::apply(NodeId from, const wire::RunnerUpdate& update) {
  constexpr std::uint64_t age_max_ms = std::uint64_t{1} << 40U;  // Larger values overflow.
  if (update.anew) forget(from);
  std::size_t& count = counts_[from];
  for (const std::string& name : update.gone) {
    const auto service = services_.find(name);
    if (service == services_.end()) continue;
    count -= service->second.erase(from);
    if (service->second.empty()) services_.erase(service);
  }
  for (wire::RunnerStatus status : update.runners) {
    const auto service = services_.find(status.name);
    const bool is_new = service == services_.end() || !service->second.contains(from);
    if (is_new && count == 2 * names::names_max) continue;
    if (is_new) ++count;
    const std::chrono::milliseconds age{std::min(std::exchange(status.state_ms, 0), age_max_ms)};
    TimedStatus& runner = services_[status.name][from];
    runner = {std::move(status), net::Loop::now() - age};
  }
  expected_.on_runners(std::ranges::any_of(update.runners, &wire::RunnerStatus::stays));
}

ExpectedServices::Listed RunnerSync::listed() const {
  ExpectedServices::Listed all;
  for (const auto& [name, runners] : services_) {
    std::optional<Duration>& longest = all[name];
    for (const auto& [id, it] : runners) {
      if (it.status.stays)
        longest = std::max(longest, std::optional{it.status.delay.value_or(Duration{0})});
    }
  }
  return all;
}

void RunnerSync::forget(NodeId who) {
  if (counts_.erase(who) == 0) return;
  for (auto& [name, runners] : services_) runners.erase(who);
  std::erase_if(services_, [](const auto& it) { return it.second.empty(); });
  expected_.on_runners(false);
}

}  // namespace duckduckgoose::node
