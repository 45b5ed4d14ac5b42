#include <algorithm>
#include <chrono>
#include <utility>

#include <array>
#include "membership/quorum.hpp"

namespace duckduckgoose::membership {

namespace {

std::string silence_text(Duration silence) {
  using std::chrono::floor;
  const Duration rounded = silence < std::chrono::seconds{1}
                               ? Duration{floor<std::chrono::milliseconds>(silence)}
                               : Duration{floor<std::chrono::seconds>(silence)};
  return "unreachable for " + duckduckgoose::to_text(rounded);
}

std::string share_text(const Quorum& quorum) {
  return std::to_string(quorum.responsive_count()) + " of " + std::to_string(quorum.size());
}

/// The node that an edit affects. For an Undo, this is the new voter whose promotion is reverted.
NodeId subject_of(const Edit& edit, const Quorum& quorum, const LeaderView& leader_view) {
  if (const auto* add = std::get_if<AddVoter>(&edit)) return add->member.id;
  if (const auto* drop = std::get_if<DropVoter>(&edit)) return drop->id;
  if (const auto* bar = std::get_if<BarNode>(&edit)) return bar->id;
  if (const auto* moved = std::get_if<SetAddress>(&edit)) return moved->id;
  if (!leader_view.in_flight || !leader_view.in_flight->former_voters) return {};
  const Member* const newcomer = quorum.silent_newcomer(*leader_view.in_flight->former_voters);
  return newcomer != nullptr ? newcomer->id : NodeId{};
}

std::string change_text(const Edit& edit, const std::string& subject) {
  if (std::holds_alternative<AddVoter>(edit)) return "promoting " + subject + " to voter";
  if (std::holds_alternative<BarNode>(edit)) return "removing " + subject;
  if (const auto* drop = std::get_if<DropVoter>(&edit)) {
    return drop->removed ? "removing " + subject : "demoting " + subject + " to observer";
  }
  if (const auto* moved = std::get_if<SetAddress>(&edit))
    return "changing the address of " + subject + " to " + moved->address;
  return "reverting the last change to the voters";
}

/// Explains why an even number of voters must become odd.
std::string even_text(std::size_t voters) {
  return "the number of voters should be odd (" + std::to_string(voters) +
         " voters cannot survive " +
         (voters == 2 ? "a failure" : "more failures than " + std::to_string(voters - 1) + " can") +
         ")";
}

/// Explains why `id` is replacing another voter.
std::string move_text(const Quorum& quorum, NodeId id, const NodeNamer& names) {
  const auto newcomers = quorum.newcomers();
  const auto it = std::ranges::find(newcomers, id, [](const Member* at) { return at->id; });
  const auto voter = it == newcomers.end() ? std::nullopt : quorum.replaced_by(**it);
  if (!voter) return "it is better suited than one of the current voters";
  const bool is_for_spread =
      quorum.with(**it).without(*voter).score().votes_per_host != quorum.score().votes_per_host;
  return "it replaces " + names.name_of(*voter) +
         (is_for_spread ? " to spread the voters more evenly across failure domains"
                        : ", which cannot run the workload");
}

std::string reason_text(const Reconciliation& change, const Quorum& quorum, NodeId id,
                        const NodeNamer& names) {
  const std::string subject = names.name_of(id);
  const std::string silence = silence_text(quorum.silence(id));
  switch (change.why) {
    case ChangeReason::newcomer_is_silent:
      return "the new voter " + subject + " has been " + silence;
    case ChangeReason::majority_is_silent:
      return "only " + share_text(quorum) + " voters are responding";
    case ChangeReason::removal_was_asked:
      return "an operator requested it";
    case ChangeReason::removal_needs_a_voter:
      return "an operator is removing another voter, and only " + share_text(quorum) +
             " voters are responding";
    case ChangeReason::removal_needs_a_successor:
      return "an operator is removing the goose, and no other voter can take over";
    case ChangeReason::work_needs_a_successor:
      return "it can run the workload, but the current goose cannot";
    case ChangeReason::pair_is_there:
      return "two more nodes are available, so the cluster is growing to " +
             std::to_string(quorum.size() + 2) + " voters";
    case ChangeReason::even_count:
      return even_text(quorum.size());
    case ChangeReason::voter_is_silent:
      return silence + ", and " + even_text(quorum.size());
    case ChangeReason::limit_is_lower:
      return "there are " + std::to_string(quorum.size()) + " voters, but the limit is " +
             std::to_string(quorum.limit());
    case ChangeReason::lost_disk:
      return "a node with a different ID is responding at its address, so " + subject +
             " has probably lost its data directory";
    case ChangeReason::dead_is_replaced:
      return silence + ", and another node can take its place";
    case ChangeReason::dead_are_many:
      return silence + "; another voter is also down, and no replacement nodes are available";
    case ChangeReason::dead_leaves_even:
      return silence +
             ", and no node can take its place; removing it restores an odd number of voters";
    case ChangeReason::host_is_fatal:
      return silence +
             ", and keeping it as a voter would reduce the number of host failures that the "
             "cluster can survive";
    case ChangeReason::vote_moves:
      return move_text(quorum, id, names);
    case ChangeReason::address_is_new:
      return "the node is now responding at the new address";
  }
  std::unreachable();
}

}  // namespace

std::string_view to_text(ChangeReason why) {
  // The enumerators' names, in declaration order.
  static constexpr std::array words{"newcomer_is_silent",
                                    "majority_is_silent",
                                    "removal_was_asked",
                                    "removal_needs_a_voter",
                                    "removal_needs_a_successor",
                                    "work_needs_a_successor",
                                    "pair_is_there",
                                    "number_is_even",
                                    "voter_is_silent",
                                    "limit_is_lower",
                                    "lost_disk",
                                    "dead_is_replaced",
                                    "dead_are_many",
                                    "dead_leaves_even",
                                    "host_is_fatal",
                                    "vote_moves",
                                    "address_is_new"};
  static_assert(words.size() == std::to_underlying(ChangeReason::address_is_new) + 1);
  return words.at(static_cast<std::size_t>(why));
}

std::string to_text(const Reconciliation& change, const Configuration& config,
                    const LeaderView& leader_view, const NodeNamer& names) {
  const Quorum quorum{config, leader_view};
  const NodeId id = subject_of(change.edit, quorum, leader_view);
  // A node that has moved is already named after its new address.
  const Member* const moved =
      std::holds_alternative<SetAddress>(change.edit) ? config.find(id) : nullptr;
  return change_text(change.edit, moved != nullptr ? moved->address : names.name_of(id)) + ": " +
         reason_text(change, quorum, id, names);
}

}  // namespace duckduckgoose::membership
