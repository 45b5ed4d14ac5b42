#include "supervise/keeper/keeper.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fake/world.hpp"

namespace duckduckgoose::keeper {
namespace {

using namespace std::chrono_literals;
using keeper::ProgramKind;
using testing::ElementsAre;
using testing::IsEmpty;

/// A keeper and its node on a fake machine. The test controls what happens between any two calls
/// that the keeper makes, which is impossible with real processes.
class Scene final : public Host {
 public:
  /// If `warm` is set, the command is a warm standby (see os::Workload::warm_stop_timeout).
  explicit Scene(const std::vector<std::string>& command = {}, std::optional<Duration> warm = {},
                 const std::vector<os::VirtualAddress>& addresses = {}) {
    world_.add_machine("10.0.0.1");
    keeper_process_ = world_.visit(0, [this] { return world_.begin_process(); });
    node_ = world_.visit(0, [this] { return world_.begin_process(); });
    world_.pair(keeper_process_, node_);
    world_.programs.on_change = [this](const fake::Program& program) {
      const bool has_ended = program.exit_code.has_value();
      last_program_ = program.id;
      programs.push_back(program.what.argv.back() + (has_ended ? " ends" : " starts"));
    };
    world_.call(keeper_process_, [&] {
      os::Workload workload{.command = command,
                            .on_goose = "on-goose",
                            .on_duck = warm ? "on-duck" : "",
                            .health_check = "check",
                            .addresses = addresses,
                            .containment = *os::Containment::choose({}, "a run"),
                            .warm_stop_timeout = warm};
      keeper_.emplace(*this, static_cast<pid_t>(node_),
                      command.empty() ? std::nullopt : std::optional{std::move(workload)});
    });
  }

  /// Delivers `messages` to the keeper in a single loop iteration.
  void hear(std::vector<keeper::FromNode> messages) {
    for (const keeper::FromNode& it : messages) messages_.push_back(encode(it));
    run_once();
  }
  /// Makes the node send `last_word` and die, both between the keeper's read of its messages and
  /// its check for dead children.
  void die_after(const keeper::FromNode& last_word) {
    last_word_ = encode(last_word);
    run_once();
  }
  /// Makes the node wait for its disk for `time`.
  void block_node_for(Duration time) {
    world_.call(node_, [&] { world_.spend(time); });
  }
  [[nodiscard]] bool has_ended() const { return keeper_->has_ended(); }
  void stall_for(Duration time) { world_.run_until(now() + time); }
  void take_turn_at(Instant at) {
    world_.run_until(at);
    run_once();
  }

  [[nodiscard]] fake::Programs& all_programs() { return world_.programs; }
  [[nodiscard]] fake::Addresses& all_addresses() { return world_.addresses; }
  [[nodiscard]] pid_t last_program() const { return last_program_; }
  void let_programs_end_after(Duration time) {
    world_.programs.behaviour = [time](const fake::Program& /*program*/) {
      return fake::Behaviour{.runs_for = time};
    };
  }
  /// Sets how the hooks behave. The command runs until a signal stops it.
  void let_hooks(fake::Behaviour behaviour, std::optional<Duration> command_stops_after) {
    world_.programs.behaviour = [=](const fake::Program& program) {
      if (program.what.argv.back() != "command") return behaviour;
      return fake::Behaviour{.stops_after = command_stops_after};
    };
  }
  /// Runs the keeper's loop once per millisecond for `time`.
  void go_on_for(Duration time) {
    for (const Instant end = now() + time; now() < end;) take_turn_at(now() + 1ms);
  }

  [[nodiscard]] Instant now() const override { return world_.now(); }
  [[nodiscard]] pid_t id() const override { return static_cast<pid_t>(keeper_process_); }
  [[nodiscard]] std::optional<int> next_signal() override { return next_of(signals_); }
  [[nodiscard]] std::optional<std::string_view> next_message() override {
    const auto next = next_of(messages_);
    if (!next) return std::nullopt;
    message_ = *next;
    return message_;
  }
  [[nodiscard]] std::optional<ChildExit> reap_child() override {
    if (last_word_) {
      messages_.push_back(*std::exchange(last_word_, std::nullopt));
      return ChildExit{.process = static_cast<pid_t>(node_), .exit_code = 137, .signal = SIGKILL};
    }
    const auto* const child = world_.programs.ended_child(keeper_process_);
    if (child == nullptr || hides_exits) return std::nullopt;
    const pid_t id = child->id;
    return ChildExit{.process = id, .exit_code = *world_.programs.reap(id)};
  }
  [[nodiscard]] os::Liveness& liveness() override { return shared; }
  void notify(const keeper::FromKeeper& message) override {
    if (const auto* const exit = std::get_if<ProgramExited>(&message)) {
      exits.push_back(exit->kind);
      last_exit = *exit;
    }
  }
  void kill_node() override {}
  void log_error(const std::string& message) override { errors.push_back(message); }
  std::size_t set_proof(keeper::Proof proof) override { return proof.voters.size(); }
  void start_release() override { released_at = now(); }
  [[nodiscard]] Progress resume_release() override { return {}; }
  void wake_at(std::optional<Instant> at) override { next_wakeup = at; }

