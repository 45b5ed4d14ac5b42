#pragma once

#include <functional>
#include <optional>
#include <string>

#include "elector/lease_elector.hpp"
#include "elector/store.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::runner {

/// Reads the record from a store again and again, and replaces the record when the LeaseElector
/// says so. Only one request is under way at a time, and a read follows each write.
class StorePoller {
 public:
  /// `on_read`: called after each read, before the next write. The store may have given no answer.
  StorePoller(net::Loop& loop, elector::LeaseElector& lease_elector, elector::Store& store,
              std::function<void(bool has_answered)> on_read);

  /// Reads at once, or as soon as the present request has ended, and goes on until pause().
  void poll_now();
  /// Begins no new request. A request that is under way goes on.
  void pause();

  /// True if the store or its script seems to refuse all writes, because several writes in a row
  /// have left the record unchanged. A race lost to another machine would have changed the record.
  [[nodiscard]] bool are_writes_lost() const { return lost_writes_ >= lost_writes_max; }

 private:
  /// The number of writes in a row without effect at which are_writes_lost() is true. One write
  /// proves nothing, because it may arrive late, or the next read may show an old record.
  static constexpr int lost_writes_max = 3;

  void read();
  void write();

  net::Loop& loop_;
  elector::LeaseElector& elector_;
  elector::Store& store_;
  std::function<void(bool has_answered)> on_read_;
  bool is_busy_ = false;      ///< A request is under way.
  bool is_due_ = false;       ///< poll_now() was called since the last read began.
  bool is_paused_ = true;     ///< No new request begins until poll_now().
  bool is_watched_ = false;   ///< Store::watch() was called.
  std::string replaced_;      ///< The version that the last write was to replace.
  bool has_written_ = false;  ///< A write was sent since the last read that got an answer.
  int lost_writes_ = 0;       ///< The writes in a row that have left the record as it was.
  net::Timer timer_;          ///< Starts the next read.
};

}  // namespace duckduckgoose::runner
