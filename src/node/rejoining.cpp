#include "node/rejoining.hpp"

#include "node/identity.hpp"
#include "os/exit_code.hpp"

namespace duckduckgoose::node {

namespace {

/// A node that hears a goose of a lower term for so many promises takes a new id.
constexpr int promises_until_new_id = 3;

}  // namespace

bool Rejoining::is_from_goose_behind(const Message& message) const {
  const auto* const notice = std::get_if<Notice>(&message.body);
  const bool speaks_as_goose = std::holds_alternative<Heartbeat>(message.body) ||
                               (notice != nullptr && notice->leader == message.from);
  const Raft& raft = engine_.raft();
  return speaks_as_goose && message.term < raft.record().term && !raft.is_voter() &&
         engine_.config().has(message.from.id);
}

/// This node has a higher term than the goose, so it cannot follow. If this node is a voter, the
/// goose takes its term over. But if the goose has dropped it from the voters, its term changes
/// nothing, so it needs a new id.
std::optional<InstanceEnd> Rejoining::on_goose_behind(ConfigVersion stamp) {
  const Instant now = net::Loop::now();
  const Duration promise = engine_.config().promise;
  const bool follows = engine_.leadership().leader.has_value();
  const bool was_removed = engine_.config().removed_by(engine_.id()).has_value();
  if (follows || stamp != engine_.config().stamp || was_removed) {
    goose_behind_.reset();
    return std::nullopt;
  }
  if (!goose_behind_ || now - goose_behind_->last > 2 * promise) goose_behind_ = {now, now};
  goose_behind_->last = now;
  if (now - goose_behind_->first < promises_until_new_id * promise) return std::nullopt;
  return NewId{.in_cluster = true, .why = "the cluster no longer accepts this node's ID"};
}

/// The cluster of this node may never have a goose again.
std::optional<InstanceEnd> Rejoining::if_cluster_ended() {
  // Without --join this node would found a cluster of its own.
  if (context_.settings.join.empty()) return std::nullopt;
  const Record& mine = engine_.record();
  const bool has_goose = engine_.leadership().leader.has_value();
  if (!address_book_.has_cluster_ended(mine, has_goose, net::Loop::now())) return std::nullopt;
  const bool was_led = mine.config.stamp.term > Term{};
  return NewId{.in_cluster = false,
               .why = was_led
                          ? "all the voters in this node's cluster are gone"
                          : "this node's cluster lost its quorum before it ever elected a goose"};
}

/// If `duckduckgoose recover` has taken a voter to another cluster, the others seemed to be lost.
/// If they elected a goose now, there would be two. But while a cluster is founded, founders may
/// lose their disks, and then two clusters are founded that both count the same node as a voter.
std::optional<InstanceEnd> Rejoining::met_foreign(const std::string& who,
                                                  const wire::Hello& theirs) const {
  const Configuration& config = address_book_.config();
  const bool was_led = engine_.record().config.stamp.term > Term{};
  const bool is_out = config.removed_by(engine_.id()) == RemovedBy::operator_;
  const bool was_founded = has_feature(theirs, not_recovered_feature);
  if (was_founded || !was_led || is_out || !config.has(theirs.incarnation.id)) return std::nullopt;
  if (engine_.leadership().leader) {
    context_.log.repeat(
        LogLevel::error, "recovered", "recovered",
        "possible split brain: `duckduckgoose recover` created a separate cluster on " + who +
            ", but this cluster is still running; stop " + who +
            ", run `duckduckgoose reset` there, and start it again",
        net::Loop::now());
    return std::nullopt;
  }
  const std::string why =
      "this node's cluster was recreated with `duckduckgoose recover` on " + who;
  if (!context_.settings.join.empty()) return NewId{.in_cluster = false, .why = why};
  return ProcessExit{exit_code::configuration,
                     why + " while this node was unreachable; to rejoin as a new node, run " +
                         reset_command(context_) + " and start the node with --join " + who};
}

}  // namespace duckduckgoose::node
