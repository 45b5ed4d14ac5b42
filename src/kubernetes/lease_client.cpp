#include "kubernetes/lease_client.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "net/wall_clock.hpp"
#include "wire/kubernetes.hpp"

namespace duckduckgoose::kubernetes {

namespace {

using elector::LeaseRecord;
using std::chrono::seconds;

/// The holderIdentity for a record. Other electors take over a Lease whose holder is empty.
std::string holder_of(const LeaseRecord& record) {
  return record.holder.empty() && record.ttl > Duration{0} ? "nobody" : record.holder;
}

/// Returns the record in the Lease, or none if the Lease is new.
std::optional<LeaseRecord> record_in(const wire::Lease& lease) {
  std::optional<LeaseRecord> record = elector::parse_record(lease.record);
  if (record && lease.holder == holder_of(*record)) return record;
  LeaseRecord others{
      .holder = elector::sanitised(lease.holder),
      .ttl = std::min(lease.duration, std::chrono::floor<seconds>(elector::record_ttl_max))};
  if (record) {
    others.token = record->token;
    others.ttl = std::max(others.ttl, record->ttl);
  }
  return others.ttl > Duration{0} ? std::optional{others} : std::nullopt;
}

wire::Lease lease_with(const LeaseRecord& record, const std::string& text) {
  return {.record = text,
          .holder = holder_of(record),
          .duration = std::max(seconds{1}, std::chrono::ceil<seconds>(record.ttl))};
}

std::string leases_in(const std::string& name_space) {
  return "/apis/coordination.k8s.io/v1/namespaces/" + name_space + "/leases";
}

std::string path_of(const ObjectName& lease) {
  return leases_in(lease.name_space) + "/" + lease.name;
}

}  // namespace

std::optional<ObjectName> parse_lease_name(std::string_view text) {
  constexpr std::string_view scheme = "kubernetes:";
  if (!text.starts_with(scheme)) return std::nullopt;
  text.remove_prefix(scheme.size());
  ObjectName lease;
  if (const std::size_t slash = text.find('/'); slash != std::string_view::npos) {
    lease.name_space = text.substr(0, slash);
    text.remove_prefix(slash + 1);
    if (!is_object_name(lease.name_space)) return std::nullopt;
  }
  lease.name = text;
  return is_object_name(text) ? std::optional{lease} : std::nullopt;
}

void LeaseClient::read(OnRead on_read) {
  const std::string target = path_of(lease_);
  api_.send({.target = target}, [this, on_read = std::move(on_read)](ApiClient::Result response) {
    on_read(response ? parse_read_result(*response) : std::unexpected{response.error()});
  });
}

std::expected<elector::ReadResult, ApiError> LeaseClient::parse_read_result(
    const net::ClientResponse& response) const {
  if (response.status == 404) return {};
  if (response.status != 200) return std::unexpected{response_error(response, request_info("get"))};
  const auto lease = wire::parse_lease(response.body);
  if (!lease) {
    return std::unexpected{ApiError{
        exit_code::try_again, "the API server returned an invalid Lease: " + lease.error().reason}};
  }
  if (!lease->strategy.empty()) {
    return std::unexpected{
        ApiError{exit_code::configuration, "Lease " + lease_.text() +
                                               " is managed by Kubernetes because spec.strategy is "
                                               "set; remove that field, or use a different Lease"}};
  }
  return elector::ReadResult{.version = lease->version, .record = record_in(*lease)};
}

/// Uses PATCH, because a PUT would recreate a deleted Lease with a stale holder.
void LeaseClient::swap(const std::string& version, const LeaseRecord& record,
                       const std::string& text, OnEnd on_end) {
  wire::Lease lease = lease_with(record, text);
  lease.version = version;
  const std::string target = path_of(lease_);
  const std::string patch = patch_of(lease, acquired_at(record), wall_now());
  api_.send(
      {.method = "PATCH", .target = target, .body = patch, .content_type = wire::merge_patch_type},
      [this, on_end = std::move(on_end)](const ApiClient::Result& response) {
        if (!response) return on_end(response.error());
        const bool has_lost_race = response->status == 409;
        if (response->status == 200 || has_lost_race) return on_end(std::nullopt);
        on_end(response_error(*response, request_info("patch")));
      });
}

/// Uses PUT, which a Role can restrict to one name. A POST would need `create` on all Leases in the
/// namespace.
void LeaseClient::create(const LeaseRecord& record, OnEnd on_end) {
  const std::string target = path_of(lease_);
  const std::string lease = wire::new_lease_json(lease_.name, lease_with(record, to_text(record)),
                                                 acquired_at(record), wall_now());
  api_.send({.method = "PUT", .target = target, .body = lease},
            [this, on_end = std::move(on_end)](const ApiClient::Result& response) {
              if (!response) return on_end(response.error());
              const bool exists = response->status == 409 || response->status == 422;
              if (response->status == 201 || exists) return on_end(std::nullopt);
              if (response->status != 403)
                return on_end(response_error(*response, request_info("create")));
              ApiError error = not_found_error();
              error.message +=
                  ", or add the `update` and `create` verbs to this pod's Role so that the pod can "
                  "create the Lease";
              on_end(std::move(error));
            });
}

void LeaseClient::watch(std::function<void()> on_change, std::function<void(ApiError)> on_failure) {
  const std::string target = leases_in(lease_.name_space) +
                             "?watch=1&timeoutSeconds=50&fieldSelector=metadata.name%3D" +
                             lease_.name;
  const auto on_part = [on_change](std::string_view /*events*/) { on_change(); };
  api_.send({.target = target, .on_part = on_part},
            [this, began = net::Loop::now(), on_change = std::move(on_change),
             on_failure = std::move(on_failure)](const ApiClient::Result& response) {
              if (!response) return on_failure(response.error());
              if (response->status != 200)
                return on_failure(response_error(*response, request_info("watch")));
              if (net::Loop::now() - began >= seconds{1}) return watch(on_change, on_failure);
              on_failure({exit_code::try_again, "the API server closed the watch on the Lease"});
            });
}

RequestInfo LeaseClient::request_info(std::string_view verb) const {
  return {verb, "Lease " + lease_.text(), "get, watch and patch"};
}

}  // namespace duckduckgoose::kubernetes
