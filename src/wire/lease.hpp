#pragma once

#include <chrono>
#include <expected>
#include <string>
#include <string_view>

#include "wire/duration.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// The fields of a Lease of Kubernetes (coordination.k8s.io/v1) that this program reads. Empty or
/// 0: the Lease does not have the field.
struct Lease {
  std::string version{};             ///< The resourceVersion, which differs after each write.
  std::string record{};              ///< The annotation `duckduckgoose/record`.
  std::string holder{};              ///< The field spec.holderIdentity.
  std::chrono::seconds duration{0};  ///< The field spec.leaseDurationSeconds.
  std::string strategy{};            ///< The field spec.strategy.
  bool operator==(const Lease&) const = default;
};

[[nodiscard]] std::expected<Lease, WireError> parse_lease(std::string_view json);

/// A JSON merge patch (RFC 7396) that writes `lease`. The API server applies the patch only if the
/// stored Lease still has `lease.version`.
[[nodiscard]] std::string patch_of(const Lease& lease, WallTime acquired, WallTime renewed);

/// Extracts the error message from a response of the Kubernetes API server. Empty: `json` has no
/// message.
[[nodiscard]] std::string message_in(std::string_view json);

}  // namespace duckduckgoose::wire
