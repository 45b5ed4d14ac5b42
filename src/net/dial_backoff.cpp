#include "net/dial_backoff.hpp"

#include <algorithm>

namespace duckduckgoose::net {

Duration DialBackoff::next() {
  const Duration longest = wait_;
  wait_ = std::min(2 * wait_, wait_max);
  return longest - prng_.up_to(longest / 2);
}

}  // namespace duckduckgoose::net
