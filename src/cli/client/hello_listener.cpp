#include "cli/client/hello_listener.hpp"

#include <filesystem>
#include <list>
#include <utility>

#include "cli/base/terminal.hpp"
#include "cli/client/installed_node.hpp"
#include "config/node_files.hpp"
#include "config/node_settings.hpp"
#include "net/server.hpp"
#include "node/context/preflight.hpp"
#include "node/peers/frame_link.hpp"
#include "node/peers/keyring.hpp"

namespace duckduckgoose::cli {
namespace {

/// Beyond this number of incoming links, the oldest one is dropped.
constexpr std::size_t incoming_links_max = 256;

/// The settings with which the stopped node listened, as far as this command can know them. They
/// come from the user, from the installed node's configuration file, or from the node's address.
Expected<node::Settings> settings_of_stopped_node(const Values& values, const Record& record,
                                                  const std::string& data) {
  std::error_code ignored;
  const bool is_installed = std::filesystem::equivalent(data, "/var/lib/duckduckgoose", ignored);
  Environment::Variables variables{{"DUCK_DATA", data}};
  for (const Opt opt : {Opt::port, Opt::listen, Opt::secret_file, Opt::insecure}) {
    const std::string variable{spec_of(opt).variable};
    if (const auto given = values.find(opt)) variables.emplace(variable, given->text);
    const auto installed = is_installed ? installed_setting(variable) : std::nullopt;
    if (installed) variables.emplace(variable, *installed);
  }
  const auto address = wire::parse_address(record.config.find(record.node.id)->address);
  // A router might forward the advertised port to a different one.
  const bool is_forwarded = is_installed && installed_setting("DUCK_ADVERTISE");
  if (address && !is_forwarded) variables.emplace("DUCK_PORT", std::to_string(address->port));
  return config::node_settings(
      values.with_environment(values.environment().with_changes({}, variables)));
}

/// Opens the stopped node's port, and loads its secret into `keyring`.
Expected<net::Server> listen_as_node(net::Loop& loop, const node::Settings& settings, NodeId id,
                                     node::Keyring& keyring) {
  const auto secret = node::read_secret(settings);
  if (!secret) return config::to_command_error(secret.error());
  if (*secret) keyring = node::Keyring{(*secret)->secrets, settings.insecure};
  keyring.certify(id, {"localhost"});
  auto server = net::Server::listen(loop, {.host = settings.listen, .port = settings.port});
  if (!server) return config::to_command_error(node::to_process_exit(server.error()));
  server->set_credentials(keyring.credentials());
  return *std::move(server);
}

}  // namespace

void listen_for_hellos(const Values& values, const Record& record, const std::string& data,
                       Duration time, const std::function<void(const wire::Hello&)>& on_hello) {
  bool has_warned = false;
  const auto warn = [&has_warned](const std::string& why) {
    if (std::exchange(has_warned, true)) return;
    print_error(
        "warning: cannot listen for voters behind NAT, so press Ctrl-C if one might still be "
        "running: " +
        why);
  };
  net::Loop loop;
  node::Keyring keyring;
  std::list<net::Link> links;
  const auto settings = settings_of_stopped_node(values, record, data);
  auto server = settings ? listen_as_node(loop, *settings, record.node.id, keyring)
                         : std::unexpected(settings.error());
  if (server) {
    if (!node::check_security(*settings))
      warn("there is no shared secret; if the cluster has one, set DUCK_SECRET_FILE");
    const auto on_request = [](const net::Request& /*request*/, net::Responder responder) {
      responder.answer(net::problem_response(503, "not_ready", "The node is stopped",
                                             "`duckduckgoose recover` is running on this node."));
    };
    const auto on_link = [&](net::Link link) {
      if (links.size() == incoming_links_max) links.pop_front();
      node::read_hello_only(links.emplace_back(std::move(link)),
                            "`duckduckgoose recover` is running on the peer", on_hello);
    };
    server->serve(on_request, on_link, [&](const net::Request& request) {
      auto refusal = keyring.refusal_of(request, trust::Action::peer);
      if (refusal)
        warn(
            "a node connected without the shared secret; if the cluster has none, set "
            "DUCK_INSECURE=yes");
      return refusal;
    });
  } else {
    warn(server.error().message);
  }
  const net::Timer timer = loop.timer_at(net::Loop::now() + time, [&loop] { loop.stop(); });
  loop.run();
}

}  // namespace duckduckgoose::cli
