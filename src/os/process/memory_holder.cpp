#include "os/process/memory_holder.hpp"

#include <poll.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <ctime>

#include "os/descriptor.hpp"
#include "os/platform.hpp"
#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

/// The child's state. The child shares all memory with the parent, including `errno` and the C
/// library's per-thread data, so it makes only raw system calls that cannot fail and has no
/// variables of its own.
struct Holding {
  alignas(16) std::array<char, 16384> stack;
  pollfd parent;  ///< Readable once the parent has died.
  timespec rest;
};

/// Delays freeing the memory, because the CPUs might be needed for an election right now.
constexpr long rest_ns = 10'000'000;

pid_t holder = 0;

int hold(void* given) {
  auto& it = *static_cast<Holding*>(given);
  if (it.parent.fd > 0) syscall(SYS_close_range, 0, it.parent.fd - 1, 0);
  syscall(SYS_close_range, it.parent.fd + 1, ~0U, 0);
  syscall(SYS_prctl, PR_SET_NAME, "ddg-memory", 0, 0, 0);
  syscall(SYS_ppoll, &it.parent, 1, nullptr, nullptr, 0);
  syscall(SYS_nanosleep, &it.rest, nullptr);
  return 0;
}

}  // namespace

void start_memory_holder() {
  if (!has_pidfd() || !has_close_range()) return;
  static Holding holding;
  const Descriptor self = open_process(getpid());
  if (!self.is_open()) return;
  holding.parent = {.fd = self.get(), .events = POLLIN, .revents = 0};
  holding.rest = {.tv_sec = 0, .tv_nsec = rest_ns};
  // The child inherits this mask. It must not run our signal handlers or react to a SIGTERM sent to
  // the whole process group.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  holder = clone(hold, holding.stack.data() + holding.stack.size(), CLONE_VM, &holding);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

bool is_memory_holder(pid_t child) { return child == holder; }

}  // namespace duckduckgoose::os
