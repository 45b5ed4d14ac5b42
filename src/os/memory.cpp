#include "os/memory.hpp"

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <span>
#include <string_view>

#include "os/diagnostics.hpp"

namespace duckduckgoose::os {
namespace {

/// Locks the read-only segments of one executable or library. Returns 0 or an errno.
int keep_object(dl_phdr_info* object, std::size_t /*size*/, void* uses_tls) {
  const std::string_view name{object->dlpi_name};
  const bool is_libcrypto = name.contains("/libcrypto.");
  const bool is_used = *static_cast<const bool*>(uses_tls);
  // Do not lock libcrypto, which is as large as everything else combined. The parts that a failover
  // needs stay resident anyway, because heartbeats use them constantly.
  if (is_libcrypto && is_used) return 0;
  const bool is_useless = !is_used && (is_libcrypto || name.contains("/libssl."));
  const auto page = static_cast<ElfW(Addr)>(sysconf(_SC_PAGESIZE));
  for (const ElfW(Phdr) & segment : std::span{object->dlpi_phdr, object->dlpi_phnum}) {
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
    const ElfW(Addr) address = object->dlpi_addr + segment.p_vaddr;
    const ElfW(Addr) before = address % page;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives numbers
    auto* const begin = reinterpret_cast<void*>(address - before);
    const std::size_t size = segment.p_memsz + before;
    if (is_useless) {
      madvise(begin, size, MADV_DONTNEED);  // paged in by the loader; can be reread from the file
    } else if (mlock(begin, size) != 0) {
      return errno;
    }
  }
  return 0;
}

}  // namespace

std::expected<void, std::string> lock_code_in_memory(bool uses_tls) {
  const int refusal = dl_iterate_phdr(keep_object, &uses_tls);
  if (refusal == 0) return {};
  errno = refusal;
  return std::unexpected{last_error("mlock")};
}

}  // namespace duckduckgoose::os
