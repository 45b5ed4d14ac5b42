#include "cli/commands/commands.hpp"

#include <string>
#include <utility>

#include "cli/args/terminal.hpp"
#include "elector/kubernetes.hpp"

namespace duckduckgoose::cli {
namespace {

Expected<elector::LeasePlace> lease_in(const ParsedCommand& call) {
  const std::string& store = call.arguments.front();
  auto lease = elector::parse_lease_place(store);
  if (!lease) {
    return refuse(exit_code::usage, wire::quoted(store) +
                                        " is no store: type kubernetes:NAMESPACE/NAME, such as "
                                        "kubernetes:default/mail");
  }
  const Environment& environment = call.values.environment();
  const auto host = environment.find("KUBERNETES_SERVICE_HOST");
  const auto port = wire::parse_port(environment.find("KUBERNETES_SERVICE_PORT").value_or(""));
  if (!host || !port) {
    return refuse(exit_code::configuration,
                  "this is no pod of Kubernetes: KUBERNETES_SERVICE_HOST and "
                  "KUBERNETES_SERVICE_PORT do not name its API server");
  }
  lease->server = {.host = *host, .port = *port};
  lease->account = "/var/run/secrets/kubernetes.io/serviceaccount";
  return *std::move(lease);
}

}  // namespace

Expected<int> run_store(const ParsedCommand& call) {
  const auto place = lease_in(call);
  if (!place) return std::unexpected(place.error());
  const std::string& what = call.arguments.at(1);
  std::expected<void, elector::LeaseError> done;
  if (what == "read") {
    const auto record = elector::read_lease(*place);
    if (record) print_line(*record);
    if (!record) done = std::unexpected(record.error());
  } else if (what == "swap") {
    done = elector::swap_lease(*place, call.arguments.at(2), call.arguments.at(3));
  } else if (what == "watch") {
    done = std::unexpected(elector::watch_lease(*place, [] { print_line("changed"); }));
  } else {
    return refuse(exit_code::usage, wire::quoted(what) + " is none of read, swap and watch");
  }
  if (!done) return refuse(done.error().exit_code, std::move(done.error().message));
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
