#include <gtest/gtest.h>

#include <list>

#include "fake/http.hpp"
#include "net/dialer.hpp"
#include "test_cluster.hpp"
#include "wire/frame.hpp"

/// Tests what peers and clients see between a node's failed save and its exit.
namespace duckduckgoose::node::testing {
namespace {

/// Sends "a" a settings change and makes the resulting save fail. A save closes the old file, opens
/// a new one, writes it and syncs it. The fault hits the sync, which is the fourth call.
void fail_a_save(TestCluster& cluster) {
  datadir::FakeDisk& disk = cluster.disk();
  disk.plan({.call = static_cast<int>(disk.calls().size()) + 4,
             .how = datadir::FakeDisk::Fault::How::power_off});
  fake::ask({.port = cluster["a"].port(),
             .method = net::Method::post,
             .target = "/settings",
             .body = R"({"promise_ms":700})"},
            10s, [](const std::optional<net::Response>&) {});
}

/// Dials a node and records the save count in the node's hello.
class Caller {
 public:
  Caller(net::Loop& loop, const std::string& address)
      : dial_{loop, address, net::DialOptions{},
              [this](std::expected<net::Link, net::DialError> done) {
                if (!done) return;  // the node has exited
                link_ = std::move(*done);
                link_.start([this](std::string_view text) { hear(text); },
                            [](net::LinkEnd, std::string_view) {});
              }} {}

  [[nodiscard]] std::uint64_t saves() const { return saves_; }

 private:
  void hear(std::string_view text) {
    const auto frame = wire::decode_frame(text);
    const auto* const hello = frame ? std::get_if<wire::Hello>(&*frame) : nullptr;
    if (hello != nullptr) saves_ = hello->saves;
  }

  std::uint64_t saves_ = 0;
  net::Link link_;
  net::DialAttempt dial_;
};

// After a restart, the node's save count is one higher than the count on disk. If peers had seen a
// count that included the failed save, they would permanently reject the restarted node as an old
// copy of the data.
TEST(FailedSave, is_not_included_in_the_save_count_sent_to_peers) {
  SingleNodeCluster cluster;
  const std::string address = cluster["a"].address();
  std::list<Caller> callers;
  callers.emplace_back(cluster.loop(), address);
  ASSERT_TRUE(cluster.until([&] { return callers.front().saves() > 0; }));
  const std::uint64_t saves = callers.front().saves();

  // Connect once per microsecond while the save waits for the disk. The node greets these callers
  // between the failure and its exit.
  fail_a_save(cluster);
  while (!cluster.ended("a")) {
    callers.emplace_back(cluster.loop(), address);
    cluster.run_for(1us);
  }
  cluster.run_for(1ms);
  for (const Caller& it : callers) EXPECT_LE(it.saves(), saves);
}

TEST(FailedSave, is_reported_in_status_until_the_node_exits) {
  SingleNodeCluster cluster;
  fail_a_save(cluster);
  wire::Status last;
  while (!cluster.ended("a")) {
    last = cluster.status("a");
    cluster.world().run_once();
  }
  EXPECT_EQ(last.cause_code, "disk_failed");
  EXPECT_EQ(last.cause, "disk error: " + cluster.ended("a")->message);
}

}  // namespace
}  // namespace duckduckgoose::node::testing
