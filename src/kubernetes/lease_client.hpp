#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "elector/store.hpp"
#include "kubernetes/api_client.hpp"

namespace duckduckgoose::kubernetes {

/// Reads `kubernetes:NAMESPACE/NAME`, or `kubernetes:NAME`, for which the namespace stays empty.
/// None: the text has another form.
[[nodiscard]] std::optional<ObjectName> parse_lease_name(std::string_view text);

/// Reads and writes the elector::LeaseRecord in a Lease, one request at a time. The fields of the
/// Lease are:
///
/// - the annotation `duckduckgoose/record`: the record.
/// - spec.holderIdentity: the holder. It is empty if the record is free, and `nobody` if the record
///   has no holder and is not free.
/// - spec.leaseDurationSeconds: the wait, at least 1.
/// - spec.renewTime: new in each write. Electors made with client-go wait as long as it changes.
///
/// If holderIdentity does not fit the record, another elector or a person has written the Lease.
/// Then that holder counts, and the longer one of the two waits.
class LeaseClient {
 public:
  using OnRead = std::function<void(std::expected<elector::ReadResult, ApiError>)>;
  /// The callback at the end of a write. None: there was no error.
  using OnEnd = std::function<void(std::optional<ApiError>)>;

  LeaseClient(net::Loop& loop, ApiAccess access, ObjectName lease, Duration timeout)
      : lease_{std::move(lease)}, api_{loop, std::move(access), timeout} {}

  /// The version of the result is the resourceVersion, and is empty if there is no such Lease.
  void read(OnRead on_read);

  /// Replaces the record if the Lease still has `version`. Another version is not an error. `text`
  /// is `record` as it is to be stored, which might include keys of a newer release.
  void swap(const std::string& version, const elector::LeaseRecord& record, const std::string& text,
            OnEnd on_end);

  /// Makes the Lease, with this record. A Lease that exists stays as it is, and is no error.
  void create(const elector::LeaseRecord& record, OnEnd on_end);

  /// Calls `on_change` whenever the Lease may have changed, until the watch fails. The timeout of
  /// this client must be `watch_timeout`.
  void watch(std::function<void()> on_change, std::function<void(ApiError)> on_failure);

  /// The error for a Lease that does not exist.
  [[nodiscard]] ApiError missing() const { return error_of({.status = 404}, attempt("get")); }

  /// The API server ends each watch after 50 s. So a connection that is silent for longer is dead.
  static constexpr Duration watch_timeout = std::chrono::minutes{1};

 private:
  [[nodiscard]] Attempt attempt(std::string_view verb) const;
  [[nodiscard]] std::expected<elector::ReadResult, ApiError> result_of(
      const net::ClientResponse& response) const;

  ObjectName lease_;
  ApiClient api_;
};

}  // namespace duckduckgoose::kubernetes
