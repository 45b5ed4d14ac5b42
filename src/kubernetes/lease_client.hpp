#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "elector/store.hpp"
#include "kubernetes/api_client.hpp"

namespace duckduckgoose::kubernetes {

/// Parses `kubernetes:NAMESPACE/NAME` or `kubernetes:NAME`, which leaves the namespace empty. None:
/// the text has neither form.
[[nodiscard]] std::optional<ObjectName> parse_lease_name(std::string_view text);

/// Reads and writes the elector::LeaseRecord in a Lease, one request at a time. The fields of the
/// Lease are:
///
/// - the annotation `duckduckgoose/record`: the record.
/// - spec.holderIdentity: the holder. It is empty if the record is free, and `nobody` if the record
///   has no holder but is not free.
/// - spec.leaseDurationSeconds: the lease duration, at least 1.
/// - spec.renewTime: updated by every write. client-go electors wait as long as it keeps changing.
///
/// If holderIdentity does not match the record, another elector or a person has written the Lease.
/// holderIdentity then takes precedence, and the lease lasts for the record's duration or
/// leaseDurationSeconds, whichever is longer.
class LeaseClient {
 public:
  using OnRead = std::function<void(std::expected<elector::ReadResult, ApiError>)>;
  /// Called when a write completes. None: there was no error.
  using OnEnd = std::function<void(std::optional<ApiError>)>;

  LeaseClient(net::Loop& loop, ApiAccess access, ObjectName lease, Duration timeout)
      : lease_{std::move(lease)}, api_{loop, std::move(access), timeout} {}

  /// The result's version is the resourceVersion, or empty if the Lease does not exist.
  void read(OnRead on_read);

  /// Replaces the record if the Lease is still at `version`. A version conflict is not an error.
  /// `text` is the encoding of `record` to store, which might include keys from a newer release.
  void swap(const std::string& version, const elector::LeaseRecord& record, const std::string& text,
            OnEnd on_end);

  /// Creates the Lease with this record. An existing Lease is left unchanged and is not an error.
  void create(const elector::LeaseRecord& record, OnEnd on_end);

  /// Calls `on_change` whenever the Lease might have changed, until the watch fails. This client's
  /// timeout must be `watch_timeout`.
  void watch(std::function<void()> on_change, std::function<void(ApiError)> on_failure);

  /// The error for a Lease that does not exist.
  [[nodiscard]] ApiError not_found_error() const {
    return response_error({.status = 404}, request_info("get"));
  }

  /// The API server closes each watch after 50 s, so a connection that is idle for longer is dead.
  static constexpr Duration watch_timeout = std::chrono::minutes{1};

 private:
  [[nodiscard]] RequestInfo request_info(std::string_view verb) const;
  [[nodiscard]] std::expected<elector::ReadResult, ApiError> parse_read_result(
      const net::ClientResponse& response) const;

  ObjectName lease_;
  ApiClient api_;
};

}  // namespace duckduckgoose::kubernetes
