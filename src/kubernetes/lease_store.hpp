#pragma once

#include <functional>
#include <optional>
#include <string>

#include "elector/store.hpp"
#include "kubernetes/lease_client.hpp"

namespace duckduckgoose::kubernetes {

/// The settings of a LeaseStore.
struct LeaseSettings {
  ApiAccess access;
  ObjectName lease;
  Duration timeout{};  ///< The timeout of a read or a write.
  /// True: a missing Lease is a store without a record, and the first write makes it. False: a
  /// missing Lease is a failure.
  bool may_create = false;
};

/// A Lease of Kubernetes as the store of `--elector`. It keeps one connection for reads and writes,
/// and one for the watch. A process or a TLS handshake for each request would cost more CPU than a
/// pod has left whose application uses up its limit.
class LeaseStore final : public elector::Store {
 public:
  LeaseStore(net::Loop& loop, const LeaseSettings& settings, elector::StoreListener listener);

  void read(OnRead on_read) override;
  void swap(const elector::CompareAndSwap& swap, std::function<void()> on_end) override;
  void watch(std::function<void()> on_change) override;
  [[nodiscard]] bool is_watched() const override { return is_watched_; }
  [[nodiscard]] std::string refusal() const override { return refusal_; }

 private:
  void note_failure(const ApiError& error);

  net::Loop& loop_;
  bool may_create_;
  elector::StoreListener listener_;
  LeaseClient requests_;
  LeaseClient watch_;
  bool is_watched_ = false;
  std::string refusal_;
  /// The version that the last write was to replace, if that write was refused. A Role may permit
  /// reads only, so a read of this version does not end the refusal.
  std::optional<std::string> refused_version_;
  net::Timer watch_timer_;  ///< Begins the watch again after a failure.
};

}  // namespace duckduckgoose::kubernetes
