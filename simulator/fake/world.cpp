#include "fake/world.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "fake/connection.hpp"

namespace duckduckgoose::fake {

namespace {

World* the_world = nullptr;

/// If more events than this happen without time advancing, a process keeps waking itself.
constexpr std::uint64_t events_at_once_max = 1'000'000;
constexpr Duration loopback_delay = std::chrono::microseconds{20};
constexpr Duration sent_again_after = std::chrono::milliseconds{200};

}  // namespace

Instant Machine::clock_at(Instant time) const {
  time = std::max(time, resumes_at) - paused_for;
  return Instant{World::began + (time.time_since_epoch() - World::began) * (1000 + fast) / 1000};
}

Instant Machine::time_of(Instant clock) const {
  if (clock == Instant::max()) return clock;
  if (fast == 0) return clock + paused_for;
  const auto shown = clock.time_since_epoch() - World::began;
  Instant time{World::began + paused_for + shown * 1000 / (1000 + fast)};
  while (clock_at(time) < clock) time += Duration{1};
  return time;
}

World::World(std::uint64_t seed) : prng{seed} {
  ensure(the_world == nullptr);
  the_world = this;
}

World::~World() {
  events_.clear();
  processes_.clear();
  the_world = nullptr;
}

World& World::the() {
  ensure(the_world != nullptr);
  return *the_world;
}

net::TimerId World::call_at(Instant at, ProcessId process, Task task) {
  const net::TimerId id{std::max(at, now()), ++serial_};
  events_.emplace(id, Event{process, std::move(task)});
  return id;
}

net::TimerId World::call_beside(Instant at, ProcessId process, Task task) {
  const net::TimerId id = call_at(at, process, std::move(task));
  events_.at(id).is_beside = true;
  return id;
}

net::TimerId World::call_in_kernel(Instant at, MachineIndex machine, Task task) {
  const net::TimerId id = call_at(at, 0, std::move(task));
  events_.at(id).kernel = machine;
  return id;
}

void World::cancel(ProcessId process, net::TimerId timer) {
  if (const auto moved = postponed_.extract(timer.serial)) timer.at = moved.mapped();
  if (events_.erase(timer) > 0) return;
  const auto its = processes_.find(process);
  if (its != processes_.end()) its->second.held.erase(timer);
}

void World::call(ProcessId process, Task task) {
  do_event({now_, ++serial_}, Event{process, std::move(task)});
}

bool World::run_once() {
  if (events_.empty()) return false;
  auto next = events_.extract(events_.begin());
  events_at_once_ = next.key().at > now_ ? 0 : events_at_once_ + 1;
  ensure(events_at_once_ < events_at_once_max);
  now_ = std::max(now_, next.key().at);
  ++tally.events;
  do_event(next.key(), std::move(next.mapped()));
  return true;
}

void World::run_until(Instant end) {
  while (!events_.empty() && events_.begin()->first.at <= end) run_once();
  now_ = std::max(now_, end);
}

void World::do_event(const net::TimerId& at, Event event) {
  if (event.process == 0) return event.task();
  const auto found = processes_.find(event.process);
  if (found == processes_.end()) return;  // the process is dead
  Process& process = found->second;
  if (process.is_frozen || (process.is_busy && !event.is_beside)) {
    process.held.emplace(at, std::move(event));
    return;
  }
  const ProcessId id = event.process;
  const Stay stay{*this, process.machine};
  const ProcessId before = std::exchange(running_, id);
  event.task();
  running_ = before;
  const Duration spent = std::exchange(spent_, Duration{0});
  const auto after = processes_.find(id);
  if (spent == Duration{0} || after == processes_.end()) return;
  after->second.is_busy = true;
  after->second.free_at = call_at(now_ + spent, 0, [this, id] {
    const auto it = processes_.find(id);
    if (it == processes_.end()) return;
    it->second.is_busy = now_ < it->second.free_at.at;
    release(id);
  });
}

/// Deferred events run in their original order, before all later ones.
void World::release(ProcessId process) {
  const auto found = processes_.find(process);
  if (found == processes_.end() || found->second.is_frozen || found->second.is_busy) return;
  events_.merge(found->second.held);
}

void World::resume(ProcessId process) {
  processes_.at(process).is_frozen = false;
  release(process);
}

void World::pause(MachineIndex machine, Duration time) {
  const auto is_here = [this, machine](ProcessId id) {
    return lives(id) && machine_of(id) == machine;
  };
  const auto is_busy_here = [&](const auto& it) { return it.second.is_busy && is_here(it.first); };
  while (std::ranges::any_of(processes_, is_busy_here)) run_once();
  for (auto& [id, event] : std::exchange(events_, {})) {
    net::TimerId due = id;
    const bool is_paused = is_here(event.process) || event.kernel == machine;
    if (is_paused && due.at != Instant::max()) postponed_[due.serial] = due.at += time;
    events_.emplace(due, std::move(event));
  }
  for (auto& [run_id, watchdog] : programs.watchdogs) {
    if (!is_here(watchdog.process) || !watchdog.kills_at) continue;
    *watchdog.kills_at += time;
    watchdog.timer.at += time;
  }
  machines_[machine].paused_for += time;
  machines_[machine].resumes_at = now_ + time;
  machines_[machine].is_on = false;
  call_at(now_ + time, 0, [this, machine] { machines_[machine].is_on = true; });
  for (auto& [id, process] : processes_) {
    if (process.machine != machine || std::exchange(process.is_frozen, true)) continue;
    call_at(now_ + time, 0, [this, paused = id] {
      if (lives(paused)) resume(paused);
    });
  }
}

MachineIndex World::add_machine(std::string address) {
  machines_.push_back({.address = std::move(address)});
  return machines_.size() - 1;
}

std::optional<MachineIndex> World::machine_at(const std::string& address) const {
  const auto found = std::ranges::find(machines_, address, &Machine::address);
  if (found == machines_.end()) return std::nullopt;
  return static_cast<MachineIndex>(found - machines_.begin());
}

NameRecord World::look_up(const std::string& name) const {
  const auto found = names.find(name);
  if (found == names.end()) return {};
  NameRecord record = found->second;
  const bool is_home = record.is_known_at_home && record.address == machines_[here_].address;
  if (now() < record.kept_until && !is_home) record.address = record.address_before;
  return record;
}

ProcessId World::begin_process() {
  processes_.emplace(++last_process_, Process{.machine = here_});
  return last_process_;
}

/// The kernel closes a dead process's connections.
void World::end_process(ProcessId process) {
  auto its = processes_.extract(process);
  if (!its) return;
  for (const auto& weak : its.mapped().connections) {
    if (const auto connection = weak.lock()) connection->end_process(process);
  }
  for (Task& task : its.mapped().at_end) task();
  programs.lose_parent(process);
}

void World::pair(ProcessId keeper, ProcessId node) {
  processes_.at(keeper).partner = node;
  processes_.at(node).partner = keeper;
}

/// A busy process is reported as blocked on disk. So is the partner of a process that has spent
/// time in this step, because a step is atomic and the partner has had no chance to respond.
std::optional<ProcessSample> World::sample_of_partner() const {
  using State = ProcessSample::State;
  const auto found = processes_.find(processes_.at(running_).partner);
  if (found == processes_.end()) return std::nullopt;
  if (found->second.is_frozen) return ProcessSample{.state = State::stopped};
  const bool is_held_up = found->second.is_busy || spent_ > Duration{0};
  return ProcessSample{.state = is_held_up ? State::blocked : State::sleeping};
}

void World::finish_step(ProcessId process) {
  const net::TimerId end = processes_.at(process).free_at;
  while (!events_.empty() && events_.begin()->first < end) run_once();
  now_ = std::max(now_, end.at);
}

void World::keep(ProcessId process, const std::shared_ptr<Connection>& connection) {
  auto& connections = processes_.at(process).connections;
  constexpr std::size_t many = 32;
  if (connections.size() >= many)
    std::erase_if(connections, [](const auto& it) { return it.expired(); });
  connections.push_back(connection);
}

void World::cut_off(ProcessId process, bool is_cut) {
  Process& its = processes_.at(process);
  its.is_cut_off = is_cut;
  if (!is_cut) return;
  for (const auto& weak : its.connections) {
    if (const auto connection = weak.lock()) connection->reset();
  }
}

bool World::is_cut_off(ProcessId process) const {
  const auto found = processes_.find(process);
  return found != processes_.end() && found->second.is_cut_off;
}

bool World::is_open(MachineIndex from, MachineIndex to) const {
  return machines_[from].is_on && machines_[to].is_on &&
         (from == to || !cuts_.contains({from, to}));
}

std::optional<Duration> World::passage(MachineIndex from, MachineIndex to) {
  ++tally.sent;
  const auto known = routes.find({from, to});
  const Route route = known == routes.end() ? Route{} : known->second;
  const bool is_lost =
      !is_open(from, to) || (from != to && prng.below(1000) < faults.lost + route.lost);
  if (is_lost) {
    ++tally.lost;
    return std::nullopt;
  }
  if (from == to) return loopback_delay;
  const Duration delay = faults.delay_min + route.delay +
                         prng.up_to(faults.delay_max - faults.delay_min + route.jitter);
  const bool is_late = faults.late > 0 && prng.below(1000) < faults.late;
  return is_late ? delay + prng.up_to(faults.late_max) : delay;
}

void World::carry(MachineIndex from, MachineIndex to, Instant end, Task task) {
  if (now() > end) return;
  if (const auto delay = passage(from, to)) {
    call_at(now() + *delay, 0, std::move(task));
    return;
  }
  call_at(now() + sent_again_after, 0, [this, from, to, end, task = std::move(task)]() mutable {
    carry(from, to, end, std::move(task));
  });
}

}  // namespace duckduckgoose::fake
