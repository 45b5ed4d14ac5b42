#include <unistd.h>

#include <cstdint>
#include <cstdlib>

/// Replaces libc's function in the binary that has a static libstdc++. Boost.Beast uses
/// std::random_device, which refers to arc4random(). That symbol alone would require glibc 2.36,
/// and Ubuntu 22.04 has 2.35. Like the original, this aborts if the kernel provides no entropy.
extern "C" std::uint32_t arc4random() noexcept {
  std::uint32_t bits = 0;
  if (getentropy(&bits, sizeof bits) != 0) std::abort();
  return bits;
}
