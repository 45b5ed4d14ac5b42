#include "os/vip/arp_ndp_probe.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "os/clock.hpp"

namespace duckduckgoose::os {
namespace {

using ::testing::ElementsAre;

/// The shell inherits this thread's network namespace.
void shell(const std::string& script) {
  ASSERT_EQ(std::system(script.c_str()), 0)
      << script;  // NOLINT(concurrency-mt-unsafe,cert-env33-c)
}

/// A probe for 64 IPv6 addresses and two IPv4 addresses on `eth0`, and a neighbour that has the
/// last address of each family.
class Link {
 public:
  Link() {
    plug_in();
    probe_.listen();
  }
  ~Link() { shell("ip link del eth0; ip netns del " + name_); }
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  void plug_in() const {
    shell("set -e; n=" + name_ + R"(; test -e /run/netns/$n || ip netns add $n
        ip link add eth0 type veth peer name eth0 netns $n
        ip -n $n address add 10.0.0.2/24 dev eth0; ip -n $n address add fd00::163/64 dev eth0 nodad
        ip address add fd00::1/64 dev eth0 nodad; ip -n $n link set eth0 up; ip link set eth0 up)");
  }
  void remove_addresses() const { shell("ip -n " + name_ + " address flush dev eth0"); }

  /// Probes until both addresses are claimed, and returns the positions of all that were.
  std::set<std::size_t> find_claims() {
    std::set<std::size_t> found;
    probe_.listen();
    for (const Instant end = now() + std::chrono::seconds{20}; found.size() < 2 && now() < end;) {
      probe_.send_requests();
      std::this_thread::sleep_for(std::chrono::milliseconds{10});
      for (const ArpNdpProbe::Claim& it : probe_.read_claims()) found.insert(it.index);
    }
    return found;
  }
  [[nodiscard]] ArpNdpProbe& probe() { return probe_; }

 private:
  static std::vector<VirtualAddress> addresses() {
    std::vector<VirtualAddress> all;
    for (int i = 100; i < 164; ++i)
      all.push_back(*parse_virtual_address("fd00::" + std::to_string(i) + "@eth0"));
    for (const char* it : {"10.0.0.1@eth0", "10.0.0.2@eth0"})
      all.push_back(*parse_virtual_address(it));
    return all;
  }

  std::string name_ = "ddg-probe-" + std::to_string(getpid());
  ArpNdpProbe probe_{addresses()};
};

void probe_through_link_changes() {
  Link link;
  EXPECT_THAT(link.find_claims(), ElementsAre(63, 65));
  shell("ip link del eth0");
  link.plug_in();
  EXPECT_THAT(link.find_claims(), ElementsAre(63, 65)) << "expected to hear the new interface";
  link.probe().send_requests();
  link.remove_addresses();
  shell("ip link set eth0 down; ip link set eth0 up");
  link.probe().listen();
  EXPECT_TRUE(link.probe().read_claims().empty()) << "expected earlier replies to be discarded";
}

TEST(ArpNdpProbe, survives_the_replacement_of_its_interface_and_discards_stale_replies) {
  bool is_possible = false;
  std::thread{[&is_possible] {
    is_possible = unshare(CLONE_NEWNET) == 0;  // only for this thread
    if (is_possible) probe_through_link_changes();
  }}.join();
  if (!is_possible) GTEST_SKIP() << "only root can create a network namespace";
}

}  // namespace
}  // namespace duckduckgoose::os
