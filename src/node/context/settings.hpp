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
#include "supervise/supervisor/job_settings.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::node {

class StepWatcher;

/// One setting as the user gave it, for the first log lines.
struct SettingSource {
  std::string name;    ///< "port"
  std::string value;   ///< "4002"; never a secret.
  std::string source;  ///< "--port", "DUCK_PORT", "default"
};

/// The settings of a node at its start. They were checked when they were read: addresses are
/// host:port, the cluster has a valid name, and the promise is in its range.
struct Settings {
  std::string listen = "localhost";  ///< A host name or a numeric address without brackets.
  /// The node in --join because of which this node listens on all addresses, although there is no
  /// --listen.
  std::optional<std::string> listens_for;
  std::uint16_t port = wire::port_default;  ///< 0: any free one.
  std::vector<std::string> join;            ///< host:port each; none: found or resume.
  /// `join` has names of pods. The name server of Kubernetes learns them only a moment after the
  /// pods have started.
  bool joins_pods = false;
  std::optional<std::size_t> expect;  ///< How many nodes found a cluster together: all of `join`.
  /// Set if this node belongs to a cluster, but no setting names it, or perhaps `join` names only
  /// this node. So it must not found one alone. The text says why the setting may be missing, and
  /// what to write where.
  std::optional<std::string> needs_cluster;
  std::optional<std::string> cluster;    ///< Its name, if one was given.
  std::optional<std::string> advertise;  ///< host:port. None: from `listen` and `port`.
  std::string data;                      ///< The data directory; made if it is missing.
  std::optional<Duration> promise;       ///< Of a cluster that this node founds. None: 1 s.
  bool witness = false;                  ///< Votes and never leads; kept from the first start.
  /// The machine, rack or site that the node fails with. None: the host of its address.
  std::optional<std::string> host;
  int priority = membership::priority_default;  ///< 1 to 255. The highest one leads first.
  bool observer = false;                        ///< Wants no vote, and never leads.
  std::vector<std::string> allowed_hosts;
  /// Called for each of os::for_services, which then has no other effect. None: they end the node.
  std::function<void(int signal)> ignore;
  std::optional<int> keeper;  ///< The node's end of a socketpair to its keeper; none: no keeper.
  os::SharedLiveness liveness{};  ///< Shared with the keeper.
  std::optional<supervise::JobSettings> job;
  std::optional<int> on_change;  ///< The line of os::start_change_hook(); none: there is no hook.
  bool leave_on_stop = false;    ///< A stop removes it from its cluster.
  std::optional<std::string> secret_file;  ///< Read again whenever it changes.
  /// Others may take part without a secret, also from other machines.
  bool insecure = false;
  LogSettings log;
  std::vector<SettingSource> sources;
  StepWatcher* watcher = nullptr;  ///< Only in the simulator. It outlives the node.
};

}  // namespace duckduckgoose::node
