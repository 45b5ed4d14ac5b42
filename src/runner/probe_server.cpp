#include "runner/probe_server.hpp"

#include <utility>

#include "datadir/version.hpp"
#include "wire/runner_status.hpp"

namespace duckduckgoose::runner {

namespace {

/// Enough for the kubelet and a few Prometheus servers. At the limit, the oldest idle connection is
/// closed.
constexpr std::size_t probe_connections_max = 64;

net::Response no_such_path() {
  return net::problem_response(404, "not_found", "No such path",
                               "A runner serves only /healthz, /readyz and /metrics.");
}

net::Response verdict(const std::string& good, std::string_view type, const std::string& why_not) {
  if (why_not.empty()) return {.body = good + "\n", .content_type = "text/plain; charset=utf-8"};
  return net::problem_response(503, type, "This runner is not " + good, why_not);
}

}  // namespace

std::expected<void, net::ListenError> ProbeServer::listen(net::Loop& loop, std::uint16_t port) {
  auto server = net::Server::listen(
      loop, {.host = "::", .port = port, .limits = {.connections_max = probe_connections_max}});
  if (!server) return std::unexpected{std::move(server.error())};
  server_ = *std::move(server);
  server_->serve([this](const net::Request& request,
                        net::Responder responder) { responder.answer(response_for(request)); },
                 {}, [](const net::Request& /*upgrade*/) { return no_such_path(); });
  return {};
}

net::Response ProbeServer::response_for(const net::Request& request) const {
  if (request.method != net::Method::get && request.method != net::Method::head) {
    net::Response refusal = net::problem_response(405, "method_not_allowed", "Method not allowed",
                                                  "A runner accepts only GET and HEAD.");
    refusal.headers.emplace_back("Allow", "GET, HEAD");
    return refusal;
  }
  if (request.path() == "/healthz")
    return verdict("healthy", "not_healthy", get_state_().why_unhealthy);
  if (request.path() == "/readyz") return verdict("ready", "not_ready", get_state_().why_unready);
  if (request.path() != "/metrics") return no_such_path();
  using enum wire::MetricsFormat;
  const wire::MetricsFormat format = request.accepts_openmetrics ? openmetrics : prometheus;
  return {.body = metrics(format), .content_type = content_type_of(format)};
}

std::string ProbeServer::metrics(wire::MetricsFormat format) const {
  const ProbeState it = get_state_();
  wire::MetricsWriter out{format};
  const auto gauge = [&](const wire::Metric& metric, bool value) {
    out.gauge(metric).add(value, {{"name", name_}});
  };
  out.gauge("duckduckgoose_build_info", "Always 1; the label holds the DuckDuckGoose version.")
      .add(1, {{"version", datadir::program_version}});
  gauge(wire::is_goose_metric, it.has_lease);
  gauge(wire::healthy_metric, !it.has_trouble);
  gauge(wire::running_metric, it.is_running);
  gauge(wire::spare_metric, !it.has_lease && it.why_unready.empty());
  gauge(wire::expects_spare_metric, it.expects_spare);
  out.gauge(wire::state_metric).add(1, {{"name", name_}, {"state", wire::enum_name(it.state)}});
  out.counter("duckduckgoose_name_failures_total",
              "Number of times the command has failed on this machine.")
      .add(it.failures, {{"name", name_}});
  gauge({"duckduckgoose_store_up", "1 if the external store is responding and accepting writes."},
        it.is_store_healthy);
  gauge({"duckduckgoose_store_refuses",
         "1 if the external store is rejecting requests because an access token, a permission or "
         "the Kubernetes Lease is missing."},
        it.is_store_refusing);
  return std::move(out).finish();
}

}  // namespace duckduckgoose::runner
