#pragma once

#include <string>
#include <vector>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "net/server.hpp"
#include "net/wall_clock.hpp"
#include "node/context/settings.hpp"
#include "node/history/history.hpp"
#include "store/directory.hpp"
#include "store/version.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::supervise {
class KeeperChannel;
}  // namespace duckduckgoose::supervise

/// The things that all parts of a node share.
namespace duckduckgoose::node {

class Keyring;

using store::program_version;

/// The settings and the shared parts of a node. They stay the same while the process runs, except
/// for `address` and `slot`, which a node may learn when it joins. All referenced objects outlive
/// the users of the context.
struct Context {
  net::Loop& loop;
  Log& log;
  store::Directory& directory;
  supervise::KeeperChannel& keeper;
  Keyring& keyring;
  net::Server& server;
  History& history;
  Settings settings;
  std::string address;  ///< The host:port at which other nodes are to reach this node.
  /// The address in --join that is this node's own: the node has dialled it and met itself there.
  /// None: no such address is known.
  std::optional<std::string> slot{};
  Instant began;            ///< When the node started, by the clock of the loop.
  wire::WallTime began_at;  ///< When the node started, for people.
  /// True if no other machine can reach this node: it listens on loopback only, and --advertise
  /// names no other place.
  bool is_secluded = false;
};

/// The shell command that resets the data directory, for use in messages to operators.
[[nodiscard]] inline std::string reset_command(const Context& context) {
  return "`duckduckgoose reset --data " + context.directory.path() + "`";
}

/// True for a loopback address, such as "localhost:4001".
[[nodiscard]] bool is_loopback_address(const std::string& address);

/// The hosts at which callers reach this node: those of the machine, those of the node's address
/// and of --advertise, and those of DUCK_ALLOWED_HOSTS.
[[nodiscard]] std::vector<std::string> hosts_of(const Context& context);

/// The hosts that the Host header of a request may name (net/browser_rules.hpp): `hosts`, and the
/// hosts of --join.
///
/// The hosts of --join are needed because a node finds its own entry in --join by dialling all
/// entries. On Debian, /etc/hosts resolves the machine's own name to 127.0.1.1, and on loopback a
/// node refuses requests with an unknown host. So the node would refuse its own request.
[[nodiscard]] std::vector<std::string> hosts_for_browsers(std::vector<std::string> hosts,
                                                          const Settings& settings);

/// True if a request that is addressed to `node` is meant for this node: `node` is this node's
/// `id`, or an address at which other machines reach it. `hosts` is the result of hosts_of().
[[nodiscard]] bool is_meant(std::string_view node, const Context& context, NodeId id,
                            const std::vector<std::string>& hosts);

}  // namespace duckduckgoose::node
