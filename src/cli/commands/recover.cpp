#include "cli/commands/commands.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cli/base/terminal.hpp"
#include "cli/client/client.hpp"
#include "cli/client/hello_listener.hpp"
#include "config/node_files.hpp"
#include "datadir/directory.hpp"
#include "datadir/system_files.hpp"
#include "membership/bootstrap.hpp"
#include "names/messages.hpp"
#include "net/loop.hpp"
#include "node/identity.hpp"
#include "raft/text.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {
namespace {

constexpr Duration voter_query_timeout = std::chrono::seconds{1};

/// The responses from the other nodes.
struct Poll {
  /// The other voters, each with its state or the reason why it did not respond.
  std::vector<std::string> voters;
  std::map<NodeId, std::string>
      answering;  ///< The addresses of the voters that can still vote in the cluster.
  std::optional<std::string> knows_goose;  ///< A node in this cluster that sees a goose.
  /// A node that sees the goose of another cluster with the same name. This happens if another
  /// voter has already been recovered.
  std::optional<std::string> follows_another;
};

/// Why the node at a voter's address cannot cast that voter's vote. None: it can. For example, n2
/// and n3 lose their disks and are restarted alongside n1. All three respond and are in the same
/// cluster, but only n1 can vote, because the other two are new nodes with different IDs.
std::optional<std::string> why_no_vote(const wire::Status& there, const Record& mine,
                                       NodeId voter) {
  if (there.cluster_id != mine.cluster.id) return "not in this cluster";
  if (there.id != voter) return "replaced by a new node, which cannot vote";
  if (there.role == wire::NodeRole::removed) return "removed";
  return std::nullopt;
}

using StatusAnswers = std::map<std::string, Expected<StatusResponse>>;

/// Queries the voters' addresses and those at which this node last saw other nodes, because host
/// names might no longer resolve and a voter might have moved.
StatusAnswers ask_at_all(const Record& record) {
  std::vector<std::string> addresses = record.addresses;
  for (const Member& it : record.config.members) {
    if (it.id != record.node.id) addresses.push_back(it.address);
  }
  std::ranges::sort(addresses);
  addresses.erase(std::ranges::unique(addresses).begin(), addresses.end());
  std::vector<std::optional<Expected<StatusResponse>>> answers(addresses.size());
  query_in_parallel(addresses, [&](std::size_t i) {
    answers[i] = fetch_status({addresses[i], voter_query_timeout});
  });
  StatusAnswers found;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    found.emplace(addresses[i], *std::move(answers[i]));
  }
  return found;
}

/// Why a node did not respond, without the advice that assumes it should be running.
std::string reason_in(const CommandError& error) {
  return error.network_error.empty() ? error.message : error.network_error;
}

/// Adds the responses of the nodes that this machine can dial to `poll`.
Poll ask_others(const Record& record, Poll poll = {}) {
  const StatusAnswers answers = ask_at_all(record);
  for (const Member& it : record.config.members) {
    if (it.id == record.node.id) continue;
    const auto elsewhere = std::ranges::find_if(answers, [&](const auto& answer) {
      return answer.second && answer.second->status.id == it.id;
    });
    const auto& answer = elsewhere == answers.end() ? answers.at(it.address) : elsewhere->second;
    const auto why = answer ? why_no_vote(answer->status, record, it.id)
                            : std::optional{reason_in(answer.error())};
    poll.voters.push_back(it.address + " (" + why.value_or("responding") + ")");
    if (!why) poll.answering.emplace(it.id, it.address);
  }
  for (const auto& [address, answer] : answers) {
    if (!answer || !answer->status.goose || answer->status.cluster != record.cluster.name) continue;
    const bool is_ours = answer->status.cluster_id == record.cluster.id;
    (is_ours ? poll.knows_goose : poll.follows_another) = address;
  }
  return poll;
}

/// Why this data directory cannot be used for recovery. None: it might be usable.
std::optional<std::string> why_not(const Record& record, const std::string& path) {
  if (record.is_fresh()) return "nothing to recover: the node in " + path + " is not in a cluster";
  const std::string elsewhere =
      "; run `duckduckgoose recover` on a voter that is not a witness; if there is none left, "
      "reset all nodes and create a new cluster, listing only running machines in --join";
  if (!record.node.may_lead) {
    return "the node in " + path + " is a witness, which cannot become the goose" + elsewhere;
  }
  if (!record.config.has(record.node.id)) {
    return "the node in " + path + " was not a voter in cluster " + record.cluster.name + elsewhere;
  }
  if (record.config.has_single_voter()) {
    return "nothing to recover: this node is the only voter in cluster " + record.cluster.name +
           ", so just start it";
  }
  return std::nullopt;
}

