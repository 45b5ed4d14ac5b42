#pragma once

#include <functional>
#include <optional>
#include <string>

#include "elector/lease_elector.hpp"
#include "elector/store.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::runner {

/// Polls the record in a store, and replaces it when the LeaseElector says so. Only one request is
/// in flight at a time, and every write is followed by a read.
class StorePoller {
 public:
  /// `on_read` is called after each read, even if the store did not respond, and before the next
  /// write.
  StorePoller(net::Loop& loop, elector::LeaseElector& lease_elector, elector::Store& store,
              std::function<void(bool has_response)> on_read);

  /// Reads immediately, or as soon as the current request completes, and keeps polling until
  /// pause().
  void poll_now();
  /// Stops issuing requests. A request in flight is not cancelled.
  void pause();

  /// True if the store or its script appears to be dropping all writes, because several in a row
  /// have left the record unchanged. If those writes had lost a race to another machine, the record
  /// would have changed.
  [[nodiscard]] bool are_writes_lost() const { return lost_writes_ >= lost_writes_max; }

 private:
  /// The threshold for are_writes_lost(). A single write proves nothing, because it might arrive
  /// late or the next read might return a stale record.
  static constexpr int lost_writes_max = 3;

  void read();
  void write();

  net::Loop& loop_;
  elector::LeaseElector& elector_;
  elector::Store& store_;
  std::function<void(bool has_response)> on_read_;
  bool is_busy_ = false;          ///< A request is in flight.
  bool is_poll_due_ = false;      ///< poll_now() was called since the last read began.
  bool is_paused_ = true;         ///< No new request is issued until poll_now().
  bool is_watched_ = false;       ///< Store::watch() was called.
  std::string replaced_version_;  ///< The version that the last write tried to replace.
  bool has_written_ = false;      ///< A write has been sent since the last successful read.
  int lost_writes_ = 0;           ///< Consecutive writes that left the record unchanged.
  net::Timer timer_;              ///< Starts the next read.
};

}  // namespace duckduckgoose::runner
