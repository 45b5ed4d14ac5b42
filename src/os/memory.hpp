#pragma once

#include <expected>
#include <string>

namespace duckduckgoose::os {

/// Locks the code and constants of this process and its libraries in memory. Otherwise the kernel
/// may drop these pages when memory is short, and a failover would wait for the disk. Child
/// processes do not inherit the lock.
///
/// If `uses_tls` is false, the TLS libraries are not locked, and take no memory until they are
/// used. That makes the process exit sooner, because the kernel frees its memory page by page.
///
/// The error says why the kernel has not locked everything. Source: mlock(2), RLIMIT_MEMLOCK;
/// dl_iterate_phdr(3).
[[nodiscard]] std::expected<void, std::string> keep_code_in_memory(bool uses_tls);

}  // namespace duckduckgoose::os
