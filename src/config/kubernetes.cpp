#include "config/kubernetes.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "kubernetes/lease_client.hpp"
#include "kubernetes/slice_publisher.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::config {
namespace {

/// Parses "8080", "http=8080" or "dns=53/udp". None: the text is invalid.
std::optional<wire::SlicePort> parse_slice_port(std::string_view text) {
  wire::SlicePort port{.protocol = "TCP"};
  if (const auto mark = text.find('='); mark != std::string_view::npos) {
    port.name = text.substr(0, mark);
    text.remove_prefix(mark + 1);
    if (!kubernetes::is_object_name(port.name)) return std::nullopt;
  }
  if (const auto mark = text.find('/'); mark != std::string_view::npos) {
    port.protocol = wire::to_upper(std::string{text.substr(mark + 1)});
    text = text.substr(0, mark);
  }
  const auto number = wire::parse_port(text);
  const bool is_known = port.protocol == "TCP" || port.protocol == "UDP" || port.protocol == "SCTP";
  if (!number || !is_known) return std::nullopt;
  port.number = *number;
  return port;
}

/// Empty: an item is not a valid port, or two items have the same name.
std::vector<wire::SlicePort> parse_slice_ports(std::string_view list) {
  std::vector<wire::SlicePort> ports;
  for (const std::string& item : wire::split_list(list)) {
    const auto port = parse_slice_port(item);
    if (!port || std::ranges::count(ports, port->name, &wire::SlicePort::name) > 0) return {};
    ports.push_back(*port);
  }
  return ports;
}

/// Reads an option that names a Kubernetes object. Empty: the option is not set.
Expected<std::string> object_name_in(const Values& values, Opt opt) {
  const auto given = values.find(opt);
  if (!given) return {};
  if (kubernetes::is_object_name(given->text)) return given->text;
  return quoted_value_error(*given,
                            "expected a Kubernetes object name; set it through the downward API");
}

}  // namespace

kubernetes::ApiAccess read_api_access(const Environment& environment) {
  const auto host = environment.find("KUBERNETES_SERVICE_HOST");
  const auto port = wire::parse_port(environment.find("KUBERNETES_SERVICE_PORT").value_or(""));
  if (!host || !port) return {};
  return {.server = wire::Address{*host, *port}};
}

Expected<std::optional<kubernetes::ObjectName>> read_lease_name(const std::string& text) {
  auto lease = kubernetes::parse_lease_name(text);
  if (!lease || !lease->name_space.empty()) return lease;
  const auto name_space = kubernetes::own_namespace({});
  if (!name_space) {
    return refuse(exit_code::configuration,
                  "cannot determine the namespace for {}: not running in a pod with a service "
                  "account ({}/namespace does not exist)",
                  text, kubernetes::ApiAccess{}.account_directory);
  }
  lease->name_space = *name_space;
  return lease;
}

Expected<supervise::PublisherFactory> read_publisher(const Values& values) {
  if (const auto port = values.find(Opt::probe_port); port && !values.find(Opt::elector)) {
    return invalid_value_error(
        *port,
        "this option requires --elector; without it, the node serves /healthz, "
        "/readyz and /metrics on its main port");
  }
  const auto given = values.find(Opt::kubernetes_service);
  if (!given) return {};
  const auto colon = std::min(given->text.find(':'), given->text.size());
  const std::string name = given->text.substr(0, colon);
  auto ports = parse_slice_ports(given->text.substr(std::min(colon + 1, given->text.size())));
  if (!kubernetes::is_object_name(name) || ports.empty()) {
    return quoted_value_error(
        *given,
        "expected a Service name and your application's port, such as mail:8080, "
        "or mail:http=8080,dns=53/udp if the Service has named ports");
  }
  const auto node = object_name_in(values, Opt::kubernetes_node);
  if (!node) return std::unexpected(node.error());
  const auto pod = object_name_in(values, Opt::kubernetes_pod);
  if (!pod) return std::unexpected(pod.error());
  kubernetes::ApiAccess access = read_api_access(values.environment());
  const auto name_space = kubernetes::own_namespace(access);
  if (!access.server || !name_space) {
    return refuse(exit_code::configuration,
                  "{} works only in a Kubernetes pod that has a service account", given->source);
  }
  const kubernetes::ServiceSettings settings{
      std::move(access), {*name_space, name}, std::move(ports), *node, *pod};
  return [settings](net::Loop& loop, Log& log, std::function<void()> on_change) {
    return std::make_unique<kubernetes::SlicePublisher>(loop, log, settings, std::move(on_change));
  };
}

}  // namespace duckduckgoose::config
