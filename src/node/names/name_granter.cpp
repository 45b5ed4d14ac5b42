#include "node/names/name_granter.hpp"

#include <algorithm>
#include <utility>

#include "wire/duration.hpp"

namespace duckduckgoose::node {

/// Every response to the holder's node renews the grant in full, about ten times per promise. While
/// an operator is shortening the promise, grants are only half as long, which must not be mistaken
/// for silence.
bool is_silent(Duration left, Duration promise) { return left < promise * 3 / 4; }

std::optional<std::string> why_promise_is_too_long(std::string_view users, Duration promise) {
  if (promise <= names::promise_max_with_names) return std::nullopt;
  const std::string most = wire::to_text(names::promise_max_with_names);
  return std::string{users} + " require an election timeout of at most " + most +
         ", but it is set to " + wire::to_text(promise) + "; run `duckduckgoose set promise " +
         most + "`";
}

std::optional<std::vector<names::NameAllocator::View>> NameGranter::view(
    Instant now, const std::set<std::string>& only) const {
  if (!allocator_ || !engine_.leads(now)) return std::nullopt;
  auto views = allocator_->view(now, only);
  std::erase_if(views, [this](const auto& it) { return is_job(it.name); });
  return views;
}

bool NameGranter::has_stopped(const std::string& name, Instant now) const {
  if (!allocator_ || find_failed_stop(name)) return false;
  return allocator_->has_stopped(now, names::authority_of(engine_.raft()), name);
}

std::optional<NodeId> NameGranter::find_failed_stop(const std::string& name) const {
  const auto service = services().find(name);
  if (service == services().end()) return std::nullopt;
  for (const auto& [id, runner] : service->second) {
    if (runner.status.stop_failed) return id;
  }
  return std::nullopt;
}

const wire::RunnerStatus* NameGranter::runner_on(NodeId node, const std::string& name) const {
  const auto service = services().find(name);
  if (service == services().end()) return nullptr;
  const auto runner = service->second.find(node);
  return runner == service->second.end() ? nullptr : &runner->second.status;
}

/// If the holder is responsive, its grant is renewed long before the remaining time drops below one
/// promise.
jobs::JobLease NameGranter::lease_on_job(const std::string& name) const {
  if (!allocator_) return {};
  const Instant now = net::Loop::now();
  const auto* const entry = allocator_->entry_of(name);
  if (entry == nullptr || !entry->holder)
    return {.is_certain = now >= allocator_->free_at(now, name)};
  return {.token = entry->token,
          .is_certain = !is_silent(entry->until - now, engine_.config().promise)};
}

std::optional<names::NameAllocator::MoveResult> NameGranter::move(const std::string& name,
                                                                  std::optional<NodeId> successor) {
  const Instant now = net::Loop::now();
  if (!allocator_ || !engine_.leads(now)) return std::nullopt;
  const names::NameAllocator::MoveResult moved = allocator_->move(now, name, successor);
  update_();
  return moved;
}

std::optional<Duration> NameGranter::next_promise(Duration wanted) {
  if (!allocator_) return wanted;  // the core refuses the change
  update_();                       // the allocator must know the current promise
  return allocator_->next_promise(net::Loop::now(), wanted);
}

void NameGranter::begin_tenure(const Tenure& tenure, const names::EarlierGrants& earlier) {
  tenure_ = tenure;
  changes_seen_ = 0;
  expedite_timer_.cancel();
  allocator_.emplace(tenure, engine_.config().promise, net::Loop::now(), earlier);
}

names::NameAllocator::Effects NameGranter::step(Instant now) {
  if (!has_names()) return {};
  const Duration promise = engine_.config().promise;
  if (promise > names::promise_max_with_names) {
    context_.log.repeat(LogLevel::warn, "names", "promise of names",
                        "cannot assign services: the election timeout (promise) must be at most " +
                            wire::to_text(names::promise_max_with_names) + ", but is " +
                            wire::to_text(promise) + "; lower it with `duckduckgoose set promise`",
                        now);
  }
  if (engine_.config().stamp.term != tenure_.term) expedite_authority();
  auto effects = allocator_->effects(now, names::authority_of(engine_.raft()));
  context_.log.violations(effects.violations);
  return effects;
}

void NameGranter::report_changes() {
  const std::uint64_t changes = allocator_ ? allocator_->change_count() : 0;
  if (std::exchange(changes_seen_, changes) != changes) listener_.on_holder_change();
}

/// A new goose can renew grants only after its second round, which stamps the configuration (N1).
/// Asking for a confirmation brings that round forward. The core might be in the middle of a step.
void NameGranter::expedite_authority() {
  if (expedite_timer_.was_set()) return;
  expedite_timer_ = context_.loop.timer_at(
      net::Loop::now(), [this] { engine_.confirm([](const Answer& /*response*/) {}); });
}

/// Called when the tokens of this configuration version are exhausted (N7). The change is deferred
/// because the core might be in the middle of a step. If the core refuses, the allocator asks again
/// after the next step.
void NameGranter::renew_version() {
  if (std::exchange(is_renewing_, true)) return;
  renewal_timer_ = context_.loop.timer_at(net::Loop::now(), [this] {
    engine_.change_config(RenewVersion{},
                          [this](const Answer& /*response*/) { is_renewing_ = false; });
  });
}

/// Rule N1 requires a response to be built under a valid lease, just before it is written. The core
/// has already saved its record, because perform() sends last, so only the link's queue remains
/// between the response and the network. That delay is harmless, as is a stall at this point: the
/// holder measures its lease from its request (N2), which predates this response, and the next
/// goose waits out all grants made under the lease checked here (N3).
wire::NamePayload NameGranter::heartbeat_payload(NodeId to, Instant now) {
  // The first heartbeats of a tenure are sent before there is an allocator.
  wire::NamePayload about{.is_cautious = !allocator_ || allocator_->is_cautious(now)};
  if (!has_names()) return about;
  if (allocator_->delay_list().version > 0) about.delayed = allocator_->delay_list();
  const Raft& core = engine_.raft();
  const auto link = std::ranges::find(core.links(), to, [](const auto& it) { return it.who.id; });
  if (link == core.links().end()) return about;
  auto response = allocator_->response(now, names::authority_of(core), link->who);
  if (response) about.renewal = *std::move(response);
  return about;
}

}  // namespace duckduckgoose::node
