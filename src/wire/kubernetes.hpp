#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "wire/duration.hpp"
#include "wire/error.hpp"

/// JSON encoding and decoding for the Kubernetes objects that we use.
namespace duckduckgoose::wire {

/// The media types of a JSON merge patch (RFC 7396), and of a server-side apply.
inline constexpr std::string_view merge_patch_type = "application/merge-patch+json";
inline constexpr std::string_view apply_patch_type = "application/apply-patch+yaml";

/// The fields that we read from a Kubernetes Lease (coordination.k8s.io/v1). Empty or 0: the field
/// is absent.
struct Lease {
  std::string version{};             ///< The resourceVersion, which changes with every write.
  std::string record{};              ///< The annotation `duckduckgoose/record`.
  std::string holder{};              ///< The field spec.holderIdentity.
  std::chrono::seconds duration{0};  ///< The field spec.leaseDurationSeconds.
  std::string strategy{};            ///< The field spec.strategy.
  bool operator==(const Lease&) const = default;
};

[[nodiscard]] std::expected<Lease, WireError> parse_lease(std::string_view json);

/// A merge patch that writes `lease`. The API server applies the patch only if the
/// stored Lease still has `lease.version`.
[[nodiscard]] std::string patch_of(const Lease& lease, WallTime acquired, WallTime renewed);

/// A complete Lease with this name and no version. A PUT creates the Lease if it is missing, and
/// fails with 422 if it exists.
[[nodiscard]] std::string new_lease_json(const std::string& name, const Lease& lease,
                                         WallTime acquired, WallTime renewed);

/// A port of the pods behind a Service.
struct SlicePort {
  std::string name{};  ///< The name of the port in the Service. Empty: it has none.
  std::uint16_t number = 0;
  std::string protocol{};  ///< "TCP", "UDP" or "SCTP".
  bool operator==(const SlicePort&) const = default;
};

/// The fields of an EndpointSlice (discovery.k8s.io/v1) that this program reads and writes.
struct EndpointSlice {
  std::string version{};  ///< The resourceVersion, which changes with every write.
  std::string service{};  ///< The label `kubernetes.io/service-name`.
  Token token{};          ///< The annotation `duckduckgoose/token`. 0: there is none.
  std::vector<std::string> addresses{};  ///< The first address of each endpoint.
  bool is_ready = false;                 ///< The first endpoint is ready.
  std::string node{};  ///< The nodeName of the first endpoint. Empty: it has none.
  std::string pod{};   ///< The targetRef.name of the first endpoint. Empty: it has none.
  std::vector<SlicePort> ports{};
  bool operator==(const EndpointSlice&) const = default;
};

[[nodiscard]] std::expected<EndpointSlice, WireError> parse_endpoint_slice(std::string_view json);

/// A merge patch that writes `slice`, which must have one address. The API server applies the patch
/// only if the stored EndpointSlice still has `slice.version`. `space` is the namespace of the pod.
[[nodiscard]] std::string patch_of(const EndpointSlice& slice, const std::string& space);

/// A merge patch that removes all endpoints if the stored EndpointSlice still has `version`.
[[nodiscard]] std::string patch_without_endpoints(const std::string& version);

/// An empty EndpointSlice, named after the Service, for the address family of `address`.
[[nodiscard]] std::string empty_endpoint_slice(const std::string& service,
                                               std::string_view address);

/// Extracts the error message from a response of the Kubernetes API server. Empty: `json` has no
/// message.
[[nodiscard]] std::string parse_error_message(std::string_view json);

}  // namespace duckduckgoose::wire
