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

/// The text that describes one reason for a goose to end its tenure deliberately.
struct ReleaseWords {
  ReleaseReason reason;
  std::string_view what;  ///< Follows the goose's name in a sentence.
  std::string_view code;
};
constexpr std::array<ReleaseWords, 11> release_words{{
    {ReleaseReason::handover, "handed over", "handover"},
    {ReleaseReason::stopped, "was stopped by its operator", "handover"},
    {ReleaseReason::removed, "was leaving the cluster", "removed"},
    {ReleaseReason::unhealthy, "failed its health check", "unhealthy"},
    {ReleaseReason::command_failed, "reported a failure of its command, hook or virtual IP",
     "command_failed"},
    {ReleaseReason::command_ended, "finished its command", "handover"},
    {ReleaseReason::keeper_silent, "got no response from its keeper (watchdog process)",
     "unguarded"},
    {ReleaseReason::keeper_dead, "lost its keeper (watchdog process)", "unguarded"},
    {ReleaseReason::lease_ran_low, "could not renew its lease in time", "lease_ran_low"},
    {ReleaseReason::lost_election, "lost the election", "handover"},
    {ReleaseReason::dead, "died", "proof_of_death"},
}};

static_assert(release_words.size() == json::enum_table<ReleaseReason>.size());

const ReleaseWords& words_of(std::optional<ReleaseReason> reason) {
  return *std::ranges::find(release_words, reason.value_or(ReleaseReason::handover),
                            &ReleaseWords::reason);
}

struct Phrases {
  const Cause& cause;
  std::optional<NodeId> goose;
  const NodeNamer& names;
  std::string_view why_silent;

  [[nodiscard]] std::string name(std::optional<NodeId> id) const {
    return id ? names.name_of(*id) : "the previous goose";
  }

  [[nodiscard]] bool is_again() const { return goose && cause.previous == goose; }

  /// Returns a phrase that follows the goose's name: "was elected by n2 and n3". A re-elected goose
  /// is omitted from the list, because the sentence has already named it. Empty: there is no goose,
  /// or no electors.
  [[nodiscard]] std::string was_elected() const {
    if (!goose || cause.electors.empty()) return {};
    std::vector<NodeId> electors = cause.electors;
    if (is_again()) std::erase(electors, *goose);
    if (electors.size() == 1 && electors.front() == *goose) return "elected itself";
    std::string text = is_again() ? "was re-elected" : "was elected";
    if (electors.empty()) return text;
    const std::string last = names.name_of(electors.back());
    electors.pop_back();
    return text + " by " + (electors.empty() ? last : names.names_of(electors) + " and " + last);
  }

  /// The election result as a separate clause: "; n2 was elected by n2 and n3".
  [[nodiscard]] std::string elected() const {
    const std::string result = was_elected();
    return result.empty() ? "" : "; " + name(goose) + " " + result;
  }

  /// The election result for a sentence whose subject is the goose: " and was elected by n2 and
  /// n3".
  [[nodiscard]] std::string and_elected() const {
    const std::string result = was_elected();
    return result.empty() ? "" : " and " + result;
  }

  [[nodiscard]] std::string handover() const {
    const auto reason = cause.release.value_or(ReleaseReason::handover);
    std::string why = name(cause.previous) + " " + std::string{words_of(reason).what};
    if (!goose) return why;
    if (is_again() && reason == ReleaseReason::handover)
      return name(goose) + " tried to hand over, but no other node took over";
    if (is_again()) return why + ", and no other node took over";
    const std::string heir = " to " + names.name_of(*goose);
    return reason == ReleaseReason::handover ? why + heir : why + " and handed over" + heir;
  }

  [[nodiscard]] std::string founded() const {
    if (cause.previous) {
      return "the cluster was recovered on " + name(cause.previous) +
             (goose ? "" : " and has had no goose since");
    }
    if (!goose) return "the cluster is new and has not elected a goose yet";
    if (cause.electors.size() <= 1) return names.name_of(*goose) + " created the cluster";
    return names.name_of(*goose) + " " + was_elected() + " as the cluster's first goose";
  }

  [[nodiscard]] std::string promise_ran_out() const {
    if (!cause.previous) {
      return (goose ? name(goose) : "the node") + " found no goose after starting" + and_elected();
    }
    return "the previous goose, " + name(cause.previous) + ", did not respond for " +
           format_duration(cause.quiet) +
           (why_silent.empty() ? "" : ": " + std::string{why_silent}) + elected();
  }

  [[nodiscard]] std::string lost_majority() const {
    if (cause.of == 1)
      return name(cause.previous) + " stalled for so long that its lease expired" + elected();
    return name(cause.previous) + " could reach only " + std::to_string(cause.heard) + " of " +
           std::to_string(cause.of) + " voters" + elected();
  }
};

