#include "os/process/processes.hpp"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "base/ensure.hpp"
#include "children.hpp"
#include "os/platform.hpp"

namespace duckduckgoose::os {
namespace {

/// Makes pidfd_open(2) fail for the rest of this process's life, as it does before Linux 5.3.
void disable_pidfd() {
  std::array<sock_filter, 4> steps{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, 0},
                                    {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_pidfd_open},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | ENOSYS},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}}};
  const sock_fprog filter{.len = steps.size(), .filter = steps.data()};
  ensure(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
  ensure(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0);
  ensure(!has_pidfd());
}

/// Exits with 0 if has_ended() is true for a child that has been reaped, and otherwise with 1.
[[noreturn]] void observe_a_reaped_child_without_pidfd() {
  disable_pidfd();
  const pid_t child = fork();
  if (child == 0) _exit(0);
  const Descriptor process = open_process(child);
  ensure(process.is_open() && wait_for_child(child) == child);
  _exit(os::has_ended(process) ? 0 : 1);
}

TEST(WithoutPidfd, a_reaped_process_has_ended) {
  EXPECT_EXIT(observe_a_reaped_child_without_pidfd(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace duckduckgoose::os
