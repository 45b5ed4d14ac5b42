#include "trust/digest.hpp"

#include <gtest/gtest.h>

#include <string_view>

namespace duckduckgoose::trust {
namespace {

// Uses the first SHA-256 example for FIPS 180-4.
TEST(Digest, matches_the_sha256_test_vector) {
  constexpr std::array<std::uint8_t, 3> abc{'a', 'b', 'c'};
  constexpr Digest expected{0xba, 0x78, 0x16, 0xbf, 0x8f, 0x01, 0xcf, 0xea, 0x41, 0x41, 0x40,
                            0xde, 0x5d, 0xae, 0x22, 0x23, 0xb0, 0x03, 0x61, 0xa3, 0x96, 0x17,
                            0x7a, 0x9c, 0xb4, 0x10, 0xff, 0x61, 0xf2, 0x00, 0x15, 0xad};
  EXPECT_EQ(sha256(abc), expected);
}

}  // namespace
}  // namespace duckduckgoose::trust
