#include "wire/cause.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "wire/described_core.hpp"
#include "wire/duration.hpp"
#include "wire/ids.hpp"
#include "wire/json_writer.hpp"

namespace duckduckgoose::wire {

namespace {

/// A reason for which a goose ended its tenure on purpose.
struct ReleaseWords {
  ReleaseReason reason;
  std::string_view what;  ///< It follows the name of that goose.
  std::string_view code;
};
constexpr std::array<ReleaseWords, 11> release_words{{
    {ReleaseReason::handover, "handed over", "handover"},
    {ReleaseReason::stopped, "was stopped by its operator", "handover"},
    {ReleaseReason::removed, "had to leave the cluster", "removed"},
    {ReleaseReason::unhealthy, "failed its health command", "unhealthy"},
    {ReleaseReason::command_failed, "failed at its command, hook or address", "command_failed"},
    {ReleaseReason::command_ended, "finished its command", "handover"},
    {ReleaseReason::keeper_silent, "got no answer from its keeper", "unguarded"},
    {ReleaseReason::keeper_dead, "lost its keeper", "unguarded"},
    {ReleaseReason::lease_ran_low, "could not renew its lease in time", "lease_ran_low"},
    {ReleaseReason::lost_election, "lost its election", "handover"},
    {ReleaseReason::dead, "died", "proof_of_death"},
}};

static_assert(release_words.size() == json::words_of<ReleaseReason>);

const ReleaseWords& words_of(std::optional<ReleaseReason> reason) {
  return *std::ranges::find(release_words, reason.value_or(ReleaseReason::handover),
                            &ReleaseWords::reason);
}

struct Phrases {
  const Cause& cause;
  std::optional<NodeId> goose;
  const Names& names;
  std::string_view why_silent;

  [[nodiscard]] std::string name(std::optional<NodeId> id) const {
    return id ? names.name_of(*id) : "a goose";
  }

  [[nodiscard]] bool is_again() const { return goose && cause.previous == goose; }

  /// "; elected by n2, n3". A goose that is elected again is not in this list: the sentence has
  /// named it already.
  [[nodiscard]] std::string elected() const {
    if (!goose || cause.electors.empty()) return {};
    std::vector<NodeId> electors = cause.electors;
    if (is_again()) std::erase(electors, *goose);
    const std::string by = names.names_of(electors);
    return std::string{is_again() ? "; elected again" : "; elected"} + (by.empty() ? "" : " by ") +
           by;
  }

  [[nodiscard]] std::string handover() const {
    const auto reason = cause.release.value_or(ReleaseReason::handover);
    std::string why = name(cause.previous) + " " + std::string{words_of(reason).what};
    if (!goose) return why;
    if (is_again()) return why + ", and no other node took over";
    const std::string heir = " to " + names.name_of(*goose);
    return reason == ReleaseReason::handover ? why + heir : why + " and handed over" + heir;
  }

  [[nodiscard]] std::string founded() const {
    if (cause.previous) {
      return "the cluster was recovered on " + name(cause.previous) +
             (goose ? "" : " and has had no goose since");
    }
    if (!goose) return "the cluster was founded and has had no goose yet";
    if (cause.electors.size() <= 1) return names.name_of(*goose) + " founded the cluster";
    return names.name_of(*goose) + " is the first goose of the cluster" + elected();
  }

  [[nodiscard]] std::string promise_ran_out() const {
    if (!cause.previous) return "it had heard of no goose since its start" + elected();
    return "no contact with the goose " + name(cause.previous) + " for " +
           format_duration(cause.quiet) +
           (why_silent.empty() ? "" : ": " + std::string{why_silent}) + elected();
  }

