#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runner/settings.hpp"
#include "runner/store_poller.hpp"

namespace duckduckgoose::runner {

/// Releases the lease of a dead runner in the user's store (--elector), so that another machine
/// need not wait for the lease to expire. The keeper's process does this when all programs of the
/// runner are dead.
class FreeRecord {
 public:
  /// `run_id` is the id of the dead runner, and `say` writes to the log. `on_end` is called once,
  /// from the loop: when the record no longer names that runner, when the lease has expired anyway,
  /// or when the store refuses this machine or can never answer again.
  FreeRecord(net::Loop& loop, const StoreSettings& settings, const std::string& run_id,
             std::function<void(const std::string& message)> say, std::function<void()> on_end);

 private:
  void end();

  net::Loop& loop_;
  elector::LeaseElector elector_;
  std::function<void()> on_end_;
  std::unique_ptr<elector::Store> store_;
  StorePoller poller_;
  /// The timer ends the attempts after StoreSettings::wait, and then calls `on_end_`.
  net::Timer timer_;
};

}  // namespace duckduckgoose::runner
