#include "node/peers/joiner.hpp"

#include <algorithm>
#include <utility>

#include "node/peers/greeting.hpp"
#include "trust/tls.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::node {

namespace {

using membership::TargetFailure;
using membership::TargetResponse;

/// The peer might send its slots exactly as configured, including upper case. They are normalised
/// because two nodes bootstrap a cluster together only if their slots match.
std::optional<membership::BootstrapConfig> bootstrap_config_of(const wire::Hello& theirs) {
  if (!theirs.founding) return std::nullopt;
  std::vector<std::string> slots = theirs.founding->slots;
  for (std::string& it : slots) it = wire::to_lower(it);
  std::ranges::sort(slots);
  return membership::BootstrapConfig{.cluster = theirs.cluster,
                                     .slots = std::move(slots),
                                     .promise = theirs.founding->promise,
                                     .limits = theirs.founding->limits};
}

TargetResponse answer_of(const std::string& target, const wire::Hello& theirs) {
  return {.target = target,
          .node = {.id = theirs.incarnation.id,
                   .born = theirs.founding ? theirs.founding->born : 0,
                   .may_lead = theirs.may_lead},
          .cluster = {.name = theirs.cluster, .id = theirs.cluster_id.value_or(ClusterId{})},
          .config = {},
          .knows_leader = false,
          .bootstrap = bootstrap_config_of(theirs)};
}

/// `welcome` must have an enrolment.
void add_cluster(TargetResponse& answer, const wire::Welcome& welcome) {
  answer.cluster = {.name = welcome.cluster, .id = welcome.enrolment->cluster_id};
  answer.config = welcome.enrolment->config;
  answer.knows_leader = welcome.goose.has_value();
}

}  // namespace

Joiner::Joiner(net::Loop& loop, const Keyring& keyring, membership::Discovery search,
               wire::Hello hello, LinkCounts& counts, std::string unreachable, Listener listener)
    : loop_{loop},
      keyring_{keyring},
      discovery_{std::move(search)},
      hello_{std::move(hello)},
      counts_{counts},
      unreachable_reason_{std::move(unreachable)},
      listener_{std::move(listener)} {
  poll_all_after(Duration{0});
}

void Joiner::wait_until(Instant when) {
  first_poll_at_ = when;
  poll_all_after(Duration{0});
}

void Joiner::invite(const std::string& target) {
  static_cast<void>(discovery_.add_target(target));
  expedite();
}

/// A bootstrapping node is waiting for its peers, so it polls them all again as soon as another one
/// starts. Other fresh nodes cannot help each other, and would only trigger each other's polls
/// endlessly.
void Joiner::on_fresh_dial(NodeId who) {
  const bool is_new = std::ranges::find(responders_, who) == responders_.end();
  if (discovery_.bootstrap() && is_new) expedite();
}

void Joiner::on_member_dial(const std::string& address) {
  if (discovery_.bootstrap() && !address.empty() && discovery_.add_inbound_target(address))
    expedite();
}

void Joiner::on_welcome(const wire::Hello& theirs, const wire::Welcome& welcome, bool is_remote) {
  const bool is_accepted = std::holds_alternative<AwaitWelcome>(greet(hello_, theirs, is_remote));
  if (!is_accepted || !welcome.enrolment) return;
  TargetResponse answer = answer_of(wire::to_lower(theirs.address), theirs);
  add_cluster(answer, welcome);
  if (discovery_.on_inbound(std::move(answer))) on_fresh_dial(theirs.incarnation.id);
}

void Joiner::expedite() {
  failed_rounds_ = 0;
  must_poll_soon_ = true;
  if (!is_over_ && !is_polling_) poll_all_after(delay_min);
}

void Joiner::poll_all_after(Duration delay) {
  timer_ =
      loop_.timer_at(std::max(net::Loop::now() + delay, first_poll_at_), [this] { poll_all(); });
}

