#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "wire/address.hpp"

namespace duckduckgoose::elector {

/// The location of the Kubernetes Lease that stores the LeaseRecord, and how a pod reaches the API
/// server.
struct LeasePlace {
  std::string space;     ///< The namespace of the Lease.
  std::string name;      ///< The name of the Lease (metadata.name).
  wire::Address server;  ///< The API server.
  /// The service account's folder, with `token` and `ca.crt`. Each request reads both files again.
  std::string account;
};

/// Reads `kubernetes:NAMESPACE/NAME`. The result has no server and no account yet. None: the text
/// has another form.
[[nodiscard]] std::optional<LeasePlace> parse_lease_place(std::string_view text);

/// Why a request has failed: an exit code, and a sentence that says what to do.
struct LeaseError {
  int exit_code = 0;
  std::string message;
};

// The script `duckduckgoose store kubernetes:NAMESPACE/NAME`: see Script. Each function
// blocks. The fields of the Lease are:
//
// - the annotation `duckduckgoose/record`: the record.
// - spec.holderIdentity: the holder. It is empty if the record is free, and `nobody` if the record
//   has no holder and is not free.
// - spec.leaseDurationSeconds: the wait, at least 1.
// - spec.renewTime: new in each write. Electors made with client-go wait as long as it changes.
//
// If holderIdentity does not fit the record, another elector or a person has written the Lease.
// Then that holder counts, and the longer one of the two waits.

/// Reads the Lease, and returns the text of its LeaseRecord with `version=` as the last key. For a
/// Lease that has no record yet, the text has only that key.
[[nodiscard]] std::expected<std::string, LeaseError> read_lease(const LeasePlace& place);

/// Compare-and-swap: replaces the record in the Lease by `after` if the Lease still has the version
/// in `before`, a result of read_lease(). If the version differs, nothing changes, and that is no
/// error.
[[nodiscard]] std::expected<void, LeaseError> swap_lease(const LeasePlace& place,
                                                         std::string_view before,
                                                         std::string_view after);

/// Calls `on_change` whenever the Lease may have changed. Blocks until the watch fails, and returns
/// the error.
[[nodiscard]] LeaseError watch_lease(const LeasePlace& place,
                                     const std::function<void()>& on_change);

}  // namespace duckduckgoose::elector