constexpr std::array<std::string_view, std::variant_size_v<NoGooseReason>> no_goose_codes{
    "waiting_to_found", "no_majority", "promised",    "foreign_cluster", "disk_failed",
    "standing_aside",   "hook_failed", "cleaning_up", "electing",        "slow_disk"};

std::string text_of(const AwaitingBootstrap& it) {
  return "this node " + (it.message.empty() ? "is waiting to join a cluster" : it.message);
}

std::string advice_for(const NoMajority& it) {
  if (it.may_all_be_replaced) {
    return "; new nodes appear to have replaced them; if no voter still has its data, stop all "
           "nodes, run `duckduckgoose reset` on each, and start them again";
  }
  if (!it.may_be_permanent) return {};
  return "; if they never come back, first verify that they are down and not just unreachable, "
         "then stop a surviving voter, run `duckduckgoose recover` on its data directory, and "
         "start it again";
}

std::string text_of(const NoMajority& it, bool names_voters = true) {
  const auto with_reason = [](const UnreachableNode& node) {
    return node.name + " (" + node.why + ")";
  };
  return std::to_string(it.unreachable.size()) + " of " + std::to_string(it.voters) +
         (it.voters == 1 ? " voter" : " voters") +
         (it.unreachable.size() == 1 ? " is unreachable" : " are unreachable") +
         (names_voters ? ": " + joined(it.unreachable, with_reason) : "") + advice_for(it);
}

std::string text_of(const VoteEmbargo& it) {
  const std::string time_left = format_duration(it.time_left);
  if (it.restarted_ago) {
    return "this node restarted " + format_duration(*it.restarted_ago) +
           " ago and must wait another " + time_left + " before it can vote";
  }
  return "this node is waiting to hear from " + it.to + "; it can vote for a new goose in " +
         time_left + ", when the election timeout expires";
}

std::string text_of(const ForeignCluster& it) {
  return it.address + " belongs to a different cluster that is also named " + it.cluster + " (ID " +
         to_text(it.their_id) + "), while this node's cluster has ID " + to_text(it.own_id) +
         "; stop the nodes of the unwanted cluster, run `duckduckgoose reset` on each, and start "
         "them again";
}

std::string text_of(const DiskFailure& it) { return "disk error: " + it.detail; }

std::string text_of(const StandAsidePeriod& it) {
  return "this node will not become the goose for another " + format_duration(it.time_left) +
         " because " + it.why + "; no other node has taken over";
}

std::string text_of(const OnDuckFailure& it) {
  return "the on-duck hook on this node failed (" + it.failure +
         "), so the node cannot become the goose until the hook succeeds";
}

std::string text_of(const CleanupPending& it) { return "this node " + it.detail; }

std::string text_of(const SlowDisk& it) {
  return "this node's disk is too slow for an election: saving a vote took " +
         format_duration(it.save_time) +
         "; stop whatever is loading the disk, or stop the node and move " + it.directory +
         " to a faster disk (`set promise` needs a goose)";
}

std::string text_of(const ElectionPending& it) {
  return it.previous_cause.empty()
             ? "the voters are electing a goose in term " + std::to_string(it.term.value)
             : it.previous_cause;
}

}  // namespace

std::string_view code_of(const Cause& cause) {
  if (cause.code == CauseCode::handover) return words_of(cause.release).code;
  if (cause.code == CauseCode::founded && cause.previous) return "recovered";
  return json::enum_text(cause.code);
}

std::string message_of(const Cause& cause, std::optional<NodeId> goose, const NodeNamer& names,
                       std::string_view why_silent) {
  const Phrases phrases{cause, goose, names, why_silent};
  switch (cause.code) {
    case CauseCode::none_yet:
      return "no goose has been seen yet";
    case CauseCode::founded:
      return phrases.founded();
    case CauseCode::handover:
      return phrases.handover();
    case CauseCode::proof_of_death:
      return phrases.name(cause.previous) +
             " died and its keeper (watchdog process) notified the voters" + phrases.elected();
    case CauseCode::promise_ran_out:
      return phrases.promise_ran_out();
    case CauseCode::lost_majority:
      return phrases.lost_majority();
    case CauseCode::newer_term:
      return phrases.name(cause.previous) + " stepped down when another node started an election" +
             phrases.elected();
  }
  std::unreachable();
}

std::string_view code_of(const NoGooseReason& why) { return no_goose_codes.at(why.index()); }

std::string message_of(const NoGooseReason& why) {
  return std::visit([](const auto& it) { return text_of(it); }, why);
}

std::string summary_of(const NoGooseReason& why) {
  const auto* const minority = std::get_if<NoMajority>(&why);
  return minority != nullptr ? text_of(*minority, false) : message_of(why);
}

bool is_about_this_node(const NoGooseReason& why) {
  return !std::holds_alternative<NoMajority>(why) &&
         !std::holds_alternative<ElectionPending>(why) && !std::holds_alternative<DiskFailure>(why);
}

}  // namespace duckduckgoose::wire
