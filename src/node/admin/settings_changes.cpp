#include "node/admin/settings_changes.hpp"

#include <utility>

#include "node/status/metrics.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::node {

namespace {

constexpr Duration next_step_after = std::chrono::milliseconds{50};

Duration duration_of(std::uint64_t ms) {
  return std::chrono::milliseconds{static_cast<std::int64_t>(ms)};
}

/// Limits that the request omits are left unchanged.
Limits limits_of(const wire::SettingsRequest& request, Limits limits) {
  if (request.voters) limits.voters = static_cast<int>(*request.voters);
  if (request.replace_after_ms) limits.replace_after = duration_of(*request.replace_after_ms);
  if (request.shrink_after_ms) limits.shrink_after = duration_of(*request.shrink_after_ms);
  return limits;
}

std::string settings_text(const Configuration& config, const wire::Histogram& delays) {
  const auto warning = why_promise_is_too_short(config.promise, delays);
  return "The election timeout (promise) is " + wire::to_text(config.promise) + ", and at most " +
         std::to_string(config.limits.voters) +
         " nodes vote. An unreachable voter is replaced after " +
         wire::to_text(config.limits.replace_after) + ", or dropped after " +
         wire::to_text(config.limits.shrink_after) + " if no node can replace it." +
         (warning ? " Warning: " + *warning + "." : "");
}

}  // namespace

/// A request for new settings, which can take several configuration changes.
struct SettingsChanges::NewSettings {
  wire::SettingsRequest request;
  std::optional<Duration> promise;
  std::uint64_t serial;  ///< `promise_requests_` at the time of the request.
  Instant until;         ///< The deadline for responding to the caller.
  /// Empty: the response has been sent, but the change is still in progress.
  OnResult on_result;
  bool is_half_way = false;  ///< The promise is between its old and its target value.
};

void SettingsChanges::set(const AdminRequest& request, OnResult on_result) {
  const auto wanted = wire::parse_request<wire::SettingsRequest>(request.body);
  if (!wanted) return on_result(invalid_request(wanted.error().reason));
  const auto promise =
      wanted->promise_ms ? std::optional{duration_of(*wanted->promise_ms)} : std::nullopt;
  if (promise) ++promise_requests_;
  const Instant until = net::Loop::now() + 4 * change_timeout / 5;
  set_in_steps(std::make_shared<NewSettings>(
      NewSettings{*wanted, promise, promise_requests_, until, std::move(on_result)}));
}

/// In a cluster with names, each step can at most halve the promise, and the grants must be
/// shortened to match first (N8). If many steps are needed, the response is sent before they
/// finish.
void SettingsChanges::set_in_steps(const std::shared_ptr<NewSettings>& wanted) {
  const auto answer = [this, wanted](Result result) {
    // On failure, restore full-length grants.
    if (result.status >= 400)
      static_cast<void>(granter_.next_promise(node_.engine.config().promise));
    if (wanted->on_result) std::exchange(wanted->on_result, nullptr)(std::move(result));
  };
  if (wanted->promise > names::promise_max_with_names && granter_.has_names()) {
    return answer(bad_request(
        "This cluster has services or jobs, so the election timeout (promise) must be at most " +
        wire::to_text(names::promise_max_with_names) + "."));
  }
  const auto edit = [this, wanted] {
    const Limits limits = limits_of(wanted->request, node_.engine.config().limits);
    const bool sets_promise = wanted->promise && wanted->serial == promise_requests_;
    const auto promise = sets_promise ? granter_.next_promise(*wanted->promise) : std::nullopt;
    return ChangeSettings{.promise = promise, .limits = limits};
  };
  node_.edit(edit, [this, wanted, answer](const Answer& done) {
    const bool is_done = done.outcome == Outcome::in_force;
    // The next goose, if there is one, continues the change.
    if (!is_done && wanted->is_half_way) return answer(goose_was_lost());
    if (!is_done) return answer(node_.edit_refusal(done, "The settings cannot be changed: "));
    // The next step must not overwrite limits that another operator has changed in the meantime.
    wanted->request = {};
    const Configuration& config = node_.engine.config();
    if (!wanted->promise || config.promise == *wanted->promise) {
      return answer(applied(settings_text(config, node_.context.loop.delays())));
    }
    if (wanted->serial != promise_requests_) {
      return answer(
          conflict("change_in_flight",
                   "Another request changed the election timeout (promise) in the meantime."));
    }
    wanted->is_half_way = true;
    const Instant now = net::Loop::now();
    if (now >= wanted->until) {
      answer(accepted("The election timeout (promise) is now " + wire::to_text(config.promise) +
                      ". It will be reduced to " + wire::to_text(*wanted->promise) +
                      " as soon as the current service leases have expired."));
    }
    node_.pending.run_at(now + next_step_after, [this, wanted] { set_in_steps(wanted); });
  });
}

}  // namespace duckduckgoose::node
