#pragma once

#include <functional>
#include <optional>
#include <string>

#include "elector/lease_record.hpp"

namespace duckduckgoose::elector {

/// The record and its version, as returned by a read.
struct ReadResult {
  /// The record's version, which changes with every write. Empty: there is no record.
  std::string version{};
  std::optional<LeaseRecord> record{};  ///< None: the record is missing or unreadable.
  bool operator==(const ReadResult&) const = default;
};

/// A write: the store replaces exactly this version of the record with `record`, once.
struct CompareAndSwap {
  std::string version{};  ///< The version to replace, from a ReadResult.
  LeaseRecord record{};
  bool operator==(const CompareAndSwap&) const = default;
};

/// The callbacks through which a Store reports failures.
struct StoreListener {
  /// Called with the reason why a request failed. The same message can recur many times; see
  /// Log::repeat().
  std::function<void(const std::string& message)> on_error;
  /// Called when the store has failed permanently.
  std::function<void()> on_dead;
};

/// A store that holds one service's record. It is allowed to be slow, return stale records, lose
/// responses, and apply a write late or twice: LeaseElector remains safe.
///
/// Only one request is in flight at a time, and the next starts after its callback. Every request
/// completes in bounded time, with or without a response. Callbacks are never invoked synchronously
/// from these calls, or after the Store is destroyed. A callback can start the next request, but
/// must not destroy the Store.
class Store {
 public:
  Store() = default;
  virtual ~Store() = default;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  /// The callback that receives the result of a read. None: the store did not respond.
  using OnRead = std::function<void(const std::optional<ReadResult>& read_result)>;
  virtual void read(OnRead on_read) = 0;

  /// Sends a write. `on_end` does not report whether the record was replaced, because that response
  /// could be lost or wrong. Only the next read can tell.
  virtual void swap(const CompareAndSwap& swap, std::function<void()> on_end) = 0;

  /// Subscribes `on_change`, which is called whenever the record might have changed, even during a
  /// request. It is also called when is_watched() becomes false, because the caller would otherwise
  /// keep its long polling interval. Call this at most once.
  virtual void watch(std::function<void()> on_change) = 0;
  /// True if the store is currently reporting changes. Otherwise the caller has to poll more often.
  [[nodiscard]] virtual bool is_watched() const = 0;

  /// Why the store is rejecting this machine, such as a wrong token, permission or setting. Empty:
  /// the store is accepting requests, is not responding, or cannot distinguish these cases.
  [[nodiscard]] virtual std::string refusal() const { return {}; }
};

}  // namespace duckduckgoose::elector
