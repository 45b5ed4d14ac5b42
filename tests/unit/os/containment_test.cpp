#include "os/process/containment.hpp"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <thread>
#include <tuple>
#include <vector>

#include "children.hpp"
#include "containment_helpers.hpp"

namespace duckduckgoose::os {
namespace {

using namespace std::chrono_literals;

constexpr Duration timeout = 10s;

/// A shell that starts a daemon and then writes a byte to the descriptor `tell`. The shell opens
/// the descriptor by its path, because dash rejects `>&N` if N has more than one digit.
Program with_daemon(int tell, const std::string& then) {
  const std::string text =
      "sh -c 'setsid sleep 1000 &'; printf x >/proc/self/fd/" + std::to_string(tell) + "; " + then;
  return {.argv = {"sh", "-c", text}, .environment = environment_with({})};
}

/// A pipe on which the test waits until a program is ready.
class Ready {
 public:
  Ready() { EXPECT_EQ(pipe(ends_), 0); }
  ~Ready() {
    close(ends_[0]);
    close(ends_[1]);
  }
  [[nodiscard]] int tell() const { return ends_[1]; }
  char wait() const {
    char byte = 0;
    EXPECT_EQ(read_from_child(ends_[0], &byte, 1), 1);
    return byte;
  }

 private:
  int ends_[2] = {-1, -1};
};

bool has_ended(pid_t child) { return find_process(child)->has_ended; }

class Contained : public testing::TestWithParam<ContainLevel> {
 protected:
  void SetUp() override {
    adopt_orphans();
    auto chosen = Containment::choose(GetParam(), run_id());
    if (!chosen) GTEST_SKIP() << chosen.error();
    containment_ = *std::move(chosen);
  }
  void TearDown() override {
    if (!containment_) return;
    EXPECT_TRUE(containment_->kill_all(getpid(), 0, timeout));
    containment_->remove();
    reap_children();
  }

