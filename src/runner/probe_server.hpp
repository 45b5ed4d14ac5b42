#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "names/runner_protocol.hpp"
#include "net/server.hpp"
#include "runner/runner_lease_source.hpp"
#include "wire/store_status.hpp"

namespace duckduckgoose::runner {

/// The state of a runner with an external store, as reported to probes and Prometheus.
struct ProbeState {
  /// Why the container should restart, as a sentence. Empty: the runner is healthy.
  std::string why_unhealthy{};
  /// Why this machine is neither active nor able to take over, as a sentence. Empty: it is ready.
  std::string why_unready{};
  names::ServiceState state = names::ServiceState::starting;
  bool has_lease = false;
  bool is_running = false;         ///< The command is running here, and its check has passed.
  bool has_trouble = false;        ///< See names::Report::trouble.
  bool is_store_healthy = false;   ///< The store is responding and accepting this runner's writes.
  bool is_store_refusing = false;  ///< The store has refused the last request.
  bool expects_spare = true;       ///< The value of --expect-spare.
  std::uint64_t failures = 0;      ///< How many times the command or a program has failed.
};

/// The HTTP server for --probe-port. It serves /healthz, /readyz, /metrics, /names/NAME/status and
/// /names/NAME/goose on all addresses, and grants holds over loopback.
class ProbeServer {
 public:
  /// `name` is the name of the service. `lease_source` must outlive this object. `state` is called
  /// for each request.
  ProbeServer(std::string name, RunnerLeaseSource& lease_source, std::function<ProbeState()> state)
      : name_{std::move(name)}, lease_source_{lease_source}, get_state_{std::move(state)} {}
  ProbeServer(const ProbeServer&) = delete;
  ProbeServer& operator=(const ProbeServer&) = delete;

  [[nodiscard]] std::expected<void, net::ListenError> listen(net::Loop& loop, std::uint16_t port);

 private:
  [[nodiscard]] net::Response response_for(const net::Request& request) const;
  [[nodiscard]] net::Response status_response(const net::Request& request) const;
  [[nodiscard]] net::Response goose_response() const;
  [[nodiscard]] wire::StoreStatus status() const;
  [[nodiscard]] net::Response response_with(const wire::StoreStatus& status) const;
  [[nodiscard]] std::string metrics(wire::MetricsFormat format) const;

  std::string name_;
  RunnerLeaseSource& lease_source_;
  std::function<ProbeState()> get_state_;
  std::optional<net::Server> server_;
};

}  // namespace duckduckgoose::runner
