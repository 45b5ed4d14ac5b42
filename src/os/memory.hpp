#pragma once

#include <expected>
#include <optional>
#include <string>

/// Keeps this process in memory, so that it can stop a service while the disk is not responding.
/// A child process inherits no locks. Source: mlock(2), RLIMIT_MEMLOCK; dl_iterate_phdr(3).
namespace duckduckgoose::os {

/// Disables locking in this process and its forks if a seccomp filter would kill them for it, as
/// SystemCallFilter=~@memlock does. Call it at startup: see survives_seccomp().
void check_memory_locking();

/// Locks every page that this process has used or will use, including its heap and stacks. This is
/// enough for a helper process, because its parent has locked the code that they share.
///
/// Does nothing if the amount of locked memory is limited, because the process would crash on
/// reaching the limit.
void lock_used_memory();

/// Like lock_used_memory(), but also loads and locks the binary and its libraries. If there is a
/// limit, locks as much of their code as fits, and returns an error if that is not all of it.
///
/// Unless `uses_tls` is set, the TLS libraries use no memory until needed. This speeds up process
/// exit, because the kernel frees memory page by page.
[[nodiscard]] std::expected<void, std::string> lock_memory(bool uses_tls);

/// A warning for the operator if this process has failed to lock its data and the machine has swap.
[[nodiscard]] std::optional<std::string> swap_warning();

}  // namespace duckduckgoose::os
