#include "os/platform.hpp"

#include <sys/auxv.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace duckduckgoose::os {

/// The arguments are invalid, so a call that exists fails with the error that its manual names.
bool has_pidfd() {
  return syscall(SYS_pidfd_open, -1, 0) < 0 && errno == EINVAL &&
         syscall(SYS_pidfd_send_signal, -1, 0, nullptr, 0) < 0 && errno == EBADF;
}

bool has_close_range() { return close_range(~0U, ~0U, 0) == 0; }

std::optional<std::string> old_kernel_warning() {
  utsname kernel{};
  if (uname(&kernel) == 0 && strverscmp(kernel.release, "5.9") < 0) {
    return "Linux " + std::string{kernel.release} +
           " is older than 5.9, the oldest supported kernel, so failover might be slower; upgrade "
           "the kernel";
  }
  if (has_pidfd() && has_close_range()) return std::nullopt;
  return "system calls of Linux 5.9 are unavailable, so failover might be slower; upgrade the "
         "kernel, or allow pidfd_open, pidfd_send_signal and close_range in the seccomp filter";
}

/// AT_BASE is the address of the dynamic loader.
bool is_static_binary() { return getauxval(AT_BASE) == 0; }

}  // namespace duckduckgoose::os
