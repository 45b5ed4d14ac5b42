#include "cli/commands/commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/client/client.hpp"
#include "cli/config/node_files.hpp"
#include "membership/bootstrap.hpp"
#include "names/messages.hpp"
#include "net/loop.hpp"
#include "raft/text.hpp"
#include "store/directory.hpp"
#include "store/system_files.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {
namespace {

constexpr Duration voter_query_timeout = std::chrono::seconds{1};

/// The answers of the other nodes.
struct Poll {
  /// The other voters, each with its answer or why there was none.
  std::vector<std::string> voters;
  std::size_t answering = 0;               ///< How many voters can still vote in the cluster.
  std::optional<std::string> knows_goose;  ///< A node of the cluster that knows its goose.
  /// A node that knows the goose of another cluster with the same name. This happens if another
  /// voter was recovered before.
  std::optional<std::string> follows_another;
};

/// Why the node at a voter's address cannot vote for that voter. None: it can. Example: n2 and n3
/// have lost their disks and were started again beside n1. All three answer and are in one cluster,
/// but only n1 can vote, because the other two are new nodes with other ids.
std::optional<std::string> why_no_vote(const wire::Status& there, const Record& mine,
                                       NodeId voter) {
  if (there.cluster_id != mine.cluster.id) return "is not in this cluster";
  if (there.id != voter) return "is a new node without a vote";
  if (there.role == wire::ShownRole::removed) return "was removed";
  return std::nullopt;
}

using StatusAnswers = std::map<std::string, Expected<StatusAnswer>>;

/// Asks at the addresses of the voters, and where this node has last met others: the names of the
/// machines may lead nowhere now, and a voter may have moved.
StatusAnswers ask_at_all(const Record& record) {
  std::vector<std::string> addresses = record.addresses;
  for (const Member& it : record.config.members) {
    if (it.id != record.node.id) addresses.push_back(it.address);
  }
  std::ranges::sort(addresses);
  addresses.erase(std::ranges::unique(addresses).begin(), addresses.end());
  std::vector<std::optional<Expected<StatusAnswer>>> answers(addresses.size());
  ask_in_parallel(addresses, [&](std::size_t i) {
    answers[i] = ask_status({addresses[i], voter_query_timeout});
  });
  StatusAnswers found;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    found.emplace(addresses[i], *std::move(answers[i]));
  }
  return found;
}

/// Why a node has not answered, without the advice for a node that is expected to run.
std::string reason_in(const CliError& error) {
  return error.no_answer.empty() ? error.message : error.no_answer;
}

Poll ask_others(const Record& record) {
  Poll poll;
  const StatusAnswers answers = ask_at_all(record);
  for (const Member& it : record.config.members) {
    if (it.id == record.node.id) continue;
    const auto elsewhere = std::ranges::find_if(answers, [&](const auto& answer) {
      return answer.second && answer.second->status.id == it.id;
    });
    const auto& answer = elsewhere == answers.end() ? answers.at(it.address) : elsewhere->second;
    const auto why = answer ? why_no_vote(answer->status, record, it.id)
                            : std::optional{reason_in(answer.error())};
    poll.voters.push_back(it.address + " (" + why.value_or("answers") + ")");
    if (!why) ++poll.answering;
  }
  for (const auto& [address, answer] : answers) {
    if (!answer || !answer->status.goose || answer->status.cluster != record.cluster.name) continue;
    const bool is_ours = answer->status.cluster_id == record.cluster.id;
    (is_ours ? poll.knows_goose : poll.follows_another) = address;
  }
  return poll;
}

/// Why there is nothing to recover in this data directory. None: there may be.
std::optional<std::string> why_not(const Record& record, const std::string& path) {
  if (record.is_fresh()) return path + " is in no cluster: there is nothing to recover";
  const std::string elsewhere =
      ". Run recover on the data of a voter that may lead. If none is left, reset all nodes, and "
      "found a new cluster; name only machines that still run in --join";
  if (!record.node.may_lead) return path + " is a witness, which never leads" + elsewhere;
  if (!record.config.has(record.node.id)) {
    return "the node in " + path + " had no vote in cluster " + record.cluster.name + elsewhere;
  }
  if (record.config.is_single()) {
    return "cluster " + record.cluster.name + " has one voter, which is this node: start it";
  }
  return std::nullopt;
}

