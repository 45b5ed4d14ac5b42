#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "wire/history.hpp"
#include "wire/names_status.hpp"
#include "wire/status.hpp"

/// The things that `status --all` learns from each node.
namespace duckduckgoose::cli {

/// Why a node has not answered.
enum class NoAnswer : std::uint8_t {
  refused,       ///< Its machine answers, but no process listens there.
  silent,        ///< Its machine does not answer, or no route leads there.
  stuck,         ///< It takes connections, and does not answer in time.
  other_secret,  ///< Its secret is not that of this machine.
  strange,       ///< The answer is not that of a node, or the question was refused.
};

/// One node, with its answers or the reason why there are none.
struct NodeAnswer {
  NodeId id{};                        ///< By which the cluster knows it. 0: nobody has said it.
  std::string address{};              ///< By which people and the cluster call it.
  std::string door{};                 ///< Where it was asked, if not there.
  std::optional<NoAnswer> silence{};  ///< None: `status` is there.
  std::string error{};                ///< "refused the connection: nobody listens there"
  std::string body{};                 ///< Its /status, as it was sent.
  std::optional<wire::Status> status{};
  wire::Figures figures{};  ///< Empty: its program is older.
  /// How far its clock is ahead of the one of this machine. Negative: behind. None: unknown.
  std::optional<Duration> clock_ahead{};
  std::optional<wire::History> history{};  ///< By the clock of this machine.
  /// Only the settings of this machine name it, and no node does.
  bool is_only_expected = false;
};

/// Where a node is asked: its address may lead there only from other machines.
[[nodiscard]] std::string door_of(const NodeAnswer& node);

/// The answers of all nodes of a cluster.
struct Answers {
  std::vector<NodeAnswer> nodes{};
  std::vector<wire::PastTenure> tenures{};  ///< The history of all nodes together.
  std::vector<wire::SharedName> names{};    ///< Of the cluster. Empty: there are none, or no goose.
  NodeId asked{};  ///< The node that has named the others. 0: no node has answered.
  /// The port of the node that systemd starts, if this machine has such a service.
  std::optional<std::uint16_t> service_port{};
};

/// The answers of the nodes that are in the same cluster as the node that has named the others.
[[nodiscard]] std::vector<const NodeAnswer*> members_in(const Answers& answers);

/// A goose, as the nodes that know one name it.
struct KnownGoose {
  NodeId id{};
  std::string name{};             ///< Its address, or its id.
  const wire::Status* status{};   ///< What it says itself. Null: it has not answered.
  const wire::Status* witness{};  ///< Its own status, or that of a node that knows it.
  std::size_t named_by = 0;       ///< How many nodes name it, with itself.
};
/// The goose with the highest token, because an older one is over. None: no node knows a goose.
[[nodiscard]] std::optional<KnownGoose> goose_in(const Answers& answers);

/// False: the nodes may be about to agree, because an election takes a moment.
[[nodiscard]] bool is_settled(const Answers& answers);

}  // namespace duckduckgoose::cli
