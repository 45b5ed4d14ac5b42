#pragma once

#include <string>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "net/server.hpp"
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

/// The parts and the settings of a node, which stay the same while the process runs. Only the
/// address and the slot may change: a node may learn them when it joins. All that is referred to
/// here lives longer than the objects that use the context.
struct Context {
  net::Loop& loop;
  Log& log;
  store::Directory& directory;
  supervise::KeeperChannel& keeper;
  Keyring& keyring;
  net::Server& server;
  History& history;
  Settings settings;
  std::string address;  ///< At which other nodes are to reach this node.
  /// The address in --join at which this node met itself.
  std::optional<std::string> slot{};
  Instant began;
  wire::WallTime began_at;  ///< When the node started, for people.
  /// No other machine can reach this node: it listens on loopback only, and --advertise names no
  /// other place.
  bool is_secluded = false;
};

/// The command that makes this node a new one, for people to type.
[[nodiscard]] inline std::string reset_command(const Context& context) {
  return "`duckduckgoose reset --data " + context.directory.path() + "`";
}

/// The wall clock, for people.
[[nodiscard]] inline wire::WallTime wall_now() {
  return wire::WallTime{std::chrono::milliseconds{net::Loop::unix_ms()}};
}

}  // namespace duckduckgoose::node
