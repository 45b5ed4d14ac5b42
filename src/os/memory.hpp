#pragma once

#include <expected>
#include <string>

namespace duckduckgoose::os {

/// Locks the code and read-only data of this process and its libraries in memory. Otherwise the
/// kernel could evict them under memory pressure, and a failover would have to wait for the disk.
/// Child processes do not inherit the lock.
///
/// Unless `uses_tls` is set, the TLS libraries stay unlocked and use no memory until needed. This
/// speeds up process exit, because the kernel frees memory page by page.
///
/// Returns an error if not everything could be locked.
/// Source: mlock(2), RLIMIT_MEMLOCK; dl_iterate_phdr(3).
[[nodiscard]] std::expected<void, std::string> lock_code_in_memory(bool uses_tls);

}  // namespace duckduckgoose::os
