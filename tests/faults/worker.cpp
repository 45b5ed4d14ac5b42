/// The command that the fault rounds run. Each of its processes appends a line to a log every 2 ms
/// for as long as it is alive.
///
///     worker LOG BEHAVIOUR [TOKEN OWNER]
///
/// BEHAVIOUR is a file that holds a word from the table below, and is read at each start. Each line
/// of LOG has this format:
///
///     TOKEN OWNER PID start|beat|term BOOTTIME-NS WORD
///
/// The token and owner come from the environment that `duckduckgoose run` sets, or from the
/// arguments, which is how a process that clears its environment passes them on. All processes exit
/// when LOG is removed, so that a killed test leaves nothing behind.

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace {

constexpr std::chrono::milliseconds pause{2};  // The heartbeat interval.
constexpr int beats_of_a_job = 20;

struct Worker {
  std::string program;
  std::string log;
  std::string behaviour;
  std::string token{};
  std::string owner{};
  std::string word{};
};

volatile std::sig_atomic_t asked_to_end = 0;

void say(const Worker& me, const char* kind) {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  const std::string line = me.token + ' ' + me.owner + ' ' + std::to_string(getpid()) + ' ' + kind +
                           ' ' + std::to_string(now.tv_sec * 1'000'000'000 + now.tv_nsec) + ' ' +
                           me.word + '\n';
  // Opened for each line, because some behaviours close all descriptors.
  const int log = open(me.log.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (log < 0 || write(log, line.data(), line.size()) < 0) _exit(0);
  close(log);
}

[[noreturn]] void live(const Worker& me) {
  while (asked_to_end == 0) {
    say(me, "beat");
    std::this_thread::sleep_for(pause);
  }
  say(me, "term");
  _exit(0);
}

void ignore_term(const Worker&) { std::signal(SIGTERM, SIG_IGN); }

void start_child(const Worker& me) {
  if (fork() == 0) live(me);
}

void start_children(const Worker& me) {
  for (int i = 0; i < 2; ++i) {
    if (fork() == 0) {
      start_child(me);
      live(me);
    }
  }
}

void start_daemon(const Worker& me) {
  if (fork() != 0) return;
  setsid();
  if (fork() != 0) _exit(0);
  live(me);
}

void close_descriptors(const Worker&) { close_range(0, ~0U, 0); }

void change_group(const Worker& me) {
  start_child(me);
  setpgid(0, 0);
}

void execute_self(const Worker& me, char** environment) {
  std::array words = {me.program, me.log, me.behaviour, me.token, me.owner};
  std::array<char*, words.size() + 1> arguments{};
  for (std::size_t i = 0; i < words.size(); ++i) arguments[i] = words[i].data();
  execve(me.program.c_str(), arguments.data(), environment);
  _exit(127);
}

void execute(const Worker& me) {
  if (fork() == 0) execute_self(me, environ);
  execute_self(me, environ);
}

/// Starts a child with an empty environment, so it cannot be identified by its variables.
void execute_bare(const Worker& me) {
  char* nothing = nullptr;
  if (fork() == 0) execute_self(me, &nothing);
}

void have_a_zombie(const Worker&) {
  if (fork() == 0) _exit(0);
}

/// Starts a daemon that forks and exits every 2 ms, so a scan of the process table finds only
/// processes that have already exited. It can evade the test too, which therefore stops it by
/// creating the file LOG.TOKEN.over.
void wander(const Worker& me) {
  if (fork() != 0) return;
  setsid();
  const std::string marker = me.log + '.' + me.token + ".over";
  while (access(marker.c_str(), F_OK) != 0 && fork() == 0) {
    say(me, "beat");
    std::this_thread::sleep_for(pause);
  }
  _exit(0);
}

void do_all(const Worker& me) {
  ignore_term(me);
  prctl(PR_SET_PDEATHSIG, 0);
  close_descriptors(me);
  change_group(me);
  start_daemon(me);
  execute_bare(me);
  have_a_zombie(me);
}

/// A short job that exits on its own, for testing `duckduckgoose only`.
void do_a_job(const Worker& me) {
  for (int i = 0; i < beats_of_a_job && asked_to_end == 0; ++i) {
    say(me, "beat");
    std::this_thread::sleep_for(pause);
  }
  _exit(0);
}

constexpr std::array<std::pair<std::string_view, void (*)(const Worker&)>, 12> behaviours = {{
    {"plain", [](const Worker&) {}},
    {"ignores_term", ignore_term},
    {"forks", start_children},
    {"daemonizes", start_daemon},
    {"closes_descriptors", close_descriptors},
    {"new_group", change_group},
    {"executes", execute},
    {"executes_bare", execute_bare},
    {"zombie_parent", have_a_zombie},
    {"wanders", wander},
    {"combined", do_all},
    {"job", do_a_job},
}};

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "0" : value;
}

}  // namespace

int main(int count, char** words) {
  if (count != 3 && count != 5) {
    std::fputs("usage: worker LOG BEHAVIOUR [TOKEN OWNER]\n", stderr);
    return 2;
  }
  Worker me{.program = words[0], .log = words[1], .behaviour = words[2]};
  std::signal(SIGTERM, [](int) { asked_to_end = 1; });
  if (count == 5) {
    me.token = words[3];
    me.owner = words[4];
    me.word = "executed";
    live(me);
  }
  me.token = variable("DUCK_TOKEN");
  me.owner = variable("DUCK_ID");
  std::ifstream(me.behaviour) >> me.word;
  for (const auto& [word, behave] : behaviours) {
    if (word != me.word) continue;
    say(me, "start");
    behave(me);
    live(me);
  }
  std::fprintf(stderr, "worker: %s holds no behaviour: '%s'\n", words[2], me.word.c_str());
  return 2;
}
