#pragma once

#include <functional>
#include <optional>
#include <string>

#include "elector/lease_record.hpp"

namespace duckduckgoose::elector {

/// The result of a read.
struct ReadResult {
  std::string version{};                ///< Differs after each write. Empty: there is no record.
  std::optional<LeaseRecord> record{};  ///< None: there is none, or it is unreadable.
  bool operator==(const ReadResult&) const = default;
};

/// Replace exactly this version by this record, once.
struct CompareAndSwap {
  std::string version{};  ///< That of a ReadResult.
  LeaseRecord record{};
  bool operator==(const CompareAndSwap&) const = default;
};

/// The reports of a Store, besides its answers.
struct StoreListener {
  /// Why a request has failed, in a sentence. It may come again and again: see Log::repeat().
  std::function<void(const std::string& message)> say;
  /// The store can never answer again.
  std::function<void()> on_dead;
};

/// A store with the record of one name. It may be slow, answer with an old record, lose answers,
/// and do a write late or twice. Claim can stand all that.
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

  /// None: no answer came.
  using OnRead = std::function<void(const std::optional<ReadResult>& read_result)>;
  virtual void read(OnRead on_read) = 0;

  /// `on_end` does not say if the record was replaced, because an answer to that could be lost or
  /// wrong. Only the next read shows it.
  virtual void swap(const CompareAndSwap& swap, std::function<void()> on_end) = 0;

  /// From now on `on_change` is called whenever the record may have changed, also during a request.
  /// Call this once at most.
  virtual void watch(std::function<void()> on_change) = 0;
  /// The store reports changes now. False: ask it more often.
  [[nodiscard]] virtual bool is_watched() const = 0;
};

}  // namespace duckduckgoose::elector
