#include "kubernetes/lease_store.hpp"

#include <utility>

#include "base/ensure.hpp"

namespace duckduckgoose::kubernetes {

namespace {

/// The delay before retrying a failed watch. Meanwhile, the elector polls more often.
constexpr Duration watch_backoff = std::chrono::seconds{5};

}  // namespace

LeaseStore::LeaseStore(net::Loop& loop, const LeaseSettings& settings,
                       elector::StoreListener listener)
    : loop_{loop},
      may_create_{settings.may_create},
      listener_{std::move(listener)},
      requests_{loop, settings.access, settings.lease, settings.timeout},
      watch_{loop, settings.access, settings.lease, LeaseClient::watch_timeout} {}

void LeaseStore::read(OnRead on_read) {
  requests_.read([this, on_read = std::move(on_read)](auto result) {
    if (result && result->version.empty() && !may_create_) {
      result = std::unexpected{requests_.not_found_error()};
      result.error().message +=
          ", or start `duckduckgoose run` in a pod that is allowed to create the Lease";
    }
    if (!result) {
      note_failure(result.error());
      return on_read(std::nullopt);
    }
    if (refused_version_ != result->version) refusal_.clear();
    on_read(*result);
  });
}

void LeaseStore::swap(const elector::CompareAndSwap& swap, std::function<void()> on_end) {
  auto on_written = [this, version = swap.version,
                     on_end = std::move(on_end)](const std::optional<ApiError>& error) {
    refused_version_.reset();
    if (error) note_failure(*error);
    if (error && error->is_refusal()) refused_version_ = version;
    on_end();
  };
  if (!swap.version.empty()) {
    return requests_.swap(swap.version, swap.record, to_text(swap.record), std::move(on_written));
  }
  // The request has no version, so it succeeds even if it arrives after the Lease has been deleted
  // again. That is safe only for the empty record of rule E6, which makes all machines wait.
  ensure(swap.record.holder.empty() && swap.record.successor.empty() &&
         swap.record.ttl > Duration{0});
  requests_.create(swap.record, std::move(on_written));
}

void LeaseStore::watch(std::function<void()> on_change) {
  watch_.watch(
      [this, on_change] {
        is_watched_ = true;
        on_change();
      },
      [this, on_change](const ApiError& /*why*/) {
        watch_timer_ = loop_.timer_at(net::Loop::now() + watch_backoff,
                                      [this, on_change] { watch(on_change); });
        if (std::exchange(is_watched_, false)) on_change();
      });
}

void LeaseStore::note_failure(const ApiError& error) {
  refused_version_.reset();
  refusal_ = error.is_refusal() ? error.message : "";
  listener_.on_error(error.message);
}

}  // namespace duckduckgoose::kubernetes
