#pragma once

#include <optional>
#include <string>

#include "cli/args/values.hpp"
#include "kubernetes/api_client.hpp"
#include "supervise/driver/endpoint_publisher.hpp"

/// The settings that are about Kubernetes.
namespace duckduckgoose::cli {

/// Finds the API server by the variables that Kubernetes gives each container.
[[nodiscard]] kubernetes::ApiAccess api_access_in(const Environment& environment);

/// Reads `kubernetes:NAME` or `kubernetes:NAMESPACE/NAME`. None: the text has another form. The
/// error (78) says that the namespace is needed, because this process has no service account.
[[nodiscard]] Expected<std::optional<kubernetes::ObjectName>> lease_in(const std::string& text);

/// Reads --kubernetes-service, --kubernetes-node and --kubernetes-pod. The function is empty if the
/// first option is not given. Also refuses --probe-port without --elector.
[[nodiscard]] Expected<supervise::MakePublisher> publisher_in(const Values& values);

}  // namespace duckduckgoose::cli
