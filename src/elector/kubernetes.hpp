#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "wire/address.hpp"

namespace duckduckgoose::elector {

/// A Lease of Kubernetes that holds a record, and how a pod reaches it.
struct LeasePlace {
  std::string space;     ///< The namespace of the Lease.
  std::string name;      ///< The name of the Lease (metadata.name).
  wire::Address server;  ///< The API server.
  std::string account;   ///< The folder with `token` and `ca.crt`. Each request reads them anew.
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

/// Reads the record, with `version=` as its last key. A new Lease gives only that key.
[[nodiscard]] std::expected<std::string, LeaseError> read_lease(const LeasePlace& place);

/// Replaces the record by `after` if the Lease still has the version in `before`, which
/// read_lease() has given. Otherwise this changes nothing, and is no error.
[[nodiscard]] std::expected<void, LeaseError> swap_lease(const LeasePlace& place,
                                                         std::string_view before,
                                                         std::string_view after);

/// Calls `on_change` whenever the Lease may have changed. Returns only if that is not possible
/// any more.
[[nodiscard]] LeaseError watch_lease(const LeasePlace& place,
                                     const std::function<void()>& on_change);

}  // namespace duckduckgoose::elector
