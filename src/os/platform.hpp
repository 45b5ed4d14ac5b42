#pragma once

#include <optional>
#include <string>

/// What the kernel and the C library of this process offer.
namespace duckduckgoose::os {

/// False before Linux 5.3, or if a seccomp filter blocks pidfd_open(2) or pidfd_send_signal(2).
[[nodiscard]] bool has_pidfd();
/// False before Linux 5.9, or if a seccomp filter blocks close_range(2).
[[nodiscard]] bool has_close_range();

/// A warning that the kernel offers less than docs/install.md requires. None: it is recent enough.
[[nodiscard]] std::optional<std::string> old_kernel_warning();

/// True in the static binary, which ignores /etc/nsswitch.conf.
[[nodiscard]] bool is_static_binary();

}  // namespace duckduckgoose::os
