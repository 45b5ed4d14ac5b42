#include "os/vip/arp_ndp_probe.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/if_packet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "network_namespace.hpp"
#include "os/clock.hpp"
#include "os/descriptor.hpp"
#include "os/process/processes.hpp"
#include "os/vip/address_guard.hpp"
#include "os/vip/vip_release.hpp"

namespace duckduckgoose::os {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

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
  in_network_namespace(probe_through_link_changes);
}

// Two interfaces on the same network reply for each other's addresses.
TEST(ArpNdpProbe, ignores_replies_from_another_interface_of_this_machine) {
  in_network_namespace([] {
    Link link;
    shell(R"(set -e; ip link add own0 type veth peer name own1
        ip address add 10.0.1.1/32 dev own0; ip link set own0 up; ip link set own1 up)");
    ArpNdpProbe probe{{*parse_virtual_address("10.0.1.1@own0")}};
    probe.listen();
    probe.send_requests();
    EXPECT_THAT(link.find_claims(), ElementsAre(63, 65));  // gives the reply time to arrive
    EXPECT_TRUE(probe.read_claims().empty());
    shell("ip link del own0");
  });
}

/// The receive buffer sizes of this process's packet sockets that are bound to an interface.
std::vector<int> receiver_buffer_sizes() {
  std::vector<int> sizes;
  for (const auto& it : std::filesystem::directory_iterator{"/proc/self/fd"}) {
    const int descriptor = std::stoi(it.path().filename());
    sockaddr_ll place{};
    socklen_t length = sizeof place;
    if (getsockname(descriptor, reinterpret_cast<sockaddr*>(&place), &length) != 0) continue;
    if (place.sll_family != AF_PACKET || place.sll_ifindex == 0) continue;
    length = sizeof(int);
    getsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &sizes.emplace_back(), &length);
  }
  return sizes;
}

// With net.core.rmem_default, a buffer could hold more old announcements than listen() discards.
TEST(ArpNdpProbe, has_small_buffers_regardless_of_the_default_size) {
  in_network_namespace([] {
    const Link link;
    EXPECT_THAT(receiver_buffer_sizes(), ElementsAre(128 * 1024, 128 * 1024));
  });
}

/// Creates an interface that has carrier but sends nothing, and announces an address on it until
/// its queue holds more than a socket's buffer.
void announce_on_stalled_interface() {
  shell(R"(set -e; ip link add stalled up type veth peer name far; ip link set far up
      tc qdisc add dev stalled root tbf rate 8bit burst 1600 limit 100000000)");
  const int frames = std::stoi(read_pseudo_file("/proc/sys/net/core/wmem_default")) / 256;
  for (int i = 0; i < frames; ++i) announce_address(*parse_virtual_address("10.0.2.1@stalled"));
}

TEST(StalledInterface, does_not_silence_arp_on_another_interface) {
  in_network_namespace([] {
    Link link;
    announce_on_stalled_interface();
    EXPECT_THAT(link.find_claims(), ElementsAre(63, 65));
    shell("ip link del stalled");
  });
}

TEST(AddressGuard, reports_that_it_cannot_send_its_frames) {
  in_network_namespace([] {
    const VirtualAddress address = *parse_virtual_address("10.0.0.1@eth0");
    const AddressGuard guard{address, std::chrono::seconds{1}};
    shell("ip link set lo up");
    EXPECT_TRUE(guard.open());
    shell("ip link set lo down");
    EXPECT_THAT(guard.open().error(), HasSubstr("Network is down"));
    EXPECT_EQ(AddressGuard::check_support(address).error(), "the loopback interface is down");
  });
}

// The release is always given the same time, so its timeout cannot end it.
TEST(VipRelease, finishes_as_soon_as_another_machine_announces_the_address) {
  in_network_namespace([] {
    Link link;
    const VirtualAddress address = *parse_virtual_address("10.0.0.2@eth0");
    ASSERT_TRUE(renew_address(address, std::chrono::seconds{60}));
    VipRelease release{{address}};
    const Instant began = now();
    ASSERT_TRUE(release.begin(began));
    ASSERT_TRUE(release.is_in_progress());
    while (release.is_in_progress() && now() < began + std::chrono::seconds{20}) {
      link.find_claims();
      release.resume(began);
    }
    EXPECT_FALSE(has_address(address));
  });
}

}  // namespace
}  // namespace duckduckgoose::os