void Joiner::poll_all() {
  timer_.cancel();
  is_polling_ = true;
  must_poll_soon_ = false;
  temporary_links_.clear();
  discovery_.begin_round();
  const std::vector<std::string> targets = discovery_.targets();
  for (const std::string& target : targets) poll(target);
}

void Joiner::poll(const std::string& target) {
  const auto answer = std::make_shared<TargetResponse>();
  const auto on_hello = [this, target, answer](TemporaryLink& link, const wire::Hello& theirs) {
    *answer = answer_of(target, theirs);
    const HelloDecision greeting = greet(hello_, theirs, link.is_remote());
    const bool is_cut_off = link.is_remote() && !unreachable_reason_.empty();
    const bool welcome_follows =
        std::holds_alternative<AwaitWelcome>(greeting) && theirs.cluster_id;
    if (welcome_follows && !is_cut_off) return;
    link.finish();
    if (const auto* refused = std::get_if<RefusePeer>(&greeting)) {
      return on_response(TargetFailure{target, refused->to_log, refused->is_other_protocol});
    }
    if (is_cut_off) return on_response(TargetFailure{target, "the peer cannot reach this node"});
    on_response(*answer);
  };
  const auto on_frame = [this, answer](TemporaryLink& link, wire::Frame frame) {
    const auto* welcome = std::get_if<wire::Welcome>(&frame);
    if (welcome == nullptr) return;
    if (!welcome->enrolment) return link.fail("the peer is in a cluster but did not say which one");
    add_cluster(*answer, *welcome);
    link.finish();
    on_response(*answer);
  };
  const auto on_failed = [this, target](const std::string& why) {
    on_response(TargetFailure{target, why});
  };
  temporary_links_.emplace_back(loop_, target, keyring_.dial_options(), hello_, counts_,
                                response_timeout,
                                TemporaryLink::Listener{on_hello, on_frame, on_failed});
}

void Joiner::on_response(membership::PollResult heard) {
  if (is_over_) return;
  discovery_.on_result(std::move(heard));
  // Defer the decision to the event loop. The link that just responded is still on the call stack,
  // and the next round destroys all links.
  if (!discovery_.is_complete()) return;
  timer_ = loop_.timer_at(net::Loop::now(), [this] { decide(); });
}

/// If three nodes all listen on localhost, each sees the other two refuse its connections. The
/// cause is on the other machines, but this node can point it out because it has the same
/// misconfiguration.
std::string Joiner::why_unreachable() const {
  const auto is_elsewhere = [](const membership::PollResult& heard) {
    const auto* const silent = std::get_if<TargetFailure>(&heard);
    return silent != nullptr && !is_loopback_address(silent->target);
  };
  const bool matters =
      !unreachable_reason_.empty() && std::ranges::any_of(discovery_.results(), is_elsewhere);
  return matters ? "; " + unreachable_reason_ : std::string{};
}

void Joiner::decide() {
  is_polling_ = false;
  responders_.clear();
  for (const membership::PollResult& heard : discovery_.results()) {
    const auto* answer = std::get_if<TargetResponse>(&heard);
    if (answer != nullptr) responders_.push_back(answer->node.id);
  }
  membership::PollDecision choice = discovery_.decide();
  if (auto* again = std::get_if<membership::PollAgain>(&choice)) {
    if (again->skips_backoff) {
      poll_all_after(Duration{0});
    } else {
      poll_all_after(must_poll_soon_ ? delay_min : membership::poll_backoff(failed_rounds_++));
    }
    wait_reason_ = std::move(again->message) + why_unreachable();
    if (std::ranges::any_of(temporary_links_, &TemporaryLink::has_other_secret)) {
      wait_reason_ += trust::secret_advice;
    }
    return listener_.on_wait(wait_reason_);
  }
  is_over_ = true;
  if (auto* join = std::get_if<membership::JoinDecision>(&choice)) {
    listener_.on_join(std::move(*join));
  } else {
    listener_.on_refuse(std::get<membership::StartError>(std::move(choice)));
  }
}

}  // namespace duckduckgoose::node
