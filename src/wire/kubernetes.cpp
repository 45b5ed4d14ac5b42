#include "wire/kubernetes.hpp"

#include <charconv>
#include <span>

#include "wire/json_reader.hpp"
#include "wire/json_writer.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::wire {

namespace {

const boost::json::value* value_at(const boost::json::value& tree, std::string_view path) {
  boost::system::error_code ignored;
  return tree.find_pointer({path.data(), path.size()}, ignored);
}

std::string text_at(const boost::json::value& tree, std::string_view path) {
  const boost::json::value* const found = value_at(tree, path);
  if (found == nullptr || !found->is_string()) return {};
  return {found->get_string().data(), found->get_string().size()};
}

/// 0: there is no integer at this path.
std::int64_t number_at(const boost::json::value& tree, std::string_view path) {
  const boost::json::value* const found = value_at(tree, path);
  return found != nullptr && found->is_int64() ? found->get_int64() : 0;
}

std::span<const boost::json::value> items_at(const boost::json::value& tree,
                                             std::string_view path) {
  const boost::json::value* const found = value_at(tree, path);
  if (found == nullptr || !found->is_array()) return {};
  return {found->get_array().data(), found->get_array().size()};
}

/// Kubernetes rejects a timestamp without exactly six fractional digits.
std::string micro_time(WallTime time) {
  std::string text = to_text(time);
  text.insert(text.size() - 1, "000");
  return text;
}

/// Completes the JSON of a Lease. `out` must end inside the `metadata` object.
std::string with_lease(std::string out, const Lease& lease, WallTime acquired, WallTime renewed) {
  out += R"(,"annotations":{)";
  json::write_member(out, "duckduckgoose/record", lease.record);
  out += R"(}},"spec":{)";
  json::write_member(out, "holderIdentity", lease.holder);
  json::write_member(out, "leaseDurationSeconds", lease.duration.count());
  json::write_member(out, "acquireTime", micro_time(acquired));
  json::write_member(out, "renewTime", micro_time(renewed));
  return out + "}}";
}

/// The `managed-by` label stops Kubernetes' own controllers from touching the EndpointSlice.
void write_slice_labels(std::string& out, const std::string& service) {
  out += R"(,"labels":{"endpointslice.kubernetes.io/managed-by":"duckduckgoose")";
  json::write_member(out, "kubernetes.io/service-name", service);
  out += '}';
}

}  // namespace

std::expected<Lease, WireError> parse_lease(std::string_view json) {
  const auto tree = json::parse(json, response_bytes_max);
  if (!tree) return std::unexpected(tree.error());
  Lease lease{.version = text_at(*tree, "/metadata/resourceVersion"),
              .record = text_at(*tree, "/metadata/annotations/duckduckgoose~1record"),
              .holder = text_at(*tree, "/spec/holderIdentity"),
              .duration = std::chrono::seconds{number_at(*tree, "/spec/leaseDurationSeconds")},
              .strategy = text_at(*tree, "/spec/strategy")};
  if (lease.version.empty()) return invalid("resourceVersion is missing");
  return lease;
}

std::string patch_of(const Lease& lease, WallTime acquired, WallTime renewed) {
  std::string out = R"({"metadata":{)";
  json::write_member(out, "resourceVersion", lease.version);
  return with_lease(std::move(out), lease, acquired, renewed);
}

std::string new_lease_json(const std::string& name, const Lease& lease, WallTime acquired,
                           WallTime renewed) {
  std::string out = R"({"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{)";
  json::write_member(out, "name", name);
  return with_lease(std::move(out), lease, acquired, renewed);
}

std::expected<EndpointSlice, WireError> parse_endpoint_slice(std::string_view json) {
  const auto tree = json::parse(json, response_bytes_max);
  if (!tree) return std::unexpected(tree.error());
  const boost::json::value* const ready = value_at(*tree, "/endpoints/0/conditions/ready");
  EndpointSlice slice{.version = text_at(*tree, "/metadata/resourceVersion"),
                      .service = text_at(*tree, "/metadata/labels/kubernetes.io~1service-name"),
                      .is_ready = ready != nullptr && ready->is_bool() && ready->get_bool(),
                      .node = text_at(*tree, "/endpoints/0/nodeName"),
                      .pod = text_at(*tree, "/endpoints/0/targetRef/name")};
  if (slice.version.empty()) return invalid("resourceVersion is missing");
  const std::string token = text_at(*tree, "/metadata/annotations/duckduckgoose~1token");
  std::from_chars(token.data(), token.data() + token.size(), slice.token.value);
  for (const boost::json::value& it : items_at(*tree, "/endpoints")) {
    slice.addresses.push_back(text_at(it, "/addresses/0"));
  }
  for (const boost::json::value& it : items_at(*tree, "/ports")) {
    slice.ports.push_back({.name = text_at(it, "/name"),
                           .number = static_cast<std::uint16_t>(number_at(it, "/port")),
                           .protocol = text_at(it, "/protocol")});
  }
  return slice;
}

std::string patch_of(const EndpointSlice& slice, const std::string& space) {
  std::string out = R"({"metadata":{)";
  json::write_member(out, "resourceVersion", slice.version);
  write_slice_labels(out, slice.service);
  out += R"(,"annotations":{)";
  json::write_member(out, "duckduckgoose/token", std::to_string(slice.token.value));
  out += R"(}},"endpoints":[{)";
  json::write_member(out, "addresses", slice.addresses);
  if (!slice.node.empty()) json::write_member(out, "nodeName", slice.node);
  if (!slice.pod.empty()) {
    out += R"(,"targetRef":{"kind":"Pod")";
    json::write_member(out, "namespace", space);
    json::write_member(out, "name", slice.pod);
    out += '}';
  }
  out += R"(,"conditions":{)";
  json::write_member(out, "ready", slice.is_ready);
  // Set `serving` explicitly, because it defaults to true and some proxies ignore `ready`.
  if (!slice.is_ready) json::write_member(out, "serving", false);
  out += R"(}}],"ports":[)";
  for (const SlicePort& it : slice.ports) {
    out += out.back() == '[' ? "{" : ",{";
    json::write_member(out, "name", it.name);
    json::write_member(out, "port", it.number);
    json::write_member(out, "protocol", it.protocol);
    out += '}';
  }
  return out + "]}";
}

std::string patch_without_endpoints(const std::string& version) {
  std::string out = R"({"metadata":{)";
  json::write_member(out, "resourceVersion", version);
  return out + R"(},"endpoints":[]})";
}

std::string empty_endpoint_slice(const std::string& service, std::string_view address) {
  std::string out = R"({"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice")";
  json::write_member(out, "addressType", std::string{address.contains(':') ? "IPv6" : "IPv4"});
  out += R"(,"metadata":{)";
  json::write_member(out, "name", service);
  write_slice_labels(out, service);
  return out + "}}";
}

std::string parse_error_message(std::string_view json) {
  const auto tree = json::parse(json, response_bytes_max);
  return tree ? text_at(*tree, "/message") : "";
}

}  // namespace duckduckgoose::wire
