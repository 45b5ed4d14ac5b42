#include "cluster/sim_cluster.hpp"

#include <csignal>
#include <ranges>
#include <utility>

#include "core/names.hpp"
#include "datadir/directory.hpp"
#include "datadir/system_files.hpp"
#include "membership/bootstrap.hpp"
#include "net/local.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::sim {

std::string name_of_place(std::size_t place) { return "n" + std::to_string(place + 1); }

SimCluster::SimCluster(std::uint64_t seed) : world{seed} {
  world.programs.on_change = [this](const fake::Program& program) {
    if (on_program && !program.is_forbidden) on_program(program);
  };
}

SimCluster::~SimCluster() {
  for (Runner& runner : runners_) runner.end_all();
  for (Duck& duck : ducks_) duck.end_all();
}

/// A test can act as the keeper.
bool SimCluster::Duck::needs_keeper() const {
  return settings.keeper && !world().lines.contains(*settings.keeper);
}

void SimCluster::Duck::begin() {
  node::Settings its = settings;
  if (keeper) {
    its.keeper = keeper->line();
    its.liveness = keeper->shared();
  }
  its.log.format = LogFormat::systemd;  // omits wall-clock timestamps
  its.log.sink = on_line;
  its.watcher = &*core;
  auto started = node::Node::start(*loop, std::move(its));
  if (!started) {
    ended = started.error();
    return;
  }
  node.emplace(std::move(*started));
  node->on_end([this](ProcessExit why) { end_itself(std::move(why)); });
}

void SimCluster::Duck::clear() {
  core->died();
  node.reset();
}

void SimCluster::Runner::begin() {
  runner::Settings its = settings;
  its.keeper = keeper->line();
  its.liveness = keeper->shared();
  its.log.format = LogFormat::systemd;
  its.log.sink = on_line;
  process_.emplace(*loop, its, [this](ProcessExit why) { end_itself(std::move(why)); });
  process_->start();
}

void SimCluster::Runner::take_mail() {
  releaser_.emplace(
      *mail_loop_, *settings.external_store, settings.workload->programs.containment.run_id(),
      [this](const std::string& message) { on_line("event=store " + message); },
      [this] { world().call_at(world().now(), 0, [this] { kill_keeper(); }); });
}

std::size_t SimCluster::add(node::Settings settings) {
  const std::size_t place = ducks_.size();
  const std::string address = "10.0.0." + std::to_string(place + 1);
  const auto machine = world.add_machine(address);
  world.names[name_of_place(place)] = {.address = address};
  settings.data = "/data";
  return add_to(machine, std::move(settings));
}

std::size_t SimCluster::add_to(fake::MachineIndex machine, node::Settings settings) {
  const std::size_t place = ducks_.size();
  Duck& duck = ducks_.emplace_back(world, machine, [this] { return keeper_delay(); });
  duck.settings = std::move(settings);
  duck.core.emplace(cores, world, place);
  duck.on_line = [this, place](std::string_view line) {
    if (on_line) on_line(place, line);
  };
  return place;
}

SimCluster::Runner& SimCluster::add_runner(fake::MachineIndex machine, const std::string& name) {
  Runner& runner = runners_.emplace_back(world, machine, [this] { return keeper_delay(); });
  const auto containment = *os::Containment::choose({}, "");
  runner.settings = {
      .name = name,
      .external_store = {},
      .node_paths = net::runner_socket_paths(wire::port_default, {}),
      .node = "port 4001",
      .how_to_start_node = "`duckduckgoose`",
      .marker_directories = {"/" + name},
      .take_lock = {},
      .workload = supervise::WorkloadSettings{.programs = {.command = {name},
                                                           .on_goose = "",
                                                           .on_duck = "",
                                                           .health_check = "",
                                                           .containment = containment}},
      .keeper = {},
      .on_ignored_signal = {},
      .log = {}};
  return runner;
}

void SimCluster::stop(std::size_t place) {
  if (ducks_.at(place).keeper) return ducks_[place].keeper->take_signal(SIGTERM);
  call(place, &node::Node::stop);
}

void SimCluster::call(std::size_t place, std::function<void(node::Node&)> work) {
  const Duck& duck = ducks_.at(place);
  if (!duck.lives()) return;
  world.call(duck.process(), [this, place, work = std::move(work)] { work(*ducks_[place].node); });
}

void SimCluster::interrupt(std::size_t place) {
  if (!ducks_.at(place).keeper) return;
  for (int i = 0; i < 2; ++i) ducks_[place].keeper->take_signal(SIGINT);
}

