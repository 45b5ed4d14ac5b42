#include "node/graceful_stop.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "wire/ids.hpp"

namespace duckduckgoose::node {

namespace {

constexpr Duration leave_again_after = std::chrono::milliseconds{100};

/// Transient refusals, after which a leaving node retries: an unresponsive voter will be replaced,
/// and other nodes that are leaving at the same time will soon be gone.
constexpr std::string_view needed = "voters_silent";
constexpr std::array<std::string_view, 3> passing{needed, "change_in_flight", "too_many"};

}  // namespace

GracefulStop::GracefulStop(const Context& context, Engine& engine,
                           supervise::SupervisorDriver& work, Peers& peers,
                           LeaderForwarder& forwarder, NoticeSender& notices,
                           PeerConnector& connector)
    : context_{context},
      engine_{engine},
      work_{work},
      peers_{peers},
      forwarder_{forwarder},
      notices_{notices},
      connector_{connector} {}

/// If this node is the goose, its command must exit before another node can take over and remove
/// it.
void GracefulStop::leave_cluster(std::function<void()> done) {
  phase_ = Phase::leaving;
  const auto& workload = context_.settings.workload;
  const Duration work_takes = workload ? workload->stop_timeout : Duration{0};
  ask_to_leave(net::Loop::now() + work_takes + change_timeout, std::move(done));
}

/// The goose might refuse only because other voters are unresponsive. Those voters will soon be
/// replaced, so this node retries. The node does not stop until its last request has been answered,
/// because a request still pending on the goose would remove the node when it comes back.
void GracefulStop::ask_to_leave(Instant until, std::function<void()> done) {
  const std::string target = std::string{wire::members_path} + wire::to_text(engine_.id());
  auto on_result = [this, until, done = std::move(done)](const Result& result) {
    const auto problem = body_as_problem(result);
    const Instant again = net::Loop::now() + leave_again_after;
    const bool is_in_progress = result.status == 202;
    const bool may_pass =
        is_in_progress || (problem && std::ranges::find(passing, problem->type) != passing.end());
    const bool is_needed = problem && problem->type == needed;
    const Duration refusal_takes =
        is_needed ? MembershipChanges::removal_timeout(engine_.config().promise) : Duration{0};
    if (may_pass && again + refusal_takes < until) {
      timer_ = context_.loop.timer_at(again, [this, until, done] { ask_to_leave(until, done); });
      return;
    }
    if (result.status == 200) {
      context_.log.info("leave", "left the cluster");
    } else {
      context_.log.warn("leave",
                        "cannot leave the cluster, so this node is still a member: " +
                            (problem ? as_clause(problem->detail) : "the removal timed out"));
    }
    done();
  };
  forwarder_.run({.method = "DELETE", .target = target, .until = until}, std::move(on_result));
}

void GracefulStop::stop(ReleaseReason why, std::function<void(bool must_report)> done) {
  phase_ = Phase::stopping;
  connector_.prepare_to_stop();
  on_stopped_ = std::move(done);
  work_.begin_shutdown();
  engine_.drain(why, std::nullopt, [this](const Answer& answer) {
    // Another handover is waiting for a hold to expire. That handover will also end the tenure, and
    // on_goose_change() will then close the links.
    if (answer.outcome == Outcome::draining) return;
    const bool was_goose = answer.outcome != Outcome::not_leader;
    close_links_after(was_goose && peers_.size() > 0 ? next_goose_timeout : Duration{0});
  });
}

void GracefulStop::on_goose_change(const Leadership& leadership) {
  if (!on_stopped_ || leadership.own_tenure) return;
  if (!leadership.leader) return close_links_after(next_goose_timeout);
  const bool are_many = peers_.size() > Engine::eager_links_max;
  close_links_after(are_many ? long_settle_time : settle_time);
}

/// A node that has just handed over stays connected until the next goose is elected, because the
/// election needs its vote if another voter is down.
void GracefulStop::close_links_after(Duration wait) {
  timer_ = context_.loop.timer_at(net::Loop::now() + wait, [this] { close_links(); });
}

/// Flushes the queued messages, closes the links and completes the stop.
void GracefulStop::close_links() {
  timer_.cancel();
  if (!on_stopped_) return;
  if (work_.is_cleaning_up()) return close_links_after(supervise::KeeperFallback::first_poll_delay);
  forwarder_.fail_all();
  notices_.send_delayed();
  const Raft& core = engine_.raft();
  const bool must_report = core.leader() != nullptr || net::Loop::now() < core.held_until();
  peers_.close_all(
      "it is shutting down", link_close_timeout,
      [done = std::exchange(on_stopped_, nullptr), must_report] { done(must_report); });
}

}  // namespace duckduckgoose::node