  os::Liveness shared{};
  std::vector<std::string> programs;
  std::vector<ProgramKind> exits;  ///< The exits that the keeper has reported to its node.
  ProgramExited last_exit{};
  std::optional<Instant> released_at;
  std::optional<Instant> next_wakeup;
  std::vector<std::string> errors;
  bool hides_exits = false;  ///< Killed programs appear to be still alive.

 private:
  template <class T>
  static std::optional<T> next_of(std::deque<T>& queue) {
    if (queue.empty()) return std::nullopt;
    T next = std::move(queue.front());
    queue.pop_front();
    return next;
  }
  void run_once() {
    world_.call(keeper_process_, [this] { keeper_->run_once(); });
  }

  fake::World world_{1};
  fake::ProcessId keeper_process_ = 0;
  fake::ProcessId node_ = 0;
  std::deque<int> signals_;
  std::deque<std::string> messages_;
  pid_t last_program_ = 0;
  std::string message_;  ///< The message that is being read.
  std::optional<std::string> last_word_;
  std::optional<Keeper> keeper_;
};

// A node can grant a hold and die after the keeper has read its messages but before the keeper
// checks for dead children.
TEST(Keeper, reads_the_last_messages_of_a_dead_node_before_notifying_the_voters) {
  Scene scene;
  const Instant began = scene.now();
  scene.hear({keeper::Proof{.request = "it is dead", .response = "taken", .voters = {{"a place"}}},
              keeper::Beat{.promise = 1s, .lease_end = began + 900ms}});
  scene.die_after(keeper::HoldGranted{began + 500ms});
  EXPECT_FALSE(scene.released_at);
  scene.take_turn_at(began + 499ms);
  EXPECT_FALSE(scene.released_at);
  scene.take_turn_at(began + 500ms);
  EXPECT_EQ(scene.released_at, began + 500ms);
}

// A keeper that was stalled reads the messages of two tenures in one batch. In the second tenure,
// the node requests the command only after the on-goose hook has run.
TEST(Keeper, does_not_start_a_program_requested_in_an_earlier_tenure) {
  Scene scene{{"command"}};
  const keeper::Beat beat{.promise = 1s, .lease_end = scene.now() + 900ms};
  scene.hear({beat, keeper::StartProgram{ProgramKind::command}, keeper::BeginWork{}});
  EXPECT_THAT(scene.programs, IsEmpty());
  scene.hear({beat, keeper::StartProgram{ProgramKind::on_goose}});
  EXPECT_THAT(scene.programs, ElementsAre("on-goose starts"));
}

TEST(Keeper, never_kills_a_process_that_reuses_the_pid_of_an_exited_command) {
  Scene scene{{"command"}};
  scene.let_programs_end_after(1ms);
  const keeper::Beat beat{.promise = 1s, .lease_end = scene.now() + 900ms};
  scene.hear({beat, keeper::BeginWork{}, keeper::StartProgram{ProgramKind::command}});
  scene.take_turn_at(scene.now() + 2ms);
  EXPECT_THAT(scene.programs, ElementsAre("command starts", "command ends"));
  scene.take_turn_at(scene.now() + 2ms);
  const pid_t id = scene.last_program();
  scene.all_programs().give_to_others(id);
  scene.hear({keeper::StartProgram{ProgramKind::on_goose}});
  scene.take_turn_at(scene.now() + 2ms);
  scene.take_turn_at(scene.now() + 2ms);
  EXPECT_EQ(scene.programs.back(), "on-goose ends");
  EXPECT_TRUE(scene.all_programs().is_of_others(id))
      << "expected the unrelated process that reused the command's PID not to be killed";
}

TEST(Keeper, sends_sigkill_in_the_turn_in_which_its_timer_expires) {
  Scene scene{{"command"}};
  scene.let_hooks({}, std::nullopt);  // The command ignores SIGTERM.
  const Instant limit = scene.now() + 10ms;
  scene.hear({keeper::Beat{.promise = 1s, .lease_end = scene.now() + 900ms}, keeper::BeginWork{},
              keeper::StartProgram{ProgramKind::command}});
  scene.hear({keeper::StopWork{{limit}, ""}});
  scene.take_turn_at(limit - 1ms);
  EXPECT_THAT(scene.programs, ElementsAre("command starts"));
  scene.take_turn_at(limit);
  scene.stall_for(100ms);
  EXPECT_THAT(scene.programs, ElementsAre("command starts", "command ends"));
}

TEST(Keeper, does_not_mistake_its_own_stall_for_a_process_that_survives_sigkill) {
  Scene scene{{"command"}};
  scene.hear({keeper::Beat{.promise = 1s, .lease_end = scene.now() + 900ms}, keeper::BeginWork{},
              keeper::StartProgram{ProgramKind::command}});
  scene.hides_exits = true;
  scene.hear({keeper::StopWork{{scene.now()}, ""}});
  scene.go_on_for(2ms);
  scene.take_turn_at(scene.now() + 2 * kill_timeout);
  const auto has_survivor = testing::Contains(testing::HasSubstr("survived SIGKILL"));
  EXPECT_THAT(scene.errors, testing::Not(has_survivor));
  scene.go_on_for(1s);
  EXPECT_THAT(scene.errors, has_survivor);
  EXPECT_EQ(scene.next_wakeup, scene.now() + 50ms)
      << "expected the next poll in 50 ms, to leave CPU time for the process that is being killed";
}

/// A warm standby whose tenure has just ended, and whose on-duck hook is running.
struct Standby {
  explicit Standby(fake::Behaviour hook, std::optional<Duration> command_stops_after = 0ms) {
    scene.let_hooks(hook, command_stops_after);
    scene.hear({keeper::StartWarmCommand{}, beat, keeper::BeginWork{work, "", {}},
                keeper::StopWork{{beat.at + 500ms}, ""}});
    scene.go_on_for(2ms);
    EXPECT_THAT(scene.programs, ElementsAre("command starts", "on-duck starts"));
    scene.programs.clear();
  }
  Scene scene{{"command"}, 2s};
  keeper::Beat beat{.promise = 1s, .lease_end = scene.now() + 900ms, .at = scene.now()};
  keeper::WorkBegan work{.grace = 250ms, .hook_timeout = 2s, .is_warm = true};
};

TEST(KeeperOfStandby, leaves_the_command_running_if_the_hook_succeeds) {
  Standby it{{.runs_for = 10ms}};
  it.scene.go_on_for(600ms);
  EXPECT_THAT(it.scene.programs, ElementsAre("on-duck ends"));
}

TEST(KeeperOfStandby, stops_the_command_if_the_hook_fails_and_can_restart_it) {
  Standby it{{.runs_for = 10ms, .exit_code = 1}};
  it.scene.go_on_for(50ms);
  EXPECT_THAT(it.scene.programs, ElementsAre("on-duck ends", "command ends"));
  it.scene.hear({keeper::StartWarmCommand{}});
  it.scene.go_on_for(600ms);
  EXPECT_EQ(it.scene.programs.back(), "command starts");
}

TEST(KeeperOfStandby, kills_the_command_and_the_hook_if_the_hook_is_too_slow) {
  Standby it{{}, std::nullopt};
  it.scene.go_on_for(490ms);
  EXPECT_THAT(it.scene.programs, IsEmpty());
  it.scene.go_on_for(20ms);
  EXPECT_THAT(it.scene.programs, testing::UnorderedElementsAre("on-duck ends", "command ends"));
}

// An on-duck hook might stop the server itself and then go on to prepare the server's next start.
TEST(KeeperOfStandby, lets_the_hook_finish_after_the_command_has_exited) {
  Standby it{{.runs_for = 100ms}};
  it.scene.hear({keeper::KillProgram{ProgramKind::command}});
  it.scene.go_on_for(50ms);
  EXPECT_THAT(it.scene.programs, ElementsAre("command ends"));
  it.scene.go_on_for(100ms);
  EXPECT_EQ(it.scene.programs.back(), "on-duck ends");
}

// Simulates a node that kills both the command and the hook while its keeper is stalled.
TEST(KeeperOfStandby, reports_the_exit_of_the_command_even_if_a_hook_died_with_it) {
  Scene scene{{"command"}, 2s};
  scene.let_hooks({.stops_after = std::nullopt}, 0ms);
  scene.hear({StartWarmCommand{}});
  scene.hear({Beat{.promise = 1s, .lease_end = scene.now() + 900ms},
              BeginWork{{.grace = 250ms, .hook_timeout = 2s, .is_warm = true}, "", {}},
              StartProgram{ProgramKind::on_goose}});
  scene.hear({StopWork{{scene.now() + 500ms}, ""}});
  scene.all_programs().kill_all("a run");
  scene.take_turn_at(scene.now() + 1ms);
  EXPECT_THAT(scene.exits, testing::Contains(ProgramKind::command));
}

TEST(KeeperOfStandby, stops_the_command_after_the_hook_if_the_node_exits_meanwhile) {
  Scene scene{{"command"}, 2s};
  scene.let_hooks({.runs_for = 10ms}, 0ms);
  scene.hear({keeper::Beat{}, keeper::StartWarmCommand{},
              keeper::BeginWork{{.hook_timeout = 2s, .is_warm = true}, "", {}}});
  scene.go_on_for(1ms);
  scene.die_after(keeper::CleanExit{});
  scene.take_turn_at(scene.now() + 20ms);
  scene.take_turn_at(scene.now() + 1ms);  // the command has exited by now
  EXPECT_THAT(scene.programs,
              ElementsAre("command starts", "on-duck starts", "on-duck ends", "command ends"));
}

TEST(KeeperOfStandby, kills_a_command_that_ignores_sigterm_after_the_node_exits) {
  Scene scene{{"command"}, 2s};
  scene.let_hooks({}, std::nullopt);
  scene.hear({keeper::Beat{}, keeper::StartWarmCommand{}});
  scene.die_after(keeper::CleanExit{});
  scene.go_on_for(1990ms);
  EXPECT_THAT(scene.programs, ElementsAre("command starts"));
  EXPECT_FALSE(scene.has_ended());
  scene.go_on_for(20ms);
  EXPECT_EQ(scene.programs.back(), "command ends");
  EXPECT_TRUE(scene.has_ended());
}

TEST(Keeper, of_a_runner_sleeps_longer_unless_it_has_a_virtual_ip_to_renew) {
  const auto sleep_with = [](const std::vector<os::VirtualAddress>& addresses) {
    Scene scene{{"command"}, {}, addresses};
    scene.hear({Beat{.lease_end = scene.now() + 2s, .is_granted_by_goose = true}, BeginWork{}});
    return scene.next_wakeup.value() - scene.now();
  };
  EXPECT_EQ(sleep_with({}), 250ms);
  EXPECT_EQ(sleep_with({{.text = "10.0.0.5", .interface = "eth0", .is_guarded = true}}), 100ms);
}

// The goose moves a service away from a dead link, but only its own health check moves the goose.
TEST(Keeper, blames_a_failed_health_check_on_a_dead_link_only_for_a_runner) {
  for (const bool is_granted_by_goose : {true, false}) {
    Scene scene{{"command"}, {}, {{.text = "10.0.0.5", .interface = "eth0", .is_guarded = true}}};
    scene.let_hooks({.runs_for = 1ms, .exit_code = 1}, {});
    scene.all_addresses().links_down = {0};
    scene.hear({Beat{.promise = 1s,
                     .lease_end = scene.now() + 900ms,
                     .is_granted_by_goose = is_granted_by_goose},
                BeginWork{}, TakeAddresses{}});
    scene.go_on_for(10ms);
    scene.all_addresses().remove(0, "10.0.0.5");
    scene.hear({StartProgram{ProgramKind::health}});
    scene.go_on_for(10ms);
    ASSERT_THAT(scene.exits, ElementsAre(ProgramKind::health));
    EXPECT_EQ(scene.last_exit.was_unplugged, is_granted_by_goose);
  }
}

TEST(Keeper, of_a_runner_still_sleeps_longer_after_a_renewal_through_shared_memory) {
  Scene scene{{"command"}};
  scene.hear({Beat{.lease_end = scene.now() + 2s, .is_granted_by_goose = true}, BeginWork{}});
  const Instant renewed_at = scene.now() + 200ms;
  os::Liveness::set(scene.shared.lease_end, renewed_at + 2s);
  os::Liveness::set(scene.shared.goose_alive_at, renewed_at);
  scene.take_turn_at(renewed_at);
  EXPECT_EQ(scene.next_wakeup, renewed_at + 250ms);
}

TEST(Keeper, does_not_kill_a_runner_that_is_late_because_it_is_waiting_for_its_disk) {
  Scene scene{{"command"}};
  scene.hear(
      {Beat{.lease_end = scene.now() + 2s, .is_granted_by_goose = true}, Proof{"", "", {{}, {}}}});
  scene.block_node_for(1s);
  scene.go_on_for(900ms);
  EXPECT_THAT(scene.errors, IsEmpty());
  scene.go_on_for(700ms);
  EXPECT_THAT(scene.errors, ElementsAre(testing::HasSubstr("is not responding")));
}

}  // namespace
}  // namespace duckduckgoose::keeper
