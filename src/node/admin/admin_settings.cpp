#include <memory>
#include <utility>

#include "node/admin/admin_handler.hpp"
#include "node/names/name_exchange.hpp"
#include "node/status/stalls.hpp"
#include "wire/duration.hpp"

/// The part of AdminHandler for the settings of the cluster.
namespace duckduckgoose::node {

namespace {

constexpr Duration next_step_after = std::chrono::milliseconds{50};

Duration duration_of(std::uint64_t ms) {
  return std::chrono::milliseconds{static_cast<std::int64_t>(ms)};
}

/// The limits that the request does not name stay as they are.
Limits limits_of(const wire::SettingsRequest& request, Limits limits) {
  if (request.voters) limits.voters = static_cast<int>(*request.voters);
  if (request.replace_after_ms) limits.replace_after = duration_of(*request.replace_after_ms);
  if (request.shrink_after_ms) limits.shrink_after = duration_of(*request.shrink_after_ms);
  return limits;
}

}  // namespace

void AdminHandler::set(std::string_view body, OnResult on_result) {
  const auto request = wire::parse_request<wire::SettingsRequest>(body);
  if (!request) return on_result(bad_request(request.error().reason));
  const auto promise =
      request->promise_ms ? std::optional{duration_of(*request->promise_ms)} : std::nullopt;
  if (promise) ++promises_set_;
  set_in_steps(
      std::make_shared<NewSettings>(NewSettings{.request = *request,
                                                .promise = promise,
                                                .serial = promises_set_,
                                                .until = net::Loop::now() + 4 * change_time / 5,
                                                .on_result = std::move(on_result)}));
}

/// In a cluster with names the promise gets shorter by half at most, and then by half again. Before
/// each step the grants have to get as short (N8). The caller does not wait for many steps.
void AdminHandler::set_in_steps(const std::shared_ptr<NewSettings>& wanted) {
  const auto answer = [this, wanted](Result result) {
    // If this was no success, names get their full time again.
    if (result.status >= 400)
      static_cast<void>(name_exchange_.next_promise(engine_.config().promise));
    if (wanted->on_result) std::exchange(wanted->on_result, nullptr)(std::move(result));
  };
  if (wanted->promise > names::promise_max_with_names && name_exchange_.has_names()) {
    return answer(
        bad_request("This cluster gives names to machines, and that needs a promise of at most " +
                    wire::to_text(names::promise_max_with_names) + "."));
  }
  const auto edit = [this, wanted] {
    ChangeSettings settings{.promise = {},
                            .limits = limits_of(wanted->request, engine_.config().limits)};
    const bool is_last = wanted->serial == promises_set_;  // that an operator has asked for
    if (wanted->promise && is_last)
      settings.promise = name_exchange_.next_promise(*wanted->promise);
    return settings;
  };
  change_when_free(
      edit, net::Loop::now() + change_time, [this, wanted, answer](const Answer& done) {
        const bool is_done = done.outcome == Outcome::in_force;
        // The next goose goes on, if there is one.
        if (!is_done && wanted->is_half_way) return answer(goose_was_lost());
        if (auto why_not = why_not_free(done)) return answer(std::move(*why_not));
        if (!is_done) return answer(refusal(done, "The settings cannot be changed: "));
        // Another operator may change the limits before the next step, and that must last.
        wanted->request = {};
        const Configuration& config = engine_.config();
        if (!wanted->promise || config.promise == *wanted->promise) {
          return answer(in_force(settings_text()));
        }
        if (wanted->serial != promises_set_) {
          return answer(conflict("change_in_flight", "Another promise was set meanwhile."));
        }
        wanted->is_half_way = true;
        const Instant now = net::Loop::now();
        if (now >= wanted->until) {
          answer(accepted("The promise is " + wire::to_text(config.promise) + " now. It becomes " +
                          wire::to_text(*wanted->promise) +
                          " as soon as no machine can have a name for too long."));
        }
        run_at(now + next_step_after, [this, wanted] { set_in_steps(wanted); });
      });
}

std::string AdminHandler::settings_text() const {
  const Configuration& config = engine_.config();
  const auto warning = why_too_short(config.promise, context_.loop.delays());
  return "The promise is " + wire::to_text(config.promise) + ", at most " +
         std::to_string(config.limits.voters) + " nodes vote, a silent one is replaced after " +
         wire::to_text(config.limits.replace_after) + " or dropped after " +
         wire::to_text(config.limits.shrink_after) + "." +
         (warning ? " Warning: " + *warning + "." : "");
}

}  // namespace duckduckgoose::node