/// All processes on the machine die at the same instant, except those that are blocked on disk.
void SimCluster::kill_all(std::size_t place) {
  const auto machine = ducks_.at(place).machine;
  const auto is_here = [machine](const Runner& it) { return it.machine == machine; };
  for (Runner& it : runners_ | std::views::filter(is_here)) it.finish_step();
  for (Runner& it : runners_ | std::views::filter(is_here)) it.kill_both();
  kill_both(place);
}

void SimCluster::cut_power(std::size_t place) {
  ducks_.at(place).finish_step();
  fake::Machine& machine = world.machine(ducks_[place].machine);
  machine.is_on = false;
  kill_all(place);
  world.addresses.remove_all(ducks_[place].machine);
  machine.disk = machine.disk.after_a_power_cut(world.prng);
  machine.is_on = true;
}

void SimCluster::pause(std::size_t place, Duration time) {
  cores.are_excused = true;
  world.pause(ducks_.at(place).machine, time);
  run_for(time);
}

void SimCluster::wipe(std::size_t place) {
  kill_all(place);
  ducks_[place].core->disk_lost();
  world.machine(ducks_[place].machine).disk = {};
}

void SimCluster::back_up(std::size_t place) {
  Duck& duck = ducks_.at(place);
  duck.backup = world.machine(duck.machine).disk.after_kill();
}

void SimCluster::restore(std::size_t place) {
  Duck& duck = ducks_.at(place);
  if (!duck.backup) return;
  cores.are_excused = true;
  kill_all(place);
  world.machine(duck.machine).disk = *duck.backup;
  static_cast<void>(start(place));
}

std::size_t SimCluster::clone(std::size_t place) {
  cores.are_excused = true;
  kill_both(place);
  const std::size_t copy = add(ducks_.at(place).settings);
  world.machine(ducks_[copy].machine).disk = world.machine(ducks_[place].machine).disk.after_kill();
  return copy;
}

bool SimCluster::recover(std::size_t place) {
  return rewrite(place, [](const Record& record) {
    const bool may_lead = record.config.may_lead(record.node.id);
    return may_lead ? std::optional{membership::recovered_record(record, net::Loop::unix_ms())}
                    : std::nullopt;
  });
}

bool SimCluster::rewrite(std::size_t place, const Change& change) {
  cores.are_excused = true;
  kill_both(place);
  const Duck& duck = ducks_.at(place);
  const auto operators = world.visit(duck.machine, [this] { return world.begin_process(); });
  bool is_done = false;
  world.call(operators, [&] {
    datadir::SystemFiles files;
    auto directory = datadir::Directory::open(files, duck.settings.data);
    const auto record = directory->load();
    const auto changed = *record ? change(**record) : std::nullopt;
    is_done = changed && directory->save(*changed).has_value();
  });
  world.end_process(operators);
  return is_done;
}

void SimCluster::move(std::size_t place, Duration kept) {
  const std::string address = "10.0.1." + std::to_string(++moves_);
  world.machine(ducks_.at(place).machine).address = address;
  fake::NameRecord& name = world.names[name_of_place(place)];
  name.address_before = std::exchange(name.address, address);
  name.kept_until = world.now() + kept;
}

wire::Status SimCluster::status(std::size_t place) {
  const Duck& duck = ducks_.at(place);
  return world.visit(duck.machine, [&duck] { return duck.node->status(); });
}

std::optional<std::size_t> SimCluster::goose() {
  for (std::size_t place = 0; place < ducks_.size(); ++place) {
    if (ducks_[place].lives() && status(place).mode == wire::Mode::goose) return place;
  }
  return std::nullopt;
}

bool SimCluster::agree() {
  const auto leader = goose();
  if (!leader) return false;
  const NodeId id = ducks_[*leader].node->id();
  for (std::size_t place = 0; place < ducks_.size(); ++place) {
    if (!ducks_[place].lives()) continue;
    const auto known = status(place).goose;
    if (!known || known->id != id) return false;
  }
  return true;
}

void SimCluster::tell(std::string_view what) {
  for (const char it : what) {
    digest_ = (digest_ ^ static_cast<unsigned char>(it)) * 0x100000001b3U;  // FNV-1a
  }
  if (log == nullptr) return;
  *log += "[" + in_ms(world.now().time_since_epoch() - fake::World::began) + "] ";
  *log += what;
  if (!what.ends_with('\n')) *log += '\n';
}

void SimCluster::add_to(ChaosResult& result) const {
  const fake::Tally& tally = world.tally;
  result.counts = {
      .events = tally.events, .sent = tally.sent, .lost = tally.lost, .saves = tally.saves};
  result.simulated = world.now().time_since_epoch() - fake::World::began;
  result.digest = digest_;
}

}  // namespace duckduckgoose::sim
