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

/// Several nodes on one fake machine. Each has its own port, data directory and test-assigned name.
/// Time advances only while the test waits, and every run is deterministic.
class TestCluster {
 public:
  TestCluster();
  ~TestCluster();
  TestCluster(const TestCluster&) = delete;
  TestCluster& operator=(const TestCluster&) = delete;

  /// The settings of a node on loopback, with a port that no other node has.
  [[nodiscard]] Settings settings(const std::string& name,
                                  const std::vector<std::string>& join = {});

  /// Starts a node. Throws if it fails to start.
  void start(const std::string& name, const std::vector<std::string>& join = {});
  void start_as(const std::string& name, Settings settings);
  /// Restarts a node with its previous port and data directory, and without --join.
  void restart(const std::string& name);
  /// Tries to start a node that is expected to fail, and returns its exit code and message.
  [[nodiscard]] ProcessExit why_not(Settings settings);

  /// Kills a node, like kill -9.
  void kill(const std::string& name) { nodes_.kill(places_.at(name)); }
  /// Stops a node, like SIGTERM, and waits until it has exited.
  void stop(const std::string& name);
  void begin_to_stop(const std::string& name) { nodes_.stop(places_.at(name)); }
  /// These work like SIGSTOP and SIGCONT.
  void freeze(const std::string& name) { nodes_.freeze(places_.at(name)); }
  void resume(const std::string& name) { nodes_.resume(places_.at(name)); }
  /// Partitions a node from its peers until this is called with false. HTTP keeps working.
  void cut_off(const std::string& name, bool is_cut);

  /// The first node bootstraps a cluster, and the others join it. Returns once all of them agree on
  /// the goose and there are `voters` voters.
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
  [[nodiscard]] std::vector<std::string> names();  ///< The names of the running nodes.

  /// The running node that claims to be the goose. Empty if there is none, and "two: ..." if there
  /// is more than one.
  [[nodiscard]] std::string goose();
  /// True if all running nodes see the same goose, and that node also claims to be the goose.
  [[nodiscard]] bool agree() { return nodes_.agree(); }

  /// Runs the nodes until `holds` is true. Returns false if that takes longer than `limit`.
  [[nodiscard]] bool until(const auto& holds, Duration limit = 100s) {
    return nodes_.run_until(holds, limit);
  }
  /// Lets the nodes run for this time, to show that something does not happen.
  void run_for(Duration time) { nodes_.run_for(time); }

  /// Sends an HTTP request to a node from the same machine, and waits for the response.
  net::Response ask(const std::string& name, const std::string& method, const std::string& target,
                    const std::string& body = {});
  /// Like ask(), but does not wait for the response.
  void send(const std::string& name, const std::string& method, const std::string& target,
            const std::string& body, std::function<void(std::optional<net::Response>)> on_answer);

  /// The disk that all nodes share. The data directory of "a" is "/a".
  [[nodiscard]] datadir::FakeDisk& disk() { return world().machine(machine).disk; }
  [[nodiscard]] fake::World& world() { return nodes_.world; }
  /// The event loop of a separate process on the same machine.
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

/// A running cluster of the voters "a", "b" and "c". Node "a" is the goose.
struct ThreeNodeCluster : TestCluster {
  ThreeNodeCluster() { found({"a", "b", "c"}, 3); }
};

/// A running cluster whose only node, "a", is the goose.
struct SingleNodeCluster : TestCluster {
  SingleNodeCluster() { found({"a"}, 1); }
};

}  // namespace duckduckgoose::node::testing
