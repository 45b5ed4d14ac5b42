#pragma once

#include <optional>
#include <string>
#include <vector>

#include "membership/address_book.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/joiner.hpp"
#include "node/peers/peers.hpp"
#include "node/status/metrics.hpp"
#include "node/status/observed.hpp"
#include "node/status/sequence.hpp"
#include "supervise/driver/supervisor_driver.hpp"
#include "wire/cause.hpp"
#include "wire/status.hpp"

/// What a node shows of itself and of its cluster.
namespace duckduckgoose::node {

class NameExchange;

/// Another cluster with the same name as this one, which this node has met lately.
struct ForeignPeer {
  wire::ForeignCluster what;
  Instant met;

  static constexpr Duration kept = std::chrono::minutes{1};
};

/// All parts of the node from which /status is made.
struct StatusInputs {
  const Context& context;
  const Engine& engine;
  const Peers& peers;
  const membership::AddressBook& names;  ///< Also, where the others are.
  const Observed& observed;
  const supervise::SupervisorDriver& work;
  const Metrics& metrics;
  StatusSequence& sequence;         ///< Of the states that this node has shown.
  const Joiner* joining = nullptr;  ///< Only while the node is fresh.
  NameExchange& name_exchange;      ///< Which machine has which of the cluster's names.
  const std::optional<ForeignPeer>& foreigner;
  bool draining = false;
};

/// Whole milliseconds, as JSON has them. 0 for a time that is over.
[[nodiscard]] std::uint64_t ms_of(Duration duration);

[[nodiscard]] wire::Status status_of(const StatusInputs& facts, Instant now);
/// Only the keys that are the same in the status of each name.
[[nodiscard]] wire::Status about_this_node(const StatusInputs& facts);

/// The first `limit` nodes with an id above `after`, ascending, of all nodes that this one knows
/// of. If this node is in a cluster, it is one of them.
[[nodiscard]] wire::MembersPage members_of(const StatusInputs& facts, NodeId after,
                                           std::size_t limit, Instant now);

/// The address of this node for people. A node that listens on all addresses learns with its first
/// link at which of them others reach it. Until then only this machine asks it.
[[nodiscard]] std::string shown_address(const StatusInputs& facts);

[[nodiscard]] wire::ShownRole role_of(const StatusInputs& facts, Instant now);

/// Why there is no goose, or why the present one became the goose.
struct Why {
  std::string message;
  std::string code;
  wire::CauseParts parts{};
};
[[nodiscard]] Why why_of(const StatusInputs& facts, Instant now);

/// Why `goose` is the goose, or without it, why the last one is gone. One sentence.
[[nodiscard]] std::string cause_text(const Observed& observed, std::optional<NodeId> goose,
                                     const Names& names);

/// The goose is of an older release that gives no names, and what to type now.
[[nodiscard]] std::string why_no_names(const StatusInputs& facts);

/// Why GET /readyz must not say yet that this node is ready, as a sentence. None: it is ready, and
/// stays so.
[[nodiscard]] std::optional<std::string> why_not_ready(const StatusInputs& facts, Instant now);

/// This node knows no goose, but this voter has contact with one. None: no voter has said so.
[[nodiscard]] std::optional<NodeId> voter_with_goose(const StatusInputs& facts, Instant now);

/// The work that other nodes do while they lead, and that this one would not do. None: it can do
/// all work, or has no profile here.
[[nodiscard]] std::optional<std::vector<std::string>> undone_by(
    const membership::Profiles& profiles, NodeId node);

/// The voters that do not answer, in a sentence. Empty: all are there.
[[nodiscard]] std::string silent_voters_text(const StatusInputs& facts, Instant now);

/// The time from which on this node must not say any more that it is the goose. None if it is not
/// the goose.
[[nodiscard]] std::optional<Instant> claim_ends(const Engine& engine, Instant now);

}  // namespace duckduckgoose::node
