#include "os/process/pid_namespace.hpp"

#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/memory.hpp"
#include "os/process/command_line.hpp"
#include "os/process/processes.hpp"
#include "os/process/terminator.hpp"

namespace duckduckgoose::os {
namespace {

/// Maps our user and group to themselves. Otherwise they are "nobody" in a new user namespace.
bool stay_who_we_are(uid_t user, gid_t group) {
  const std::string users = std::to_string(user) + " " + std::to_string(user) + " 1";
  const std::string groups = std::to_string(group) + " " + std::to_string(group) + " 1";
  return write_pseudo_file("/proc/self/setgroups", "deny") &&
         write_pseudo_file("/proc/self/uid_map", users) &&
         write_pseudo_file("/proc/self/gid_map", groups);
}

/// Mounts a /proc for the new namespace. The mount is not visible outside it.
bool mount_proc() {
  return mount("none", "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
         mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, nullptr) == 0;
}

/// The result of a fork into new namespaces. In the child, `is_ready` says whether they were set up
/// successfully, and `outer_id` is its PID as the parent sees it.
struct Forked {
  pid_t id = -1;
  pid_t outer_id = 0;
  bool is_ready = false;
};
Forked fork_into_namespace() {
  const bool may_already = geteuid() == 0;
  const uid_t user = geteuid();
  const gid_t group = getegid();
  const unsigned long flags = static_cast<unsigned long>(CLONE_NEWPID) | CLONE_NEWNS |
                              (may_already ? 0U : static_cast<unsigned long>(CLONE_NEWUSER));
  Forked forked;
  forked.id = static_cast<pid_t>(syscall(SYS_clone, flags | SIGCHLD, nullptr, nullptr, nullptr, 0));
  if (forked.id != 0) return forked;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  forked.outer_id = own_pid_in_proc();  // before /proc is remounted
  forked.is_ready = (may_already || stay_who_we_are(user, group)) && mount_proc();
  return forked;
}

/// The init process's main loop. It forwards signals, reaps zombies, and exits with the program.
[[noreturn]] void be_first(pid_t program, const Program& settings, const sigset_t& awaited,
                           const std::function<void()>& left_orphans) {
  closefrom(STDERR_FILENO + 1);  // or readers of inherited pipes would never see EOF
  lock_used_memory();
  const bool ends_group = settings.kill_mode == KillMode::group;
  bool is_stopping = false;
  std::optional<int> exit_code;
  Terminator terminator;
  // When the init process exits, the kernel kills everything else in the namespace. So wait for all
  // processes that get SIGTERM, even after the program itself has exited.
  const auto are_others_stopping = [&] {
    if (!is_stopping || !ends_group) return false;
    return kill(-program, 0) == 0 || (settings.terminates_other_groups &&
                                      terminator.terminate_orphans(children_of(getpid())));
  };
  while (!exit_code || are_others_stopping()) {
    siginfo_t from{};
    const int signal = sigwaitinfo(&awaited, &from);
    if (signal < 0) continue;
    if (signal != SIGCHLD) {
      const bool is_of_keeper = from.si_pid == 0;  // from outside the namespace
      const bool begins_stop =
          signal == SIGTERM && is_of_keeper && !std::exchange(is_stopping, true);
      if (begins_stop && settings.terminates_other_groups) terminator.begin(program);
      kill(signal == SIGTERM && ends_group ? -program : program, signal);
      continue;
    }
    int status = 0;
    const int options = WNOHANG | (settings.takes_terminal ? WUNTRACED : 0);
    for (pid_t child = 0; (child = waitpid(-1, &status, options)) > 0;) {
      if (WIFSTOPPED(status)) {
        kill(-program, SIGCONT);  // Ctrl-Z must not suspend it.
      } else if (child == program) {
        exit_code = exit_code_of(status);
      }
    }
  }
  const bool has_orphans = std::ranges::any_of(children_of(getpid()), is_alive);
  if (has_orphans && !is_stopping) left_orphans();
  _exit(*exit_code);
}

}  // namespace

std::expected<void, std::string> try_pid_namespace() {
  const Forked forked = fork_into_namespace();
  if (forked.id == 0) _exit(forked.is_ready ? EXIT_SUCCESS : errno);
  if (forked.id < 0) return std::unexpected(last_error("clone with CLONE_NEWPID"));
  int status = 0;
  while (waitpid(forked.id, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SUCCESS) return {};
  errno = WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
  return std::unexpected(last_error("mounting /proc in a PID namespace"));
}

std::expected<pid_t, std::string> start_in_pid_namespace(
    const Program& program, const sigset_t& mask, const std::function<bool()>& may_start,
    const std::function<void(pid_t)>& left_orphans) {
  const Descriptor starter = open_process(getpid());
  if (!starter.is_open()) return std::unexpected(last_error("pidfd_open"));
  sigset_t awaited;
  sigemptyset(&awaited);
  sigaddset(&awaited, SIGCHLD);
  for (const int signal : forwarded_signals) sigaddset(&awaited, signal);
  const Forked forked = fork_into_namespace();
  if (forked.id < 0) return std::unexpected(last_error("clone with CLONE_NEWPID"));
  if (forked.id > 0) {
    setpgid(forked.id, forked.id);  // keep Ctrl-C away from the init process
    return forked.id;
  }

  setpgid(0, 0);
  std::signal(SIGCHLD, SIG_DFL);
  pthread_sigmask(SIG_SETMASK, &awaited, nullptr);
  // The starter might have died before PR_SET_PDEATHSIG was set.
  if (!forked.is_ready || has_ended(starter) || !may_start()) _exit(exit_code::not_executable);
  set_bare_title("ddg-init", program.main_args);
  const pid_t inner = fork();
  if (inner == 0) exec_program(program, mask);
  if (inner < 0) _exit(exit_code::not_executable);
  setpgid(inner, inner);
  be_first(inner, program, awaited, [&] { left_orphans(forked.outer_id); });
}

}  // namespace duckduckgoose::os
