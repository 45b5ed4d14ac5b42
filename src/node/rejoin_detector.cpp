#include "node/rejoin_detector.hpp"

#include "node/identity.hpp"
#include "os/exit_code.hpp"

namespace duckduckgoose::node {

namespace {

constexpr int promises_until_new_id = 3;

}  // namespace

bool RejoinDetector::is_from_stale_goose(const Message& message) const {
  const auto* const notice = std::get_if<Notice>(&message.body);
  const bool speaks_as_goose = std::holds_alternative<Heartbeat>(message.body) ||
                               (notice != nullptr && notice->leader == message.from);
  const Raft& raft = engine_.raft();
  return speaks_as_goose && message.term < raft.record().term && !raft.is_voter() &&
         engine_.config().has(message.from.id);
}

/// This node cannot follow a goose with a lower term. The goose would adopt a voter's term, but it
/// ignores the term of a node that it has dropped from the voters, so that node needs a new ID.
std::optional<InstanceEnd> RejoinDetector::on_stale_goose(ConfigVersion stamp) {
  const Instant now = net::Loop::now();
  const Duration promise = engine_.config().promise;
  const bool follows = engine_.leadership().leader.has_value();
  const bool was_removed = engine_.config().removed_by(engine_.id()).has_value();
  if (follows || stamp != engine_.config().stamp || was_removed) {
    stale_goose_.reset();
    return std::nullopt;
  }
  if (!stale_goose_ || now - stale_goose_->last > 2 * promise) stale_goose_ = {now, now};
  stale_goose_->last = now;
  if (now - stale_goose_->first < promises_until_new_id * promise) return std::nullopt;
  return NewId{.in_cluster = true, .why = "the cluster no longer accepts this node's ID"};
}

std::optional<InstanceEnd> RejoinDetector::check_cluster_defunct() {
  // Without --join, this node would create a cluster of its own.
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

/// `duckduckgoose recover` is run on a voter when the others appear to be lost. If those voters
/// then elected a goose, there would be two geese. Recovery is not the only possible cause of a
/// second cluster: if founders lose their disks during bootstrap, two clusters can form that both
/// list the same node as a voter.
std::optional<InstanceEnd> RejoinDetector::on_foreign_cluster(const std::string& who,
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
