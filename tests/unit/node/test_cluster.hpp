#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/sim_cluster.hpp"
#include "net/http.hpp"
#include "net/loop.hpp"
#include "node/node.hpp"

namespace duckduckgoose::node::testing {

using namespace std::chrono_literals;

/// Several nodes on one fake machine. Each has its own port and data, and a name that the test
/// gives it. Time passes only while the test waits, and each run is the same.
class TestCluster {
 public:
  TestCluster();
  ~TestCluster();
  TestCluster(const TestCluster&) = delete;
  TestCluster& operator=(const TestCluster&) = delete;

  /// The settings of a node on loopback, with a port that no other node has.
  [[nodiscard]] Settings settings(const std::string& name,
                                  const std::vector<std::string>& join = {});

  /// Starts a node. It must start.
  void start(const std::string& name, const std::vector<std::string>& join = {});
  void start_as(const std::string& name, Settings settings);
  /// Starts a node again with its old port and data, and without --join.
  void restart(const std::string& name);
  /// Why no node starts with these settings.
  [[nodiscard]] ProcessExit why_not(Settings settings);

  /// Ends a node as kill -9 does.
  void kill(const std::string& name) { nodes_.kill(places_.at(name)); }
  /// Stops a node as SIGTERM does, and waits until it has ended.
  void stop(const std::string& name);
  void begin_to_stop(const std::string& name) { nodes_.stop(places_.at(name)); }
  /// Cuts all links of a node until this is called with false. HTTP goes on.
  void cut_off(const std::string& name, bool is_cut);

  /// The first node founds a cluster, and the others join it. Returns when all agree on the goose,
  /// and there are `voters` voters.
  void found(const std::vector<std::string>& names, std::size_t voters);

  [[nodiscard]] Node& operator[](const std::string& name) { return *duck(name).node; }
  [[nodiscard]] wire::Status status(const std::string& name) {
    return nodes_.status(places_.at(name));
  }
  [[nodiscard]] const std::string& log(const std::string& name) { return logs_[places_.at(name)]; }
  [[nodiscard]] const std::optional<ProcessExit>& ended(const std::string& name) {
    return duck(name).ended;
  }
  [[nodiscard]] std::string id(const std::string& name);
  [[nodiscard]] std::vector<std::string> names();  ///< Of the nodes that run.

  /// The running node that says that it is the goose. Empty if there is none, "two: ..." if there
  /// is more than one.
  [[nodiscard]] std::string goose();
  /// True if all running nodes know the same goose, and this node says so too.
  [[nodiscard]] bool agree() { return nodes_.agree(); }

  /// Lets the nodes run until `holds` is true. False if that has not happened within `limit`.
  [[nodiscard]] bool until(const auto& holds, Duration limit = 100s) {
    return nodes_.run_until(holds, limit);
  }
  /// Lets the nodes run for this time, to show that something does not happen.
  void run_for(Duration time) { nodes_.run_for(time); }

  /// Sends one HTTP request to a node, as another process of the machine would.
  net::Response ask(const std::string& name, const std::string& method, const std::string& target,
                    const std::string& body = {});
  /// The same, without waiting for the answer.
  void send(const std::string& name, const std::string& method, const std::string& target,
            const std::string& body, std::function<void(std::optional<net::Response>)> on_answer);

  /// The disk of all nodes. The data of "a" are in "/a".
  [[nodiscard]] datadir::FakeDisk& disk() { return world().machine(machine).disk; }
  [[nodiscard]] fake::World& world() { return nodes_.world; }
  /// Of another process on the same machine.
  [[nodiscard]] net::Loop& loop() { return loop_; }

 private:
  static constexpr fake::MachineIndex machine = 0;

  [[nodiscard]] sim::SimCluster::Duck& duck(const std::string& name) {
    return nodes_[places_.at(name)];
  }

  std::map<std::string, std::size_t> places_;
  std::map<std::size_t, std::string> logs_;
  std::uint16_t last_port_ = 4000;
  sim::SimCluster nodes_{1};
  net::Loop loop_;
};

}  // namespace duckduckgoose::node::testing