  [[nodiscard]] std::string lost_majority() const {
    if (cause.of == 1) return name(cause.previous) + " stood still for too long" + elected();
    return name(cause.previous) + " heard from only " + std::to_string(cause.heard) + " of " +
           std::to_string(cause.of) + " voters" + elected();
  }
};

constexpr std::array<std::string_view, std::variant_size_v<NoGoose>> no_goose_codes{
    "waiting_to_found", "no_majority", "promised",    "foreign_cluster", "disk_failed",
    "standing_aside",   "hook_failed", "cleaning_up", "electing"};

std::string text_of(const WaitingToFound& it) {
  return "this node " + (it.message.empty() ? "waits for a cluster to join" : it.message);
}

std::string text_of(const NoMajority& it, bool names_voters = true) {
  const auto with_reason = [](const Unreachable& node) {
    return node.name + " (" + node.why + ")";
  };
  return std::to_string(it.unreachable.size()) + " of " + std::to_string(it.voters) +
         (it.voters == 1 ? " voter" : " voters") + " unreachable" +
         (names_voters ? ": " + joined(it.unreachable, with_reason) : "") +
         (it.may_be_for_ever ? "; if they never come back, stop a voter that is left, run "
                               "`duckduckgoose recover` on its data, and start it again"
                             : "");
}

std::string text_of(const Promised& it) {
  const std::string left = format_duration(it.left);
  if (it.restarted_ago) {
    return "this node restarted " + format_duration(*it.restarted_ago) + " ago and may vote in " +
           left;
  }
  return "this node promised its vote to " + it.to + " for " + left + " more";
}

std::string text_of(const ForeignCluster& it) {
  return it.address + " is in another cluster that is also named " + it.cluster + ": " +
         to_text(it.theirs) + ", this node is in " + to_text(it.mine) +
         "; stop the nodes of the wrong one, reset them, and start them again";
}

std::string text_of(const DiskFailed& it) { return "the record could not be saved: " + it.what; }

std::string text_of(const StandingAside& it) {
  return "this node will not be the goose for " + format_duration(it.left) + ", because " + it.why +
         "; no other node has taken over";
}

std::string text_of(const HookFailed& it) {
  return "the on-duck hook of this node failed (" + it.how +
         "), so the node does not become the goose until it succeeds";
}

std::string text_of(const CleaningUp& it) { return "this node " + it.what; }

std::string text_of(const Electing& it) {
  return it.since_then.empty() ? "the voters elect a goose in term " + std::to_string(it.term.value)
                               : it.since_then;
}

}  // namespace

std::string_view code_of(const Cause& cause) {
  if (cause.code == CauseCode::handover) return words_of(cause.release).code;
  if (cause.code == CauseCode::founded && cause.previous) return "recovered";
  return json::word(cause.code);
}

std::string message_of(const Cause& cause, std::optional<NodeId> goose, const Names& names,
                       std::string_view why_silent) {
  const Phrases phrases{cause, goose, names, why_silent};
  switch (cause.code) {
    case CauseCode::none_yet:
      return "no goose was seen yet";
    case CauseCode::founded:
      return phrases.founded();
    case CauseCode::handover:
      return phrases.handover();
    case CauseCode::proof_of_death:
      return phrases.name(cause.previous) + " died, and its keeper told the voters" +
             phrases.elected();
    case CauseCode::promise_ran_out:
      return phrases.promise_ran_out();
    case CauseCode::lost_majority:
      return phrases.lost_majority();
    case CauseCode::newer_term:
      return phrases.name(cause.previous) +
             " stepped down, because another node had started an election" + phrases.elected();
  }
  std::unreachable();
}

std::string_view code_of(const NoGoose& why) { return no_goose_codes.at(why.index()); }

std::string message_of(const NoGoose& why) {
  return std::visit([](const auto& it) { return text_of(it); }, why);
}

std::string summary_of(const NoGoose& why) {
  const auto* const minority = std::get_if<NoMajority>(&why);
  return minority != nullptr ? text_of(*minority, false) : message_of(why);
}

bool is_about_this_node(const NoGoose& why) {
  return !std::holds_alternative<NoMajority>(why) && !std::holds_alternative<Electing>(why) &&
         !std::holds_alternative<DiskFailed>(why);
}

}  // namespace duckduckgoose::wire
