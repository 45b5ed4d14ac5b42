#include "kubernetes/slice_publisher.hpp"

#include <utility>

namespace duckduckgoose::kubernetes {

namespace {

constexpr Duration request_timeout = std::chrono::seconds{5};
constexpr Duration check_interval = std::chrono::seconds{5};
constexpr Duration retry_interval = std::chrono::seconds{1};
/// The maximum number of back-to-back writes: one creates the EndpointSlice, one might lose a race,
/// one sets the address, and one marks it as ready.
constexpr int quick_writes_max = 4;
/// How long to delay a write that would leave clients with no endpoint, in case another write
/// supersedes it. By default, kube-proxy applies at most one change per second, so each such write
/// could delay the next change.
constexpr Duration coalescing_time = std::chrono::seconds{1};
/// The maximum time for which a withdrawal can delay the pod's exit, including all retries.
constexpr Duration withdrawal_timeout = coalescing_time + std::chrono::seconds{2};
constexpr Duration withdrawal_backoff = std::chrono::milliseconds{200};

}  // namespace

SlicePublisher::SlicePublisher(net::Loop& loop, Log& log, ServiceSettings settings,
                               std::function<void()> on_change)
    : loop_{loop},
      log_{log},
      settings_{std::move(settings)},
      on_change_{std::move(on_change)},
      path_{"/apis/discovery.k8s.io/v1/namespaces/" + settings_.service.name_space +
            "/endpointslices/" + settings_.service.name},
      api_{loop, settings_.access, request_timeout} {}

void SlicePublisher::follow(const std::optional<Turn>& turn) {
  if (is_withdrawing_) return;
  const bool is_same_turn = turn && turn_ && turn->token == turn_->token;
  if (!turn && !turn_) return;
  const bool has_come_up = is_same_turn && turn->is_up && !turn_->is_up;
  if (is_same_turn && !has_come_up) return;
  turn_ = turn;
  is_published_ = false;
  unconfirmed_writes_ = 0;
  if (!is_same_turn) set_problem({});
  if (!is_busy_) read_after(turn && !turn->is_up ? coalescing_time : Duration{0});
}

void SlicePublisher::read() {
  if (!turn_) return read_to_withdraw();
  is_busy_ = true;
  api_.send({.target = path_}, [this](const ApiClient::Result& response) {
    is_busy_ = false;
    if (!turn_) return read_to_withdraw();
    if (response) {
      on_read(*response);
    } else {
      fail(response.error().message);
    }
  });
}

/// This pod's address is the local address of its connection to the API server.
void SlicePublisher::on_read(const net::ClientResponse& response) {
  if (response.status == 404) return create(response.local_address);
  if (response.status != 200) return fail(slice_error(response, "get").message);
  auto found = wire::parse_endpoint_slice(response.body);
  if (!found)
    return fail("the API server returned an invalid EndpointSlice: " + found.error().reason);
  if (found->token == written_token_) stored_token_ = written_token_;
  // If this pod has no value for a field, another program might fill it in. Ignore that value, or
  // the two would keep overwriting each other's changes.
  if (settings_.node.empty()) found->node.clear();
  if (settings_.pod.empty()) found->pod.clear();
  const wire::EndpointSlice wanted{.version = found->version,
                                   .service = settings_.service.name,
                                   .token = turn_->token,
                                   .addresses = {response.local_address},
                                   .is_ready = turn_->is_up,
                                   .node = settings_.node,
                                   .pod = settings_.pod,
                                   .ports = settings_.ports};
  const bool was_published = std::exchange(is_published_, *found == wanted);
  if (is_published_) {
    if (!was_published && wanted.is_ready) {
      log_.info("endpoint", "EndpointSlice " + settings_.service.text() +
                                " now points to this pod at " + response.local_address);
    }
    unconfirmed_writes_ = 0;
    read_after(check_interval);
    return set_problem({});
  }
  if (found->token > wanted.token) {
    return fail(
        "the Service's EndpointSlice has a higher fencing token than this pod; if no other pod is "
        "running the command, run `kubectl delete endpointslice " +
        settings_.service.name + "`");
  }
  written_token_ = wanted.token;
  const std::string patch = wire::patch_of(wanted, settings_.service.name_space);
  write({.method = "PATCH", .target = path_, .body = patch, .content_type = wire::merge_patch_type},
        "patch");
}

/// A server-side apply has no version, so it succeeds even if it arrives after a later pod's write.
/// That is harmless, because the request contains no endpoints or token. A POST would need the
/// `create` permission on all EndpointSlices in the namespace.
void SlicePublisher::create(const std::string& local_address) {
  is_published_ = false;
  const std::string target = path_ + "?fieldManager=duckduckgoose";
  const std::string slice = wire::empty_endpoint_slice(settings_.service.name, local_address);
  write(
      {.method = "PATCH", .target = target, .body = slice, .content_type = wire::apply_patch_type},
      "create");
}

void SlicePublisher::write(const net::ClientRequest& request, std::string_view verb) {
  is_busy_ = true;
  api_.send(request, [this, verb](const ApiClient::Result& response) {
    is_busy_ = false;
    if (!turn_) return read_to_withdraw();
    if (!response) return fail(response.error().message);
    const bool has_lost_race = response->status == 409;
    if (response->status / 100 != 2 && !has_lost_race) {
      return fail(slice_error(*response, verb).message);
    }
    if (unconfirmed_writes_ == quick_writes_max)
      return fail("another program keeps changing the Service's EndpointSlice");
    ++unconfirmed_writes_;
    read_after(Duration{0});
  });
}

/// Lets any in-flight request finish first. A cancelled write could still arrive after the next
/// read and leave this pod's address behind.
void SlicePublisher::withdraw(std::function<void()> done) {
  is_withdrawing_ = true;
  turn_.reset();
  if (written_token_ == Token{}) return done();
  on_withdrawn_ = std::move(done);
  remove_at_ = net::Loop::now() + coalescing_time;
  withdrawal_timer_ = loop_.timer_at(net::Loop::now() + withdrawal_timeout, [this] {
    end_withdrawal("the API server did not accept the change in time");
  });
  timer_.cancel();
  if (!is_busy_) read_to_withdraw();
}

void SlicePublisher::read_to_withdraw() {
  if (!on_withdrawn_) return;
  api_.send({.target = path_}, [this](const ApiClient::Result& response) {
    if (!response) return retry_withdrawal(response.error());
    if (response->status == 404) return end_withdrawal({});
    if (response->status != 200) return retry_withdrawal(slice_error(*response, "get"));
    const auto found = wire::parse_endpoint_slice(response->body);
    if (!found) return end_withdrawal(found.error().reason);
    const bool is_own = found->token != Token{} &&
                        (found->token == written_token_ || found->token == stored_token_);
    if (!is_own || found->addresses.empty()) return end_withdrawal({});
    if (net::Loop::now() < remove_at_) return read_after(withdrawal_backoff);
    remove_endpoints(found->version);
  });
}

void SlicePublisher::remove_endpoints(const std::string& version) {
  const std::string patch = wire::patch_without_endpoints(version);
  api_.send(
      {.method = "PATCH", .target = path_, .body = patch, .content_type = wire::merge_patch_type},
      [this](const ApiClient::Result& response) {
        if (!response) return retry_withdrawal(response.error());
        if (response->status != 200) return retry_withdrawal(slice_error(*response, "patch"));
        log_.info("endpoint", "removed this pod from EndpointSlice " + settings_.service.text());
        end_withdrawal({});
      });
}

void SlicePublisher::retry_withdrawal(const ApiError& error) {
  if (error.is_refusal()) {
    end_withdrawal(error.message);
  } else {
    read_after(withdrawal_backoff);
  }
}

void SlicePublisher::end_withdrawal(const std::string& failure) {
  if (!on_withdrawn_) return;
  if (!failure.empty()) {
    log_.warn("endpoint", "cannot remove this pod from EndpointSlice " + settings_.service.text() +
                              ": " + failure +
                              "; if no other pod takes over, delete the EndpointSlice, or clients "
                              "might reach the wrong pod");
  }
  std::exchange(on_withdrawn_, nullptr)();
}

/// A Service that already routes to this pod continues to do so while the API server is failing.
void SlicePublisher::fail(const std::string& why) {
  read_after(is_published_ ? check_interval : retry_interval);
  if (is_published_) return;
  std::string trouble =
      "Kubernetes Service " + settings_.service.text() + " might not route to this pod: " + why;
  log_.repeat(LogLevel::warn, "endpoint", "endpoint", trouble);
  set_problem(std::move(trouble));
}

/// Defers the callback to the event loop, because follow() is called during a supervisor step.
void SlicePublisher::set_problem(std::string trouble) {
  if (trouble == problem_) return;
  problem_ = std::move(trouble);
  change_timer_ = loop_.timer_at(net::Loop::now(), [this] { on_change_(); });
}

void SlicePublisher::read_after(Duration pause) {
  timer_ = loop_.timer_at(net::Loop::now() + pause, [this] { read(); });
}

ApiError SlicePublisher::slice_error(const net::ClientResponse& response,
                                     std::string_view verb) const {
  return response_error(
      response, {verb, "EndpointSlice " + settings_.service.text(), "get, patch and create"});
}

}  // namespace duckduckgoose::kubernetes
