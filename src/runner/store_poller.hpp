#pragma once

#include <functional>
#include <optional>
#include <string>

#include "elector/lease_elector.hpp"
#include "elector/store.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::runner {

/// Asks a store for the record, and replaces it when the Claim says so. There is one request at a
/// time, and after each write a read.
class StorePoller {
 public:
  /// `on_read`: called after each read, before the next write. The store may have given no answer.
  StorePoller(net::Loop& loop, elector::LeaseElector& claim, elector::Store& store,
              std::function<void(bool has_answered)> on_read);

  /// Reads at once, or as soon as the present request has ended, and goes on until pause().
  void poll_now();
  /// Begins no other request. One that is under way goes on.
  void pause();

  /// Several writes in a row have left the record as it was. If another machine had been earlier,
  /// the record would have changed. So the store or its script refuses all writes.
  [[nodiscard]] bool are_writes_lost() const { return lost_writes_ >= lost_writes_max; }

 private:
  /// A single write may come late, or the read after it may show an old record.
  static constexpr int lost_writes_max = 3;

  void read();
  void count_lost_writes(const elector::ReadResult& read_result);
  void write();

  net::Loop& loop_;
  elector::LeaseElector& elector_;
  elector::Store& store_;
  std::function<void(bool has_answered)> on_read_;
  bool is_busy_ = false;  ///< A request is under way.
  bool is_due_ = false;   ///< Something has changed since the last read began.
  bool is_paused_ = true;
  bool is_watched_ = false;
  std::string replaced_;      ///< The version that the last write was to replace.
  bool has_written_ = false;  ///< Since the last read that got an answer.
  int lost_writes_ = 0;
  net::Timer timer_;  ///< For the next read.
};

}  // namespace duckduckgoose::runner
