#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "os/vip/virtual_address.hpp"

namespace duckduckgoose::os {
namespace {

// Users copy the interface name from the output of `ip address`, which appends the parent device.
TEST(VirtualAddress, ignores_the_parent_suffix_of_an_interface_name) {
  for (const auto& [text, interface] :
       {std::pair{"10.0.0.5@eth7@if5", "eth7"}, std::pair{"10.0.0.5/24@eth7.100@eth7", "eth7.100"},
        std::pair{"fd00::5@eth7@if5", "eth7"}}) {
    const auto address = parse_virtual_address(text);
    ASSERT_TRUE(address) << address.error();
    EXPECT_EQ(address->interface, interface);
  }
  EXPECT_FALSE(parse_virtual_address("10.0.0.5@@if5"));
}

}  // namespace
}  // namespace duckduckgoose::os