std::optional<std::string> why_not_lost(const Poll& poll, const Record& record) {
  const std::string& name = record.cluster.name;
  if (poll.knows_goose) {
    return "cluster " + name + " does not need recovery: " + *poll.knows_goose + " sees a goose";
  }
  if (poll.follows_another) {
    return *poll.follows_another + " belongs to another cluster named " + name +
           " that already has a goose, so recovering this node would create a second goose; run "
           "`duckduckgoose reset` here, then join this node to that cluster";
  }
  const std::size_t voters = record.config.members.size();
  std::vector<std::string> available{"this node"};
  for (const auto& [id, address] : poll.answering) available.push_back(address);
  if (available.size() < majority_of(voters)) return std::nullopt;
  return "cluster " + name + " does not need recovery: " + std::to_string(available.size()) +
         " of " + std::to_string(voters) + " voters are available once you start this node (" +
         joined(available) +
         "), which is enough for a quorum; if no "
         "goose is elected after you start it, stop all nodes and run `duckduckgoose recover` here "
         "again";
}

/// Waits until all old grants have expired, and returns what the nodes that dialled in meanwhile
/// have reported. The last goose might have only just died, and services might still be running
/// under its last grants (rule N8). The new cluster's goose waits for only twice the promise in
/// this record, and the record might have missed a change to a longer promise.
///
/// The record cannot prove that the cluster had no services, because the goose grants services
/// without saving its record. This node's downtime proves nothing either, because the other voters
/// could have had a goose while this node was down.
Poll wait_and_listen(const Values& values, const Record& record, const std::string& data) {
  const Duration time = names::grant_length(names::promise_max_with_names);
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(time).count();
  print_line("Waiting " + std::to_string(seconds) +
             " s so that any services on other machines have time to stop.");
  Poll poll;
  listen_for_hellos(values, record, data, time, [&](const wire::Hello& theirs) {
    if (theirs.cluster != record.cluster.name) return;
    const bool is_ours = theirs.cluster_id == record.cluster.id;
    const Member* const voter = record.config.find(theirs.incarnation.id);
    if (is_ours && voter != nullptr && voter->id != record.node.id)
      poll.answering.emplace(voter->id, voter->address);
    if (node::has_feature(theirs, node::sees_goose_feature))
      (is_ours ? poll.knows_goose : poll.follows_another) = theirs.address;
  });
  return poll;
}

std::unexpected<CommandError> no_record(const std::string& path) {
  return refuse(exit_code::configuration,
                "there is no state file in {}; use --data to specify another directory", path);
}

}  // namespace

Expected<int> run_recover(const ParsedCommand& call) {
  const auto data = config::node_data_directory(call);
  if (!data) return std::unexpected(data.error());
  if (!config::may_exist(*data)) return no_record(*data);
  datadir::SystemFiles files;
  auto directory = datadir::Directory::open(files, *data);
  if (!directory) return config::to_command_error(directory.error());
  const auto loaded = directory->load();
  if (!loaded) return config::to_command_error(loaded.error());
  if (!*loaded) return no_record(directory->path());
  const Record& record = **loaded;
  if (const auto why = why_not(record, directory->path())) {
    return refuse(exit_code::configuration, *why);
  }
  const Poll poll = ask_others(record);
  if (const auto why = why_not_lost(poll, record)) return refuse(exit_code::configuration, *why);
  const std::string& name = record.cluster.name;
  const std::size_t voters = record.config.members.size();
  print_line("Cluster " + name + " (" + wire::to_text(record.cluster.id) + ") has " +
             std::to_string(voters) + " voters: this node, " + joined(poll.voters) + ".");
  print_line(fmt::format(
      "If you continue, this node becomes the only voter of a new cluster named {}, with\n"
      "higher fencing tokens. Other nodes join the new cluster automatically if their --join\n"
      "points to this node; run `duckduckgoose reset` on any that do not join.\n"
      "If another node is still running but is unreachable from this machine, you risk a\n"
      "split brain (two geese). If the old cluster is still running elsewhere, do not recover:\n"
      "add one of its nodes to --join and start this node instead.",
      name));
  if (const auto sure = confirm_cluster_name(call.values, name, "recovery cancelled"); !sure) {
    return std::unexpected(sure.error());
  }
  const Poll incoming = wait_and_listen(call.values, record, directory->path());
  // The other voters might have come back in the meantime.
  if (const auto why = why_not_lost(ask_others(record, incoming), record)) {
    return refuse(exit_code::configuration, *why);
  }
  const Record alone = membership::recovered_record(record, net::Loop::unix_ms());
  if (const auto saved = directory->save(alone); !saved)
    return config::to_command_error(saved.error());
  if (const auto noted = directory->set_cordoned(false); !noted)
    return config::to_command_error(noted.error());
  print_line("recovered cluster " + name + " (" + wire::to_text(alone.cluster.id) + ") in " +
             directory->path() + "; start this node, then let the other nodes join it");
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
