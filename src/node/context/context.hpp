#pragma once

#include <string>
#include <vector>

#include "datadir/directory.hpp"
#include "datadir/version.hpp"
#include "log/log.hpp"
#include "net/loop.hpp"
#include "net/server.hpp"
#include "net/wall_clock.hpp"
#include "node/context/settings.hpp"
#include "node/history/history.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::supervise {
class KeeperChannel;
}  // namespace duckduckgoose::supervise

namespace duckduckgoose::node {

class Keyring;

using datadir::program_version;

/// The settings and components shared across a node. They are fixed for the life of the process,
/// except for the addresses, which a node can learn from its links. All referenced objects
/// outlive the context's users.
struct Context {
  net::Loop& loop;
  Log& log;
  datadir::Directory& directory;
  supervise::KeeperChannel& keeper;
  Keyring& keyring;
  net::Server& server;
  History& history;
  Settings settings;
  std::string address;  ///< The host:port that this node advertises to other nodes.
  /// This node's own --join entry, which it has verified by dialling it and reaching itself. None:
  /// unknown.
  std::optional<std::string> slot{};
  std::string link_host{};    ///< The local IP address of the newest link. Empty: there was none.
  Instant began;              ///< When the node started, on the loop's clock.
  wire::WallTime started_at;  ///< When the node started, for display.
  /// True if no other machine can reach this node: it listens only on loopback, and --advertise is
  /// not set.
  bool is_loopback_only = false;
};

/// The shell command that resets the data directory, for use in messages to operators.
[[nodiscard]] inline std::string reset_command(const Context& context) {
  return "`duckduckgoose reset --data " + context.directory.path() + "`";
}

/// True for a loopback address, such as "localhost:4001".
[[nodiscard]] bool is_loopback_address(const std::string& address);

/// The hosts by which clients reach this node: the machine's own names and addresses, the hosts in
/// the node's address and --advertise, and DUCK_ALLOWED_HOSTS.
[[nodiscard]] std::vector<std::string> own_hosts(const Context& context);

/// The hosts allowed in a request's Host header (net/browser_rules.hpp): `hosts` plus those in
/// --join.
///
/// The --join hosts are needed because a node finds its own entry by dialling every entry. On
/// Debian, /etc/hosts resolves the machine's own name to 127.0.1.1, and a node refuses loopback
/// requests for an unknown host. Without these hosts, it would therefore refuse its own request.
[[nodiscard]] std::vector<std::string> allowed_host_headers(std::vector<std::string> hosts,
                                                            const Settings& settings);

/// True if `node` refers to this node, either by its `id` or by an address at which other machines
/// can reach it. `hosts` is the result of own_hosts().
[[nodiscard]] bool is_this_node(std::string_view node, const Context& context, NodeId id,
                                const std::vector<std::string>& hosts);

}  // namespace duckduckgoose::node
