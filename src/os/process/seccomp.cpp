#include "os/process/seccomp.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "os/process/processes.hpp"

namespace duckduckgoose::os {

bool has_seccomp_filter(pid_t process) {
  return read_pseudo_file(proc_path(process, "status")).contains("\nSeccomp:\t2");
}

bool survives_seccomp(void (*attempt)()) {
  if (!has_seccomp_filter(own_pid_in_proc())) return true;
  const auto handler = std::signal(SIGCHLD, SIG_DFL);  // if it is ignored, the status is lost
  const pid_t child = fork();
  if (child == 0) {
    prctl(PR_SET_DUMPABLE, 0);
    attempt();
    _exit(0);
  }
  int status = 0;
  const bool has_survived = child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status);
  std::signal(SIGCHLD, handler);
  return has_survived;
}

}  // namespace duckduckgoose::os