  std::optional<Containment> containment_;
};

TEST_P(Contained, passes_on_the_exit_code_of_its_program) {
  for (const auto& [text, code] :
       {std::pair{"exit 0", 0}, {"exit 7", 7}, {"kill -TERM $$", exit_code::signalled + SIGTERM}}) {
    const auto program = containment_->start({{"sh", "-c", text}, environment_with({})});
    ASSERT_TRUE(program) << program.error();
    EXPECT_EQ(exit_code_of_child(*program), code) << text;
  }
}

// A suspended process might be about to start a program. Another process that kills the workload on
// its behalf cannot see that program yet, so it has to forbid the start.
TEST_P(Contained, does_not_run_a_program_while_starts_are_forbidden) {
  const Program program{{"sh", "-c", "exit 7"}, environment_with({})};
  containment_->forbid_starts(getpid());
  EXPECT_EQ(exit_code_of_child(containment_->start(program).value()), exit_code::not_executable);
  containment_->permit_starts();
  EXPECT_EQ(exit_code_of_child(containment_->start(program).value()), 7);
}

TEST(BeforeExec, holds_the_program_back_so_that_its_start_can_still_be_forbidden) {
  const auto containment = Containment::choose(ContainLevel::sweep, run_id()).value();
  const auto program = containment.start({{"true"}, environment_with({})}, [&](pid_t group) {
    EXPECT_TRUE(Containment::has_group(group));
    wait_until([group] {
      return has_ended(group) || read_pseudo_file(proc_path(group, "status")).contains("sleeping");
    });
    containment.forbid_starts(getpid());
  });
  EXPECT_EQ(exit_code_of_child(program.value()), exit_code::not_executable);
}

TEST_P(Contained, missing_program_exits_with_127_as_in_a_shell) {
  const auto program = containment_->start({{"no-such-program"}, environment_with({})});
  ASSERT_TRUE(program);
  EXPECT_EQ(exit_code_of_child(*program), exit_code::not_found);
}

TEST_P(Contained, kill_all_kills_the_program_and_its_daemons) {
  const Ready ready;
  ASSERT_TRUE(containment_->start(with_daemon(ready.tell(), "sleep 1000")));
  ready.wait();
  EXPECT_TRUE(containment_->kill_all(getpid(), 0, timeout));
  EXPECT_TRUE(children_of(getpid()).empty());
}

TEST_P(Contained, kill_all_kills_daemons_that_outlive_the_program) {
  const Ready ready;
  const auto program = containment_->start(with_daemon(ready.tell(), "exit 0"));
  ASSERT_TRUE(program);
  ready.wait();
  exit_code_of_child(*program);
  EXPECT_TRUE(containment_->kill_all(getpid(), 0, timeout));
  EXPECT_TRUE(children_of(getpid()).empty());
}

/// Forks a process that starts a daemon and exits. It has enough memory to make that exit slow.
pid_t fork_daemon_launcher() {
  if (const pid_t launcher = fork(); launcher != 0) return launcher;
  if (fork() == 0) pause();
  static_cast<void>(mmap(nullptr, std::size_t{16} << 20U, PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0));
  _exit(0);
}

TEST_P(Contained, has_orphans_while_the_parent_of_a_daemon_is_exiting) {
  for (int round = 0; round < 20; ++round) {
    const pid_t launcher = fork_daemon_launcher();
    ASSERT_GT(launcher, 0);
    while (!has_ended(launcher)) ASSERT_TRUE(containment_->has_orphans({})) << round;
    ASSERT_TRUE(containment_->kill_all(getpid(), 0, timeout));
  }
}

TEST_P(Contained, zombie_is_not_an_orphan) {
  const pid_t program = containment_->start({{"true"}, environment_with({})}).value();
  wait_until([program] { return has_ended(program); });
  EXPECT_FALSE(containment_->has_orphans({}));
}

TEST_P(Contained, kill_all_spares_the_excluded_process) {
  const pid_t spared = fork();
  if (spared == 0) {
    pause();
    _exit(0);
  }
  EXPECT_TRUE(containment_->kill_all(getpid(), spared, timeout));
  EXPECT_EQ(kill(spared, 0), 0);
  EXPECT_EQ(waitpid(spared, nullptr, WNOHANG), 0)
      << "expected the excluded process to still be running";
  kill(spared, SIGKILL);
  wait_for_child(spared);
}

// An entrypoint script might start a background process before it execs the keeper.
TEST_P(Contained, kill_all_spares_children_that_predate_the_containment) {
  const pid_t before = fork();
  if (before == 0) {
    pause();
    _exit(0);
  }
  containment_ = Containment::choose(GetParam(), run_id()).value();
  const Ready ready;
  ASSERT_TRUE(containment_->start(with_daemon(ready.tell(), "sleep 1000")));
  ready.wait();
  EXPECT_TRUE(containment_->kill_all(getpid(), 0, timeout));
  EXPECT_EQ(waitpid(before, nullptr, WNOHANG), 0)
      << "expected the child that predates the containment to still be running";
  EXPECT_EQ(children_of(getpid()), std::vector{before});
  kill(before, SIGKILL);
  wait_for_child(before);
}

TEST_P(Contained, kill_all_succeeds_after_the_cgroup_was_removed) {
  containment_->remove();
  EXPECT_TRUE(containment_->kill_all(getpid(), 0, timeout));
}

TEST_P(Contained, kill_all_finds_processes_without_relying_on_their_parent) {
  if (GetParam() == ContainLevel::pidns) GTEST_SKIP() << "not needed in a PID namespace";
  const Ready ready;
  ASSERT_TRUE(containment_->start(with_daemon(ready.tell(), "sleep 1000")));
  ready.wait();
  EXPECT_TRUE(containment_->kill_all(0, getpid(), timeout));
  EXPECT_TRUE(std::ranges::all_of(children_of(getpid()), has_ended));
}

// nginx and other programs overwrite their environment with a process title for ps(1).
TEST_P(Contained, kill_all_finds_a_process_that_cleared_its_environment) {
  if (GetParam() == ContainLevel::pidns) GTEST_SKIP() << "not needed in a PID namespace";
  const auto program = containment_->start(
      {.argv = {"env", "-i", "sleep", "1000"}, .environment = environment_with({})});
  ASSERT_TRUE(program);
  const std::string name = "/proc/" + std::to_string(*program) + "/comm";
  ASSERT_TRUE(wait_until([&] { return read_pseudo_file(name) == "sleep\n"; }));
  EXPECT_TRUE(containment_->kill_all(0, getpid(), timeout));
  EXPECT_TRUE(find_process(*program)->has_ended);
}

// The kernel kills the processes in the PID namespace when the keeper dies. That can take a while,
// and the node must be able to tell that they are still alive.
TEST(Containment, finds_processes_in_a_pid_namespace_without_their_environment) {
  auto chosen = Containment::choose(ContainLevel::pidns, run_id());
  if (!chosen) GTEST_SKIP() << chosen.error();
  const auto first =
      chosen->start({.argv = {"env", "-i", "sleep", "1000"}, .environment = environment_with({})});
  ASSERT_TRUE(first);
  const auto sleeps = [](pid_t it) {
    return read_pseudo_file("/proc/" + std::to_string(it) + "/comm") == "sleep\n";
  };
  ASSERT_TRUE(wait_until([&] { return std::ranges::any_of(children_of(*first), sleeps); }));
  EXPECT_TRUE(chosen->kill(0, getpid()))
      << "expected kill() to find a process to kill in the PID namespace";
  EXPECT_TRUE(chosen->kill_all(0, getpid(), timeout));
  EXPECT_TRUE(find_process(*first)->has_ended);
  EXPECT_EQ(exit_code_of_child(*first), exit_code::signalled + SIGKILL);
}

// A process that ps(1) shows as a zombie might still have running threads.
TEST_P(Contained, kill_all_finds_a_process_whose_main_thread_has_exited) {
  if (GetParam() == ContainLevel::pidns) GTEST_SKIP() << "not needed in a PID namespace";
  const Ready ready;
  const std::string text =
      "import ctypes, os, threading, time\n"
      "threading.Thread(target=time.sleep, args=(1000,)).start()\n"
      "os.write(" +
      std::to_string(ready.tell()) +
      ", b'x')\n"
      "ctypes.CDLL(None).pthread_exit(0)\n";
  const auto program = containment_->start(
      {.argv = {"/usr/bin/python3", "-c", text}, .environment = environment_with({})});
  ASSERT_TRUE(program);
  ready.wait();
  const std::string stat = "/proc/" + std::to_string(*program) + "/stat";
  ASSERT_TRUE(wait_until([&] { return read_pseudo_file(stat).contains(") Z "); }));
  EXPECT_FALSE(find_process(*program)->has_ended);
  EXPECT_TRUE(containment_->kill_all(0, getpid(), timeout));
  EXPECT_TRUE(find_process(*program)->has_ended);
}

TEST_P(Contained, sigterm_to_the_process_group_terminates_the_program) {
  const Ready ready;
  const auto program = containment_->start(with_daemon(ready.tell(), "sleep 1000; exit 3"));
  ASSERT_TRUE(program);
  ready.wait();
  if (kill(-*program, SIGTERM) != 0) kill(*program, SIGTERM);
  EXPECT_EQ(exit_code_of_child(*program), exit_code::signalled + SIGTERM);
}

INSTANTIATE_TEST_SUITE_P(All, Contained,
                         testing::Values(ContainLevel::sweep, ContainLevel::cgroup,
                                         ContainLevel::pidns),
                         [](const auto& it) { return std::string{to_text(it.param)}; });

// If the child mistook its new parent for the chooser (the process that called choose()), it would
// kill all children of init.
TEST(Containment, forked_child_detects_that_the_containments_creator_has_died) {
  adopt_orphans();
  const pid_t chooser = fork();
  if (chooser == 0) {
    const Containment chosen = *Containment::choose(ContainLevel::sweep, run_id());
    const pid_t self = getpid();
    if (fork() != 0) pause();
    const bool knows_it_lives = chosen.living_chooser() == self;
    ::kill(self, SIGKILL);
    wait_until([&] { return getppid() != self; });
    _exit(knows_it_lives && chosen.living_chooser() == 0 ? 0 : 1);
  }
  EXPECT_EQ(exit_code_of_child(chooser), exit_code::signalled + SIGKILL);
  EXPECT_EQ(exit_code_of_child(-1), 0);
}

// An exiting process remains its child's parent for a while, but no longer adopts orphans. The test
// maps a lot of memory to make the exit take longer.
TEST(Containment, kills_all_contained_processes_even_while_its_creator_is_exiting) {
  adopt_orphans();
  const Ready are_dead;
  const pid_t chooser = fork();
  if (chooser == 0) {
    adopt_orphans();
    const Containment chosen = *Containment::choose(ContainLevel::sweep, run_id());
    const Ready has_started;
    const Ready has_memory;
    const pid_t self = getpid();
    if (fork() != 0) {
      static_cast<void>(chosen.start(with_daemon(has_started.tell(), "sleep 1000")));
      constexpr std::size_t much = std::size_t{256} << 20U;
      mmap(nullptr, much, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1,
           0);
      std::ignore = write(has_memory.tell(), "x", 1);
      while (true) pause();
    }
    has_started.wait();
    has_memory.wait();
    ::kill(self, SIGKILL);
    const auto lives = [&chosen](pid_t it) { return belongs_to_run(it, chosen.run_id()); };
    const bool is_true = chosen.kill_all_as_child(timeout);
    const bool is_any_alive = std::ranges::any_of(all_processes(), lives);
    std::ignore = write(are_dead.tell(), is_true && !is_any_alive ? "y" : "n", 1);
    _exit(0);
  }
  EXPECT_EQ(are_dead.wait(), 'y');
  for (const pid_t it : children_of(getpid())) ::kill(it, SIGKILL);
  reap_children();
}

/// Leaves hundreds of zombies, writes a byte to `tell`, and then moves to a new PID every 2 ms.
[[noreturn]] void keep_forking(int tell) {
  constexpr int zombies = 500;
  for (int i = 0; i < zombies; ++i) {
    if (fork() == 0) _exit(0);
  }
  for (int generation = 0; generation < 10'000 && fork() == 0; ++generation) {
    if (generation == 10 && write(tell, "x", 1) != 1) break;
    std::this_thread::sleep_for(2ms);
  }
  _exit(0);
}

// The test plays a frozen keeper, which adopts orphans but does not reap them.
TEST(Containment, kills_a_process_that_keeps_forking_among_the_zombies_of_a_frozen_keeper) {
  adopt_orphans();
  const auto containment = Containment::choose(ContainLevel::sweep, run_id()).value();
  int ends[2] = {-1, -1};
  ASSERT_EQ(pipe(ends), 0);
  const Descriptor reader{ends[0]};
  if (fork() == 0) keep_forking(ends[1]);
  close(ends[1]);
  char byte = 0;
  EXPECT_EQ(read_from_child(reader.get(), &byte, 1), 1);

  const pid_t node = fork();
  if (node == 0) _exit(containment.kill_all_as_child(timeout) ? 0 : 1);
  EXPECT_EQ(exit_code_of_child(node), 0);
  pollfd hangup{.fd = reader.get(), .events = POLLHUP, .revents = 0};
  EXPECT_EQ(poll(&hangup, 1, 0), 1) << "expected every process that held the pipe to be dead";
  EXPECT_TRUE(containment.kill_all(getpid(), 0, timeout));
}

TEST(Containment, level_names_round_trip) {
  for (const ContainLevel it :
       {ContainLevel::sweep, ContainLevel::pid1, ContainLevel::cgroup, ContainLevel::pidns}) {
    EXPECT_EQ(parse_level(to_text(it)), it);
  }
  EXPECT_FALSE(parse_level("none"));
}

// A PID namespace (pidns) is never the default: it has to be requested explicitly.
TEST(Containment, defaults_to_the_first_available_of_cgroup_pid1_and_sweep) {
  for (const ContainLevel it : {ContainLevel::cgroup, ContainLevel::pid1, ContainLevel::sweep}) {
    auto wished = Containment::choose(it, run_id());
    if (!wished) continue;
    wished->remove();
    auto chosen = Containment::choose({}, run_id());
    ASSERT_TRUE(chosen);
    EXPECT_EQ(to_text(chosen->level()), to_text(it));
    return chosen->remove();
  }
  FAIL() << "expected at least one containment level to be available, because sweep always is";
}

// systemd might continue starting a unit after the service has already moved to another machine.
TEST(Containment, process_that_enters_a_killed_services_cgroup_never_runs) {
  auto made = Cgroup::make(run_id());
  if (!made) GTEST_SKIP() << made.error();
  auto chosen = *Containment::choose(ContainLevel::sweep, run_id());
  chosen.add_unit_cgroup(*made);
  EXPECT_FALSE(chosen.kill(getpid(), 0))
      << "expected nothing to kill, because the service's cgroup is still empty";
  const pid_t late = fork();
  if (late == 0) _exit(made->enter() ? 0 : 1);
  wait_until([&] { return !made->is_empty(); });
  EXPECT_TRUE(chosen.kill(getpid(), 0));
  EXPECT_EQ(exit_code_of_child(late), exit_code::signalled + SIGKILL)
      << "expected the process that entered the frozen cgroup to be killed before it could exit";
  made->thaw();
  const pid_t next = fork();
  if (next == 0) _exit(made->enter() ? 0 : 1);
  EXPECT_EQ(exit_code_of_child(next), 0);
  made->remove();
}

TEST(Containment, kill_freezes_the_cgroups_of_all_services) {
  const auto first = Cgroup::make(run_id() + "a");
  const auto second = Cgroup::make(run_id() + "b");
  if (!first || !second) GTEST_SKIP() << "cannot create a cgroup";
  auto chosen = *Containment::choose(ContainLevel::sweep, run_id());
  for (const Cgroup& group : {*first, *second}) chosen.add_unit_cgroup(group);
  static_cast<void>(chosen.kill(getpid(), 0));
  for (const Cgroup& group : {*first, *second}) {
    EXPECT_EQ(read_pseudo_file(group.path() + "/cgroup.freeze"), "1\n");
    group.remove();
  }
}

TEST(Containment, rejects_an_unavailable_level) {
  const auto chosen = Containment::choose(ContainLevel::pid1, run_id());
  ASSERT_FALSE(chosen);
  EXPECT_NE(chosen.error().find(std::to_string(getpid())), std::string::npos);
}

}  // namespace
}  // namespace duckduckgoose::os
