#include <gmock/gmock.h>

#include "machine.hpp"
#include "names/runner_lease.hpp"
#include "net/local.hpp"
#include "wire/runner_protocol.hpp"

/// A virtual IP that is the address of another member, with complete nodes and runners.
namespace duckduckgoose::runner::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

/// Three nodes that know each other by name. The virtual IP is the address of n2.
struct MemberAddress : ::testing::Test {
  MemberAddress() {
    cluster.world.addresses.on_change = [this](std::size_t machine, bool is_here) {
      if (is_here) holders.push_back(machine);
      was_dropped = was_dropped || !is_here;
    };
    node::Settings settings = voter_settings();
    settings.join = {"n1:4001", "n2:4001", "n3:4001"};
    for (int i = 0; i < 3; ++i) cluster.start(cluster.add(settings));
    cluster.run_for(5s);
  }

  sim::SimCluster::Runner& start_runner(std::size_t machine, const std::string& vip) {
    sim::SimCluster::Runner& runner = cluster.add_runner(machine, "web");
    runner.on_line = [this](std::string_view line) { log += line; };
    runner.settings.workload->programs.addresses = {
        {.text = vip, .interface = "eth0", .is_guarded = true}};
    runner.start();
    cluster.run_for(20s);
    return runner;
  }

  const std::string refusal =
      "cannot use 10.0.0.2 as a virtual IP: it is the address of cluster member n2:4001";
  std::vector<std::size_t> holders;  ///< The machines that have taken a virtual IP, in order.
  bool was_dropped = false;
  std::string log;
  sim::SimCluster cluster{1};
};

TEST_F(MemberAddress, is_refused_on_every_other_machine) {
  for (const std::size_t machine : {0U, 2U}) {
    log.clear();
    start_runner(machine, "10.0.0.2");
    EXPECT_THAT(log, HasSubstr("event=address msg=\"" + refusal));
    EXPECT_THAT(log, ::testing::Not(HasSubstr("web is on this machine")));
  }
  EXPECT_THAT(holders, IsEmpty());
}

TEST_F(MemberAddress, is_taken_once_the_member_stops_responding_and_is_then_kept) {
  start_runner(0, "10.0.0.2");
  cluster.freeze(1);
  cluster.run_for(6s);
  EXPECT_THAT(holders, ElementsAre(0));
  cluster.resume(1);
  cluster.run_for(20s);
  EXPECT_FALSE(was_dropped);
}

TEST_F(MemberAddress, is_not_taken_while_the_node_of_the_member_restarts) {
  cluster.world.addresses.keep(1, "10.0.0.2", 1h);  // Its machine keeps answering ARP requests.
  start_runner(0, "10.0.0.2");
  cluster.stop(1);
  cluster.run_for(4s);
  EXPECT_THAT(log, HasSubstr("web is on this machine"));
  cluster.start(1);
  cluster.run_for(20s);
  EXPECT_THAT(holders, ElementsAre(1));
}

// A runner takes a response without the refusal as permission to add the address.
TEST_F(MemberAddress, is_refused_in_every_response_to_a_runner_that_holds_the_service) {
  net::Loop loop;
  names::RunnerLease lease;
  std::unique_ptr<net::LocalConnection> node;
  std::vector<std::string> refusals;
  const auto read = [&](std::string_view line) {
    const auto message = wire::decode_node_message(line).value();
    if (const auto* const response = std::get_if<names::RunnerResponse>(&message)) {
      refusals.push_back(response->vip_refused);
      return lease.on_response(*response);
    }
    names::RunnerRequest request = lease.request(net::Loop::now());
    request.repeat = true;
    node->send(wire::encode_line(request));
  };
  cluster.freeze(1);
  cluster.run_for(6s);
  node = net::LocalConnection::connect(loop, net::runner_socket_paths(4001, {}).front(),
                                       {.on_line = read, .on_end = [] {}});
  node->send(wire::encode_line(names::RunnerHello{.name = "web", .vips = {"10.0.0.2"}}));
  ASSERT_TRUE(cluster.run_until([&] { return lease.until().has_value(); }, 20s));
  cluster.resume(1);
  cluster.run_for(5s);
  refusals.clear();
  cluster.run_for(2s);
  EXPECT_THAT(refusals, ::testing::Not(IsEmpty()));
  EXPECT_THAT(refusals, ::testing::Each(HasSubstr(refusal)));
}

TEST_F(MemberAddress, is_reported_by_a_spare_as_soon_as_the_member_connects) {
  cluster.kill(1);
  start_runner(2, "10.0.9.9");
  start_runner(0, "10.0.0.2");
  EXPECT_THAT(log, ::testing::Not(HasSubstr(refusal)));
  cluster.start(1);
  cluster.run_for(2s);
  EXPECT_THAT(log, HasSubstr(refusal));
}

TEST_F(MemberAddress, is_refused_as_the_virtual_ip_of_the_goose) {
  cluster.kill(0);
  cluster[0].settings.keeper = 0;
  cluster[0].settings.workload = supervise::WorkloadSettings{
      .programs = {.command = {},
                   .on_goose = "",
                   .on_duck = "",
                   .health_check = "",
                   .addresses = {{.text = "10.0.0.2", .interface = "eth0", .is_guarded = true}},
                   .containment = *os::Containment::choose({}, "")}};
  cluster.on_line = [this](std::size_t /*place*/, std::string_view line) { log += line; };
  cluster.start(0);
  cluster.run_for(30s);
  EXPECT_THAT(log, HasSubstr(refusal));
  EXPECT_THAT(cluster.status(0).vip_trouble.value_or(""), HasSubstr(refusal));
  EXPECT_THAT(holders, IsEmpty());
}

}  // namespace
}  // namespace duckduckgoose::runner::testing
