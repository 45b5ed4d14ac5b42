#include "os/process/orphan_reaper.hpp"

#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <deque>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "children.hpp"

namespace duckduckgoose::os {
namespace {

using namespace std::chrono_literals;

std::string own_run_id() { return "earlier-run-test-" + std::to_string(getpid()); }

/// A child that has exited and been reaped, so its PID is free.
Process dead_process() {
  const pid_t id = fork();
  if (id == 0) _exit(0);
  EXPECT_EQ(wait_for_child(id), id);
  return {.id = id, .parent = getpid(), .start_ticks = 1, .has_ended = true};
}

/// Starts a child that sleeps with `run_id` in its environment, and waits until it has called exec.
pid_t left_behind(const std::string& run_id, uid_t user = getuid()) {
  const pid_t id = fork();
  if (id == 0) {
    if (setuid(user) != 0) _exit(exit_code::not_executable);
    const std::vector<std::string> words{"sleep", "1000"};
    const std::vector<std::string> variables{"DUCK_RUN_ID=" + run_id};
    execve("/bin/sleep", to_exec_array(words).data(), to_exec_array(variables).data());
    _exit(exit_code::not_found);
  }
  wait_until([&] { return belongs_to_run(id, run_id); });
  return id;
}

/// The marker of a run whose node and keeper are dead.
RunMarker note_of(const std::string& run_id) {
  RunMarker note = current_run_marker(*Containment::choose(ContainLevel::sweep, run_id));
  note.node = dead_process();
  note.keeper = dead_process();
  return note;
}

std::vector<std::string> killed_by(const OrphanReaper& end) {
  std::optional<std::vector<std::string>> killed;
  wait_until([&] { return (killed = end.killed()).has_value(); });
  return killed.value_or(std::vector<std::string>{});
}

int signal_that_ended(pid_t child) {
  int status = 0;
  EXPECT_EQ(wait_for_child(child, &status), child);
  return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

/// Drops CAP_KILL from this thread, so that it cannot kill other users' processes.
void may_not_kill_others() {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, 2> rights{};
  EXPECT_EQ(syscall(SYS_capget, &header, rights.data()), 0);
  rights[0].effective &= ~(1U << CAP_KILL);
  EXPECT_EQ(syscall(SYS_capset, &header, rights.data()), 0);
}

/// How many read() calls this process has made.
long reads() {
  std::ifstream counters{"/proc/self/io"};
  long count = 0;
  for (std::string key; key != "syscr:" && counters >> key >> count;) {
  }
  return count;
}

TEST(EarlierRun, reapers_share_their_sweeps_but_kill_only_their_own_processes) {
  constexpr std::size_t count = 100;
  std::vector<pid_t> bystanders;
  std::vector<pid_t> leftovers;
  std::vector<RunMarker> notes;
  for (std::size_t i = 0; i < count; ++i) {
    const std::string id = own_run_id() + "-" + std::to_string(i);
    bystanders.push_back(left_behind(id + "-other"));
    leftovers.push_back(left_behind(id));
    notes.push_back(note_of(id));
  }
  const long before = reads();
  EXPECT_TRUE(killed_by(OrphanReaper{note_of(own_run_id())}).empty());
  const long alone = reads() - before;
  std::deque<OrphanReaper> reapers;
  for (const RunMarker& it : notes) reapers.emplace_back(it);
  for (std::size_t i = 0; i < count; ++i) {
    EXPECT_EQ(killed_by(reapers[i]), std::vector{"sleep (" + std::to_string(leftovers[i]) + ")"});
    EXPECT_EQ(signal_that_ended(leftovers[i]), SIGKILL);
  }
  EXPECT_LT(reads() - before, alone * long{count} / 2);
  for (const pid_t it : bystanders) {
    kill(it, SIGTERM);
    EXPECT_EQ(signal_that_ended(it), SIGTERM);
  }
}

TEST(EarlierRun, leftover_processes_are_killed_without_affecting_other_runs) {
  const pid_t ours = left_behind(own_run_id());
  const pid_t other = left_behind(own_run_id() + "0");
  const auto note = parse_earlier_marker(to_text(note_of(own_run_id())));
  ASSERT_TRUE(note);
  const OrphanReaper end{*note};
  EXPECT_EQ(signal_that_ended(ours), SIGKILL);
  EXPECT_EQ(killed_by(end), std::vector{"sleep (" + std::to_string(ours) + ")"});
  EXPECT_TRUE(find_process(other));
  kill(other, SIGTERM);
  EXPECT_EQ(signal_that_ended(other), SIGTERM);
}

// The list of killed processes is meant for people to read, and an unkillable process might keep
// spawning others for days.
TEST(EarlierRun, lists_only_a_limited_number_of_killed_processes) {
  std::vector<pid_t> many;
  for (int i = 0; i < 40; ++i) many.push_back(left_behind(own_run_id()));
  const OrphanReaper end{note_of(own_run_id())};
  for (const pid_t it : many) EXPECT_EQ(signal_that_ended(it), SIGKILL);
  const std::vector<std::string> killed = killed_by(end);
  EXPECT_LT(killed.size(), many.size());
  ASSERT_FALSE(killed.empty());
  EXPECT_EQ(killed.back(), "others");
}

// The next command must not start until the last process is dead, however long that takes.
TEST(EarlierRun, is_not_over_while_an_unkillable_process_is_alive) {
  if (geteuid() != 0)
    GTEST_SKIP() << "only root can start a process and then lose permission to kill it";
  constexpr uid_t nobody = 65534;
  const pid_t ours = left_behind(own_run_id(), nobody);
  const RunMarker note = note_of(own_run_id());
  std::optional<OrphanReaper> end;
  std::thread{[&] {
    may_not_kill_others();  // affects this thread and the threads that it starts
    end.emplace(note);
  }}.join();
  ASSERT_TRUE(wait_until([&] { return !end->found().empty(); }));
  // Give the reaper time for more scans than it needs to conclude that nothing is left.
  for (int look = 0; look < 10; ++look) {
    for (const pid_t id : all_processes()) static_cast<void>(belongs_to_run(id, "another"));
    std::this_thread::sleep_for(10ms);
  }
  EXPECT_FALSE(end->killed());
  kill(ours, SIGKILL);
  EXPECT_EQ(signal_that_ended(ours), SIGKILL);
  EXPECT_EQ(killed_by(*end).size(), 1U);
}

// The marker in a copied data directory belongs to a node that is still running.
TEST(EarlierRun, is_ignored_if_its_node_is_still_running) {
  RunMarker note = note_of(own_run_id());
  EXPECT_TRUE(parse_earlier_marker(to_text(note)));
  note.node = *find_process(getpid());
  EXPECT_FALSE(parse_earlier_marker(to_text(note)));
  ++note.node.start_ticks;
  EXPECT_TRUE(parse_earlier_marker(to_text(note)))
      << "expected the marker to be accepted, because another process has reused the node's PID";
}

TEST(EarlierRun, is_ignored_if_it_belongs_to_another_boot_or_container) {
  RunMarker note = note_of(own_run_id());
  note.boot_and_namespace = "another";
  EXPECT_FALSE(parse_earlier_marker(to_text(note)));
}

TEST(EarlierRun, is_ignored_if_its_marker_is_incomplete) {
  EXPECT_FALSE(parse_earlier_marker(""));
  EXPECT_FALSE(parse_earlier_marker("run_id 12\nworld"));
  EXPECT_FALSE(parse_earlier_marker("node 1 x\nkeeper\n\n\n"));
}

// The kernel reparents an orphan, perhaps to the first process of a login session. The new parent
// must not be mistaken for the keeper and killed.
TEST(EarlierRun, marker_does_not_record_a_keeper_that_has_already_died) {
  adopt_orphans();
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  const pid_t keeper = fork();
  if (keeper == 0) {
    const auto chosen = Containment::choose(ContainLevel::sweep, own_run_id());
    const pid_t chooser = getpid();
    if (fork() != 0) _exit(0);
    wait_until([&] { return getppid() != chooser; });
    const pid_t noted = current_run_marker(*chosen).keeper.id;
    _exit(write(ends[1], &noted, sizeof noted) == sizeof noted ? 0 : 1);
  }
  close(ends[1]);
  pid_t noted = -1;
  EXPECT_EQ(read_from_child(ends[0], &noted, sizeof noted), static_cast<ssize_t>(sizeof noted));
  EXPECT_EQ(noted, 0);
  close(ends[0]);
  reap_children();
}

// The old keeper might still be running its last hook, which must finish before the next run's
// first hook starts.
TEST(EarlierRun, is_not_over_until_its_keeper_has_exited) {
  const pid_t keeper = left_behind("some-keeper");
  RunMarker note = note_of(own_run_id());
  note.keeper = *find_process(keeper);
  const OrphanReaper end{note};
  std::this_thread::sleep_for(20ms);  // gives the reaper time to finish prematurely
  EXPECT_FALSE(end.killed());
  kill(keeper, SIGTERM);
  EXPECT_TRUE(killed_by(end).empty());
  EXPECT_EQ(signal_that_ended(keeper), SIGTERM);
}

// A hung keeper could wake up later and interfere with the next run's workload.
TEST(EarlierRun, hung_keeper_is_killed_after_a_timeout) {
  const pid_t keeper = left_behind("some-keeper");
  kill(keeper, SIGSTOP);
  RunMarker note = note_of(own_run_id());
  note.keeper = *find_process(keeper);
  const OrphanReaper end{note, 20ms};
  int status = 0;
  for (int i = 0; i < 5'000 && waitpid(keeper, &status, WNOHANG) == 0; ++i) {
    std::this_thread::sleep_for(1ms);
  }
  EXPECT_TRUE(WIFSIGNALED(status)) << "expected the stopped keeper to be killed by a signal";
  EXPECT_TRUE(killed_by(end).empty());
  if (status == 0) kill(keeper, SIGKILL);
}

}  // namespace
}  // namespace duckduckgoose::os