std::optional<std::string> why_not_lost(const Poll& poll, const Record& record) {
  const std::string& name = record.cluster.name;
  if (poll.knows_goose) {
    return "cluster " + name + " is not lost: " + *poll.knows_goose + " knows its goose";
  }
  if (poll.follows_another) {
    return *poll.follows_another + " is in another cluster " + name +
           ", which has a goose; recovered, this node would be a second one. Run "
           "`duckduckgoose reset` here, and let this node join that cluster";
  }
  const std::size_t voters = record.config.members.size();
  if (poll.answering + 1 < majority_of(voters)) return std::nullopt;
  return "cluster " + name + " is not lost: with this node " + std::to_string(poll.answering + 1) +
         " of " + std::to_string(voters) +
         " voters are there; start it. If no goose comes, stop the other nodes, and recover this "
         "one then";
}

/// The last goose of the cluster may have died just before `asked`, and commands of names may still
/// run under its last grants (rule N8). The goose of the new cluster waits for two promises of this
/// record, which may have missed a change to a longer promise. So all grants end here.
///
/// This record cannot say that the cluster had no names: the goose gives them without a save. The
/// other voters could have had a goose without this one, so its own silence says nothing either.
void wait_for_grants(Instant asked) {
  const Instant end = asked + names::grant_of(names::promise_max_with_names);
  const Duration left = end - net::Loop::now();
  if (left <= Duration{0}) return;
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(left).count();
  print_line("Waits " + std::to_string(seconds) +
             " s. If the cluster had services, they have ended on other machines by then.");
  // The clock of sleep_for() may be faster than this one.
  for (Duration rest = left; rest > Duration{0}; rest = end - net::Loop::now()) {
    std::this_thread::sleep_for(rest);
  }
}

std::unexpected<CliError> no_record(const std::string& path) {
  return refuse(exit_code::configuration,
                "there is no record in {}: name another directory with --data", path);
}

}  // namespace

Expected<int> run_recover(const ParsedCommand& call) {
  const auto data = data_of_node(call);
  if (!data) return std::unexpected(data.error());
  if (!may_exist(*data)) return no_record(*data);
  store::SystemFiles files;
  auto directory = store::Directory::open(files, *data);
  if (!directory) return refused(directory.error());
  const auto loaded = directory->load();
  if (!loaded) return refused(loaded.error());
  if (!*loaded) return no_record(directory->path());
  const Record& record = **loaded;
  if (const auto why = why_not(record, directory->path())) {
    return refuse(exit_code::configuration, *why);
  }
  const Instant asked = net::Loop::now();
  const Poll poll = ask_others(record);
  if (const auto why = why_not_lost(poll, record)) return refuse(exit_code::configuration, *why);
  const std::string& name = record.cluster.name;
  const std::size_t voters = record.config.members.size();
  print_line("Cluster " + name + " (" + wire::to_text(record.cluster.id) + ") has " +
             std::to_string(voters) + " voters: this one, " + joined(poll.voters) + ".");
  print_line(fmt::format(
      "If you go on, this node becomes a new cluster {} of its own, with higher tokens.\n"
      "The other nodes join it if their --join leads here. A node that does not join needs\n"
      "`duckduckgoose reset`. If a node that this machine cannot reach still runs, there may\n"
      "be two geese. If the cluster goes on elsewhere, do not recover: put one of its nodes\n"
      "into --join, and start this one.",
      name));
  if (const auto sure = confirm(call.values, name, "not recovered"); !sure) {
    return std::unexpected(sure.error());
  }
  wait_for_grants(asked);
  // Meanwhile the other voters may have come back.
  if (const auto why = why_not_lost(ask_others(record), record)) {
    return refuse(exit_code::configuration, *why);
  }
  const Record alone = membership::recovered(record, net::Loop::unix_ms());
  if (const auto saved = directory->save(alone); !saved) return refused(saved.error());
  if (const auto noted = directory->set_cordoned(false); !noted) return refused(noted.error());
  print_line("recovered cluster " + name + " (" + wire::to_text(alone.cluster.id) + ") in " +
             directory->path() + ": start this node, and let the others join it");
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
