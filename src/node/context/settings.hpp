#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "log/settings.hpp"
#include "membership/profile.hpp"
#include "os/liveness.hpp"
#include "supervise/driver/endpoint_publisher.hpp"
#include "supervise/supervisor/job_settings.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::node {

class StepWatcher;

/// One setting as the user gave it, for the first log lines.
struct SettingSource {
  std::string name;    ///< The name of the setting: "port".
  std::string value;   ///< The value, which is never a secret: "4002".
  std::string source;  ///< Where the value comes from: "--port", "DUCK_PORT", "default".
};

/// The settings of a node at its start. They were checked when they were read: addresses are
/// host:port, the cluster has a valid name, and the promise is in its range.
struct Settings {
  std::string listen = "localhost";  ///< A host name or a numeric address without brackets.
  /// The entry of --join because of which this node listens on all addresses, for error messages.
  /// Without --listen, a node listens on all addresses if --join names another machine. None:
  /// `listen` was not chosen in this way.
  std::optional<std::string> listens_for;
  std::uint16_t port = wire::port_default;  ///< 0: the system chooses a free port.
  /// The nodes to ask for a cluster, each as host:port. Empty: a node that is in no cluster yet
  /// founds one alone.
  std::vector<std::string> join;
  /// True if `join` has names of pods. The name server of Kubernetes learns them only a moment
  /// after the pods have started.
  bool joins_pods = false;
  /// The value of --expect: the number of nodes that create a new cluster together. `join` lists
  /// exactly these nodes. None: this node does not create a cluster with others.
  std::optional<std::size_t> expect;
  /// The error text to show instead of creating a cluster of one node. The text is set if the node
  /// should belong to a larger cluster, but `join` names no other node. It says why the setting may
  /// be missing, and what to write where. None: the node may create a cluster alone.
  std::optional<std::string> needs_cluster;
  std::optional<std::string> cluster;  ///< The name of the cluster, if one was given.
  /// The host:port at which others are to reach this node. None: the address follows from `listen`
  /// and `port`.
  std::optional<std::string> advertise;
  std::string data;  ///< The data directory, which is made if it is missing.
  /// The promise of a cluster that this node founds. None: 1 s.
  std::optional<Duration> promise;
  /// True if the node votes and never leads. Only the value at the node's first start counts.
  bool witness = false;
  /// The failure domain of the node: the machine, rack or site that it shares with other nodes.
  /// None: the host of its address.
  std::optional<std::string> host;
  /// A number from 1 to 255. The node with the highest priority is preferred as the goose.
  int priority = membership::priority_default;
  bool observer = false;  ///< True if the node wants no vote, and never leads.
  /// Further host names by which clients may ask this node (DUCK_ALLOWED_HOSTS).
  std::vector<std::string> allowed_hosts;
  /// The handler for SIGHUP and SIGUSR1 (os::for_services), which then have no other effect. Empty:
  /// these signals end the node.
  std::function<void(int signal)> ignore;
  std::optional<int> keeper;  ///< The node's end of a socketpair to its keeper; none: no keeper.
  os::SharedLiveness liveness{};  ///< Memory in which the node shows its keeper that it lives.
  /// The command, the hooks and the addresses of the goose. None: the node runs nothing.
  std::optional<supervise::JobSettings> job;
  supervise::MakePublisher make_publisher{};  ///< Empty: there is no --kubernetes-service.
  /// The descriptor through which the node triggers its on-change hook (os::start_change_hook()).
  /// None: there is no such hook.
  std::optional<int> on_change;
  /// Returns the port of the node that the runner of a service would ask, according to its
  /// settings. None: the service has a store, or its settings cannot be read. If this function is
  /// empty, as in the simulator, the node reads no files about the units duckduckgoose@NAME.
  std::function<std::optional<std::uint16_t>(const std::string& name)> port_of_runner;
  /// Returns the takeover delay in the file of a service. None: the file does not tell.
  std::function<std::optional<Duration>(const std::string& name)> delay_of_runner;
  bool leave_on_stop = false;  ///< True if the node leaves its cluster when it stops.
  /// The path of the secret file, which is read again whenever it changes. None: there is no
  /// secret.
  std::optional<std::string> secret_file;
  /// True if others may take part without a secret, also from other machines.
  bool insecure = false;
  LogSettings log;
  std::vector<SettingSource> sources;  ///< The settings that the log lists at the start.
  /// The simulator's checker of each step, which has to outlive the node. Null outside the
  /// simulator.
  StepWatcher* watcher = nullptr;
};

}  // namespace duckduckgoose::node
