#include "runner/lease_releaser.hpp"

#include <utility>

namespace duckduckgoose::runner {

LeaseReleaser::LeaseReleaser(net::Loop& loop, const StoreSettings& settings,
                             const std::string& run_id,
                             std::function<void(const std::string& message)> on_error,
                             std::function<void()> on_end)
    : loop_{loop},
      elector_{{.own_name = elector::runner_name(settings.machine, run_id), .ttl = settings.ttl}},
      on_end_{std::move(on_end)},
      store_{
          settings.open(loop, {.on_error = std::move(on_error), .on_dead = [this] { finish(); }})},
      poller_{loop, elector_, *store_,
              [this](bool /*has_response*/) {
                if (!elector_.may_hold(net::Loop::now()) || !store_->refusal().empty()) finish();
              }},
      timer_{loop.timer_at(net::Loop::now() + settings.ttl, [this] { finish(); })} {
  elector_.set_wants_lease(false);
  elector_.end_turn("died");
  poller_.poll_now();
}

/// `on_end_` is deferred, because finish() can be called from one of the store's callbacks.
void LeaseReleaser::finish() {
  poller_.pause();
  timer_ = loop_.timer_at(net::Loop::now(), [this] { on_end_(); });
}

}  // namespace duckduckgoose::runner
