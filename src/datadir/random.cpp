#include <sys/random.h>

#include <cerrno>
#include <system_error>

#include "datadir/fresh.hpp"

namespace duckduckgoose::datadir {

std::expected<std::uint64_t, Error> random_bits() {
  std::uint64_t bits = 0;
  // Once the entropy pool is ready, requests of up to 256 bytes are never short or interrupted.
  ssize_t got = 0;
  do {
    got = getrandom(&bits, sizeof bits, 0);
  } while (got < 0 && errno == EINTR);
  if (got != ssize_t{sizeof bits}) {
    return std::unexpected(Error{
        .kind = ErrorKind::disk,
        .message = "cannot generate random numbers: getrandom failed: " +
                   std::generic_category().message(errno) +
                   "; allow the node to use this system call (requires Linux 3.17 or later)"});
  }
  return bits;
}

}  // namespace duckduckgoose::datadir
