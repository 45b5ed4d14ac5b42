#pragma once

#include <optional>
#include <string>

#include "config/values.hpp"
#include "kubernetes/api_client.hpp"
#include "supervise/driver/endpoint_publisher.hpp"

/// Kubernetes settings.
namespace duckduckgoose::config {

/// Locates the API server from the environment variables that Kubernetes sets in every container.
[[nodiscard]] kubernetes::ApiAccess read_api_access(const Environment& environment);

/// Parses `kubernetes:NAME` or `kubernetes:NAMESPACE/NAME`. None: the text is in neither form.
/// Fails with exit code 78 if the namespace is omitted and this process has no service account.
[[nodiscard]] Expected<std::optional<kubernetes::ObjectName>> read_lease_name(
    const std::string& text);

/// Reads --kubernetes-service, --kubernetes-node and --kubernetes-pod. Returns an empty function if
/// --kubernetes-service is not set. Also rejects --probe-port without --elector.
[[nodiscard]] Expected<supervise::PublisherFactory> read_publisher(const Values& values);

}  // namespace duckduckgoose::config
