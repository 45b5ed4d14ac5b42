#include "explore/supervisor/node.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ensure.hpp"

namespace duckduckgoose::sim {

namespace {

using namespace std::chrono_literals;

constexpr Duration lease_length = 980ms;
constexpr Duration renewal_interval = 200ms;
constexpr Duration election_time = 100ms;

supervise::WorkloadSettings workload_of(const SupervisorWorld& setup) {
  os::Workload workload{.command = {"command"},
                        .on_goose = setup.has_hooks ? "on-goose" : "",
                        .on_duck = setup.has_hooks ? "on-duck" : "",
                        .health_check = setup.has_check ? "health" : "",
                        .containment = *os::Containment::choose({}, "")};
  if (setup.has_address) {
    workload.addresses.push_back({.text = "10.0.9.9", .interface = "eth0", .is_guarded = true});
  }
  if (setup.is_warm) workload.warm_stop_timeout = 1s;
  return {.programs = std::move(workload),
          .stop_timeout = 1500ms,
          .start_timeout = 0s,
          // Leaves room for one extra attempt between two checks. More would only add states.
          .health_interval = 100ms,
          .takeover_delay = setup.delay};
}

}  // namespace

SupervisedNode::SupervisedNode(fake::World& world, const SupervisorWorld& setup,
                               WorkChecker& checker, Listener listener)
    : SimProcess{world, world.add_machine("10.0.0.1"), [] { return Duration{0}; }},
      setup_{setup},
      checker_{checker},
      listener_{std::move(listener)},
      workload_{workload_of(setup)} {}

SupervisedNode::Run::Run(SupervisedNode& node)
    : log{{.level = node.writes_log ? LogLevel::info : LogLevel::off,
           .format = LogFormat::systemd,
           .sink = node.on_line},
          node.loop.get()},
      channel{*node.loop,
              node.keeper->line(),
              node.keeper->shared(),
              {.beat = [this] { return keeper::Beat{.lease_end = until}; },
               .on_stop = [&node] { node.stop(); },
               .on_workload_message =
                   [this](const auto& message) { driver->on_keeper_message(message); },
               .on_silent =
                   [this, &node] {
                     node.listener_.on_input_of_node();
                     driver->fall_back(ReleaseReason::keeper_silent);
                     node.give_back(ReleaseReason::keeper_silent, {});
                   },
               .on_dead =
                   [this, &node] {
                     keeper_is_dead = true;
                     driver->fall_back(ReleaseReason::keeper_dead);
                     node.stop();
                   },
               .on_alive =
                   [this, &node] {
                     if (keeper_is_dead)
                       node.checker_.fail("order", "a dead keeper seems to answer");
                     driver->reconcile();
                   }}},
      renew_at{net::Loop::now() + election_time} {}

void SupervisedNode::begin() {
  Run& run = run_.emplace(*this);
  // Ignore beats and repeated messages, or every moment would become a branch point.
  fake::World::PacketPeer& peer = world().lines.at(keeper->line());
  peer.on_packet = [this, deliver = std::move(peer.on_packet),
                    last = std::string{}](std::string_view packet) mutable {
    const bool is_beat = std::holds_alternative<keeper::Beat>(*keeper::decode_from_node(packet));
    if (!is_beat && std::exchange(last, packet) != packet) listener_.on_input_of_keeper();
    deliver(packet);
  };
  peer.to_node = [this, deliver = std::move(peer.to_node)](std::string_view packet) {
    listener_.on_input_of_node();
    deliver(packet);
  };
  run.directory.emplace(*datadir::Directory::open(run.files, "/data"));
  static const supervise::PublisherFactory no_publisher;
  run.driver.emplace(supervise::DriverContext{*loop,
                                              run.log,
                                              run.channel,
                                              workload_,
                                              no_publisher,
                                              *run.directory,
                                              net::Loop::now(),
                                              {"this node", "the goose", "lead", "it stands aside",
                                               "it is alone", "", ""}},
                     static_cast<LeaseSource&>(*this),
                     supervise::SupervisorDriver::Listener{
                         .environment = [] { return std::vector<std::string>{}; },
                         .on_done = [](int, ReleaseReason) {},
                         .on_change = [] {}});
  run.channel.beat();
  run.channel.set_proof({.request = {}, .response = {}, .voters = {{"a voter"}}});
  run.driver->start();
  step();
}

/// As in Engine, a reentrant call is deferred until the current step finishes.
void SupervisedNode::step() {
  Run& run = *run_;
  run.must_step = true;
  if (std::exchange(run.is_stepping, true)) return;
  while (std::exchange(run.must_step, false)) {
    update_lease();
    run.channel.leader_changed();
    run.driver->reconcile();
    run.channel.keep_alive();
  }
  run.is_stepping = false;
  const Instant now = net::Loop::now();
  Instant next = run.until ? run.renew_at : std::max(run.renew_at, run.aside_until);
  for (const Instant it : {run.until.value_or(now), run.held_until}) {
    if (it > now) next = std::min(next, it);
  }
  run.timer = next == Instant::max() ? net::Timer{} : loop->timer_at(next, [this] { step(); });
}

void SupervisedNode::update_lease() {
  Run& run = *run_;
  const Instant now = net::Loop::now();
  const bool is_over = run.until && now >= *run.until;
  if (is_over && !(setup_.is_runner && run.works)) lose_lease();
  if (run.drain && !run.works && now >= run.held_until) {
    checker_.on_release();
    const OnOfferResult on_answer = std::move(run.on_answer);
    lose_lease();
    if (on_answer) on_answer(true);
  }
  if (now < run.renew_at || (!run.until && now < run.aside_until)) return;
  run.renew_at = now + renewal_interval;
  if (!is_renewed || is_over || (!run.until && run.works && setup_.is_runner)) return;
  const bool is_new = !std::exchange(run.until, now + lease_length);
  checker_.on_lease(*run.until);
  listener_.on_lease(*run.until, is_new);
}

void SupervisedNode::lose_lease() {
  run_->until.reset();
  run_->drain.reset();
  run_->is_superseded = false;
  run_->on_answer = {};
  run_->renew_at = net::Loop::now() + promise();
  listener_.on_input_of_node();
}

void SupervisedNode::depose() {
  if (run_->until && !setup_.is_runner) lose_lease();
  step();
}

void SupervisedNode::supersede() {
  run_->is_superseded = true;
  run_->drain = ReleaseReason::lease_ran_low;
  step();
}

void SupervisedNode::save(Duration time) {
  run_->driver->follow_lease();
  run_->channel.begin_save(run_->until);
  world().spend(time);
  run_->channel.end_save();
  step();
}

std::optional<supervise::LeaseSource::WorkLease> SupervisedNode::lease() const {
  if (!run_->until) return std::nullopt;
  WorkLease it{.until = *run_->until};
  if (run_->drain)
    it.revocation = Revocation{.why = *run_->drain, .is_superseded = run_->is_superseded};
  return it;
}

bool SupervisedNode::try_begin_work() {
  if (std::exchange(run_->works, true)) checker_.fail("order", "the work begins twice");
  save(listener_.save_time());
  return true;
}

void SupervisedNode::on_work_ended(bool ok) {
  run_->works = false;
  if (!ok) run_->held_until = net::Loop::now() + promise();
  // A leader that has lost its lease must still send a release.
  if (ok && !run_->until) checker_.on_release();
  step();
}

void SupervisedNode::stand_aside(Instant until) {
  run_->aside_until = until;
  step();
}

void SupervisedNode::pass_on(ReleaseReason why, Takers /*takers*/, OnOfferResult on_answer) {
  if (!keeps_lease()) return;
  if (setup_.is_alone && net::Loop::now() >= run_->aside_until) {
    if (on_answer) on_answer(false);
    return;
  }
  run_->drain = why;
  run_->on_answer = std::move(on_answer);
  step();
}

void SupervisedNode::stop() {
  if (std::exchange(run_->is_stopping, true)) return;
  run_->driver->begin_shutdown();
  give_back(ReleaseReason::stopped, {});
  exit_when_done();
}

/// Mirrors GracefulStop.
void SupervisedNode::exit_when_done() {
  Run& run = *run_;
  if (run.until || run.driver->is_cleaning_up()) {
    run.exit_timer = loop->timer_at(net::Loop::now() + 20ms, [this] { exit_when_done(); });
    return;
  }
  if (net::Loop::now() >= run.held_until) run.channel.send(keeper::CleanExit{});
  end_itself({exit_code::success, {}});
}

}  // namespace duckduckgoose::sim
