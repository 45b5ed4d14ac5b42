#include "os/memory.hpp"

#include <link.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <span>
#include <string_view>

#include "os/diagnostics.hpp"
#include "os/process/processes.hpp"
#include "os/process/seccomp.hpp"

namespace duckduckgoose::os {
namespace {

bool has_failed_to_lock = false;
bool may_lock = true;

/// Raises RLIMIT_MEMLOCK as far as permitted. Returns true if no limit applies to this process.
bool lift_lock_limit() {
  rlimit limit{.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};
  if (setrlimit(RLIMIT_MEMLOCK, &limit) == 0) return true;
  if (getrlimit(RLIMIT_MEMLOCK, &limit) != 0) return false;
  if (limit.rlim_cur == RLIM_INFINITY) return true;
  const rlimit raised{.rlim_cur = limit.rlim_max, .rlim_max = limit.rlim_max};
  if (setrlimit(RLIMIT_MEMLOCK, &raised) == 0) limit = raised;
  // CAP_IPC_LOCK overrides the limit, but not in a user namespace. Find out by exceeding the limit
  // with a mapping that uses no memory.
  const std::size_t size = limit.rlim_cur + 1;
  void* const probe =
      mmap(nullptr, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_LOCKED, -1, 0);
  return probe != MAP_FAILED && munmap(probe, size) == 0;
}

struct LockRequest {
  bool uses_tls = false;
  bool is_unlimited = false;
};

/// Locks the parts of one executable or library that come from its file. Returns 0 or an errno.
int keep_object(dl_phdr_info* object, std::size_t /*size*/, void* request) {
  const auto [uses_tls, is_unlimited] = *static_cast<const LockRequest*>(request);
  const std::string_view name{object->dlpi_name};
  const bool is_libcrypto = name.contains("/libcrypto.");
  const bool is_tls = is_libcrypto || name.contains("/libssl.");
  // Do not load all of libcrypto, which is half as large as everything else combined. Under the
  // usual limit, there is no room for libssl either. Killing a command needs neither of them.
  if (uses_tls && (is_unlimited ? is_libcrypto : is_tls)) return 0;
  const bool is_useless = is_tls && !uses_tls;
  const auto page = static_cast<ElfW(Addr)>(sysconf(_SC_PAGESIZE));
  for (const ElfW(Phdr) & segment : std::span{object->dlpi_phdr, object->dlpi_phnum}) {
    const bool is_data = (segment.p_flags & PF_W) != 0;
    if (segment.p_type != PT_LOAD || (is_data && (is_useless || !is_unlimited))) continue;
    const ElfW(Addr) address = object->dlpi_addr + segment.p_vaddr;
    const ElfW(Addr) before = address % page;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives numbers
    auto* const begin = reinterpret_cast<void*>(address - before);
    const std::size_t size = segment.p_filesz + before;
    if (is_useless) {
      madvise(begin, size, MADV_DONTNEED);  // paged in by the loader; can be reread from the file
    } else if (mlock(begin, size) != 0) {
      return errno;
    }
  }
  return 0;
}

/// A pod has no systemd unit, and its manifest cannot set resource limits such as RLIMIT_MEMLOCK.
bool is_in_pod() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  return std::getenv("KUBERNETES_SERVICE_HOST") != nullptr;
}

constexpr const char* lift_limit_advice = "; set LimitMEMLOCK=infinity (`ulimit -l unlimited`)";

}  // namespace

void check_memory_locking() {
  may_lock = survives_seccomp([] {
    mlock(nullptr, 0);
    mlockall(0);
  });
}

/// Without MCL_ONFAULT, every thread would occupy its entire stack.
void lock_used_memory() {
  has_failed_to_lock =
      !may_lock || !lift_lock_limit() || mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0;
}

std::expected<void, std::string> lock_memory(bool uses_tls) {
  // Otherwise the first log line might have to read the time zone from the disk.
  tzset();  // NOLINT(concurrency-mt-unsafe): no other thread changes the environment
  LockRequest request{.uses_tls = uses_tls, .is_unlimited = lift_lock_limit()};
  const int refusal = may_lock ? dl_iterate_phdr(keep_object, &request) : EPERM;
  lock_used_memory();
  if (refusal == 0) return {};
  errno = refusal;
  const std::string error = last_error("mlock");
  return std::unexpected{is_in_pod() ? error : error + lift_limit_advice};
}

/// /proc/swaps has a heading, followed by one line for each swap area.
std::optional<std::string> swap_warning() {
  if (!has_failed_to_lock || std::ranges::count(read_pseudo_file("/proc/swaps"), '\n') < 2) {
    return std::nullopt;
  }
  const std::string risk =
      "cannot lock memory on a machine with swap, so a command might run twice if the disk stalls";
  return is_in_pod() ? risk + "; turn off swap" : risk + lift_limit_advice + ", or turn off swap";
}

}  // namespace duckduckgoose::os
