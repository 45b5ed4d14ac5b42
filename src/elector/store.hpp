#pragma once

#include <functional>
#include <optional>
#include <string>

#include "elector/lease_record.hpp"

namespace duckduckgoose::elector {

/// The result of a read.
struct ReadResult {
  /// The version of the record, which differs after each write. Empty: there is no record.
  std::string version{};
  std::optional<LeaseRecord> record{};  ///< The record. None: there is none, or it is unreadable.
  bool operator==(const ReadResult&) const = default;
};

/// A write: the store replaces exactly this version of the record by `record`, once.
struct CompareAndSwap {
  std::string version{};  ///< The version to replace, from a ReadResult.
  LeaseRecord record{};
  bool operator==(const CompareAndSwap&) const = default;
};

/// The callbacks by which a Store reports failures.
struct StoreListener {
  /// Called with a sentence that says why a request has failed. The same sentence may come again
  /// and again: see Log::repeat().
  std::function<void(const std::string& message)> say;
  /// Called when the store can never answer again.
  std::function<void()> on_dead;
};

/// A store with the record of one name. It may be slow, answer with an old record, lose answers,
/// and do a write late or twice. LeaseElector is safe despite all that.
///
/// There is one request at a time: the next one begins after the callback of the last one. Each
/// request ends in time, with an answer or without. No callback comes from inside these calls, or
/// after the end of the Store. A callback may begin the next request, but must not destroy the
/// Store.
class Store {
 public:
  Store() = default;
  virtual ~Store() = default;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  /// The callback that receives the result of a read. None: the store did not respond.
  using OnRead = std::function<void(const std::optional<ReadResult>& read_result)>;
  virtual void read(OnRead on_read) = 0;

  /// Sends a write. `on_end` does not say whether the record was replaced, because such an answer
  /// could be lost or wrong. Only the next read shows it.
  virtual void swap(const CompareAndSwap& swap, std::function<void()> on_end) = 0;

  /// From now on `on_change` is called whenever the record may have changed, also during a request.
  /// It is also called when is_watched() becomes false, because the caller would otherwise keep
  /// its long polling interval. Call this once at most.
  virtual void watch(std::function<void()> on_change) = 0;
  /// True if the store reports changes now. Otherwise the caller has to read more often.
  [[nodiscard]] virtual bool is_watched() const = 0;

  /// Why the store refuses this machine now, as a sentence: a token, a right or a setting is wrong.
  /// Empty: the store takes the requests, or gives no answer, or cannot tell these cases apart.
  [[nodiscard]] virtual std::string refusal() const { return {}; }
};

}  // namespace duckduckgoose::elector
