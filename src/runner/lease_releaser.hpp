#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runner/settings.hpp"
#include "runner/store_poller.hpp"

namespace duckduckgoose::runner {

/// Releases a dead runner's lease in the external store (--elector), so that other machines need
/// not wait for it to expire. The keeper does this once all the runner's programs are dead.
class LeaseReleaser {
 public:
  /// `run_id` identifies the dead runner, and `on_error` writes to the log. `on_end` is called
  /// once, from the loop, when the record no longer names that runner, when the lease has expired
  /// anyway, or when the store refuses this machine or has failed permanently.
  LeaseReleaser(net::Loop& loop, const StoreSettings& settings, const std::string& run_id,
                std::function<void(const std::string& message)> on_error,
                std::function<void()> on_end);

 private:
  void finish();

  net::Loop& loop_;
  elector::LeaseElector elector_;
  std::function<void()> on_end_;
  std::unique_ptr<elector::Store> store_;
  StorePoller poller_;
  /// Gives up after StoreSettings::ttl, and then calls `on_end_`.
  net::Timer timer_;
};

}  // namespace duckduckgoose::runner
