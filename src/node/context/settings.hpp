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
#include "supervise/supervisor/workload_settings.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::node {

class StepWatcher;

/// One setting as the user specified it, for the startup log.
struct SettingSource {
  std::string name;    ///< For example "port".
  std::string value;   ///< For example "4002". Never a secret.
  std::string source;  ///< Where the value comes from: "--port", "DUCK_PORT", "default".
};

/// A node's startup settings. They have already been validated: addresses are host:port, the
/// cluster name is valid, and the promise is in range.
struct Settings {
  std::string listen = "localhost";  ///< A host name or a numeric address without brackets.
  /// The --join entry that makes this node listen on all addresses, for error messages. That is the
  /// default without --listen if --join names another machine. None: `listen` was not chosen this
  /// way.
  std::optional<std::string> remote_join_entry;
  std::uint16_t port = wire::port_default;  ///< 0: the system chooses a free port.
  /// The nodes to contact in order to find a cluster, as host:port. Empty: a node without a cluster
  /// creates one alone.
  std::vector<std::string> join;
  /// True if `join` contains pod names, which appear in Kubernetes DNS only shortly after the pods
  /// start.
  bool joins_pods = false;
  /// The value of --expect: the number of nodes that create a new cluster together. `join` lists
  /// exactly these nodes. None: this node does not create a cluster with others.
  std::optional<std::size_t> expect;
  /// The error to show instead of creating a single-node cluster. It is set if the node should
  /// belong to a larger cluster but `join` lists no other node, and explains why the setting might
  /// be missing and how to fix it. None: the node can create a cluster alone.
  std::optional<std::string> needs_cluster;
  std::optional<std::string> cluster;  ///< The name of the cluster, if one was given.
  /// The host:port at which others should reach this node. None: derived from `listen` and `port`.
  std::optional<std::string> advertise;
  std::string data;  ///< The data directory, which is created if necessary.
  /// The promise to use if this node creates a cluster. None: 1 s.
  std::optional<Duration> promise;
  /// True if the node votes but never leads. Takes effect only on the node's first start.
  bool witness = false;
  /// The failure domain of the node: the machine, rack or site that it shares with other nodes.
  /// None: the host of its address.
  std::optional<std::string> host;
  /// A number from 1 to 255. The node with the highest priority is preferred as the goose.
  int priority = membership::priority_default;
  bool observer = false;  ///< True if the node should neither vote nor lead.
  /// Additional host names by which clients can address this node (DUCK_ALLOWED_HOSTS).
  std::vector<std::string> allowed_hosts;
  /// The handler for SIGHUP and SIGUSR1 (os::reopen_signals), which then have no other effect.
  /// Empty: these signals terminate the node.
  std::function<void(int signal)> ignore;
  std::optional<int> keeper;  ///< The node's end of a socketpair to its keeper; none: no keeper.
  os::SharedLiveness liveness{};  ///< Shared memory that tells the keeper the node is alive.
  /// The goose's command, hooks and virtual IPs. None: the node runs nothing.
  std::optional<supervise::WorkloadSettings> workload;
  supervise::PublisherFactory make_publisher{};  ///< Empty: there is no --kubernetes-service.
  /// The descriptor through which the node triggers its on-change hook (os::start_change_hook()).
  /// None: there is no such hook.
  std::optional<int> on_change;
  /// Returns the port of the node that a service's runner is configured to use. None: the service
  /// uses an external store, or its settings cannot be read. If this function is empty, as in the
  /// simulator, the node reads no files about duckduckgoose@NAME units.
  std::function<std::optional<std::uint16_t>(const std::string& name)> read_runner_port;
  /// Returns the takeover delay from a service file. None: it cannot be determined from the file.
  std::function<std::optional<Duration>(const std::string& name)> read_takeover_delay;
  bool is_packaged = false;    ///< True if the node was started by duckduckgoose.service.
  bool leave_on_stop = false;  ///< True if the node leaves its cluster when it stops.
  /// The path of the secret file, which is reloaded whenever it changes. None: there is no secret.
  std::optional<std::string> secret_file;
  /// True if other nodes can participate without a secret, even from other machines.
  bool insecure = false;
  LogSettings log;
  std::vector<SettingSource> sources;  ///< The settings to log at startup.
  /// The simulator's per-step checker, which must outlive the node. Null outside the simulator.
  StepWatcher* watcher = nullptr;
};

}  // namespace duckduckgoose::node
