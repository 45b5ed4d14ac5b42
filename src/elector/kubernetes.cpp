#include "elector/kubernetes.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "elector/lease_record.hpp"
#include "net/exchange.hpp"
#include "net/loop.hpp"
#include "os/exit_code.hpp"
#include "os/text_file.hpp"
#include "wire/lease.hpp"

namespace duckduckgoose::elector {

namespace {

using std::chrono::seconds;

/// A runner does not wait for so long. The API server itself gives up after this time.
constexpr Duration request_limit = std::chrono::minutes{1};

constexpr std::string_view version_key = "version=";

/// As Kubernetes names its objects. So a name needs no escapes in a URL.
bool is_object_name(std::string_view text) {
  constexpr std::size_t bytes_max = 253;
  constexpr std::string_view permitted = "abcdefghijklmnopqrstuvwxyz0123456789-.";
  return !text.empty() && text.size() <= bytes_max && text.front() != '.' && text.front() != '-' &&
         text.find_first_not_of(permitted) == std::string_view::npos;
}

std::unexpected<LeaseError> fail(int exit_code, std::string message) {
  return std::unexpected{LeaseError{exit_code, std::move(message)}};
}

/// The holderIdentity that belongs to a record. Other electors take a Lease whose holder is empty.
std::string holder_of(const LeaseRecord& record) {
  return record.holder.empty() && record.wait > Duration{0} ? "nobody" : record.holder;
}

/// None: the Lease is new.
std::optional<LeaseRecord> record_in(const wire::Lease& lease) {
  std::optional<LeaseRecord> record = parse_record(lease.record);
  if (record && lease.holder == holder_of(*record)) return record;
  LeaseRecord others{
      .holder = word_of(lease.holder),
      .wait = std::min(lease.duration, std::chrono::floor<seconds>(record_wait_max))};
  if (record) {
    others.token = record->token;
    others.wait = std::max(others.wait, record->wait);
  }
  return others.wait > Duration{0} ? std::optional{others} : std::nullopt;
}

/// The way on after an answer other than 200.
std::unexpected<LeaseError> refused(const LeasePlace& place, std::string_view verb,
                                    const net::ClientResponse& reply) {
  const std::string lease = "Lease " + place.space + "/" + place.name;
  std::string message = wire::message_in(reply.body);
  if (message.empty()) message = "status " + std::to_string(reply.status);
  switch (reply.status) {
    case 401:
      return fail(exit_code::unauthorised,
                  "the API server refuses the token of this pod; if this lasts, delete the pod");
    case 403:
      return fail(exit_code::unauthorised,
                  "this pod may not " + std::string{verb} + " the " + lease +
                      ": its service account needs a Role with the verbs get, watch and patch for "
                      "it: " +
                      message);
    case 404:
      return fail(exit_code::configuration,
                  "there is no " + lease + ": apply the manifest that has it");
    default:
      return fail(exit_code::try_again, "the API server does not " + std::string{verb} + " the " +
                                            lease + ": " + message);
  }
}

/// `verb` is the right that the request needs.
std::expected<std::string, LeaseError> ask(const LeasePlace& place, std::string_view verb,
                                           net::ClientRequest request) {
  std::string token = os::text_of_file(place.account + "/token", os::settings_bytes_max);
  token.resize(std::min(token.size(), token.find('\n')));
  const auto credentials =
      trust::Credentials::of_stranger(place.account + "/ca.crt", place.server.host);
  if (token.empty() || !credentials) {
    return fail(exit_code::configuration, "this pod has no service account: there is no " +
                                              place.account +
                                              (token.empty() ? "/token" : "/ca.crt"));
  }
  const std::string address = wire::to_text(place.server);
  request.address = address;
  request.credentials = &*credentials;
  request.token = token;
  const auto reply = net::exchange(request, request_limit);
  if (!reply) return fail(exit_code::try_again, "the API server " + reply.error().text());
  const bool is_conflict = reply->status == 409;  // another write was earlier
  if (reply->status != 200 && !is_conflict) return refused(place, verb, *reply);
  return reply->body;
}

std::string path_of(const LeasePlace& place) {
  return "/apis/coordination.k8s.io/v1/namespaces/" + place.space + "/leases";
}

}  // namespace

std::optional<LeasePlace> parse_lease_place(std::string_view text) {
  constexpr std::string_view scheme = "kubernetes:";
  const std::size_t slash = text.find('/');
  if (!text.starts_with(scheme) || slash == std::string_view::npos) return std::nullopt;
  const std::string_view space = text.substr(scheme.size(), slash - scheme.size());
  const std::string_view name = text.substr(slash + 1);
  if (!is_object_name(space) || !is_object_name(name)) return std::nullopt;
  return LeasePlace{
      .space = std::string{space}, .name = std::string{name}, .server = {}, .account = {}};
}

std::expected<std::string, LeaseError> read_lease(const LeasePlace& place) {
  const std::string target = path_of(place) + "/" + place.name;
  const auto body = ask(place, "get", {.target = target});
  if (!body) return body;
  const auto lease = wire::parse_lease(*body);
  if (!lease) {
    return fail(exit_code::try_again,
                "the API server answers with no Lease: " + lease.error().reason);
  }
  if (!lease->strategy.empty()) {
    return fail(exit_code::configuration, "Kubernetes itself chooses the holder of the Lease " +
                                              place.space + "/" + place.name +
                                              ": remove its spec.strategy, or use another Lease");
  }
  const std::optional<LeaseRecord> record = record_in(*lease);
  return (record ? to_text(*record) + "," : "") + std::string{version_key} + lease->version;
}

std::expected<void, LeaseError> swap_lease(const LeasePlace& place, std::string_view before,
                                           std::string_view after) {
  const std::size_t version = before.rfind(version_key);
  const auto record = parse_record(after);
  if (version == std::string_view::npos || !record) {
    return fail(exit_code::usage, "OLD is what `read` has printed, and NEW is a record");
  }
  const wire::Lease lease{
      .version = std::string{before.substr(version + version_key.size())},
      .record = std::string{after},
      .holder = holder_of(*record),
      .duration = std::max(seconds{1}, std::chrono::ceil<seconds>(record->wait))};
  using std::chrono::milliseconds;
  const std::string patch =
      patch_of(lease, wire::WallTime{milliseconds{record->token.value / 1000}},
               wire::WallTime{milliseconds{net::Loop::unix_ms()}});
  const std::string target = path_of(place) + "/" + place.name;
  const auto body = ask(place, "patch", {.method = "PATCH", .target = target, .body = patch});
  if (!body) return std::unexpected{body.error()};
  return {};
}

LeaseError watch_lease(const LeasePlace& place, const std::function<void()>& on_change) {
  // The API server ends each answer after 50 s, so a connection that is dead is noticed soon.
  const std::string target =
      path_of(place) + "?watch=1&timeoutSeconds=50&fieldSelector=metadata.name%3D" + place.name;
  for (;;) {
    const Instant began = net::Loop::now();
    const auto ended =
        ask(place, "watch", {.target = target, .on_part = [&](std::string_view) { on_change(); }});
    if (!ended) return ended.error();
    if (net::Loop::now() - began < seconds{1}) {
      return {exit_code::try_again, "the API server does not report changes of the Lease"};
    }
  }
}

}  // namespace duckduckgoose::elector
