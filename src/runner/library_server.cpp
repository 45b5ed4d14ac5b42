#include "runner/library_server.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <utility>

#include "datadir/fresh.hpp"
#include "datadir/version.hpp"
#include "os/apps_group.hpp"
#include "wire/duration.hpp"
#include "wire/input.hpp"
#include "wire/runner_protocol.hpp"

namespace duckduckgoose::runner {
namespace {

/// False if the permissions of a directory above `socket` already restrict who can connect.
bool can_all_users_reach(const std::filesystem::path& socket) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::path path = fs::canonical(socket, error); path.has_relative_path();) {
    path = path.parent_path();
    if ((fs::status(path, error).permissions() & fs::perms::others_exec) == fs::perms::none)
      return false;
  }
  return true;
}

/// Without the group, as in a container, there would be no way to admit another user.
bool is_admitted(const net::LocalConnection& peer, const std::string& socket) {
  constexpr std::uint32_t root = 0;
  if (peer.peer_uid() == root || peer.peer_uid() == geteuid()) return true;
  const auto group = os::apps_group_id();
  return !group || peer.peer_has_group(*group) || !can_all_users_reach(socket);
}

}  // namespace

LibraryServer::LibraryServer(net::Loop& loop, Log& log, const Settings& settings,
                             RunnerLeaseSource& lease_source, elector::LeaseElector& elector,
                             Listener listener)
    : loop_{loop},
      log_{log},
      settings_{settings},
      lease_source_{lease_source},
      elector_{elector},
      listener_{std::move(listener)},
      granter_{lease_source.promise()} {}

void LibraryServer::listen() {
  auto server = net::LocalServer::listen(loop_, settings_.external_store->library_socket,
                                         std::bind_front(&LibraryServer::accept, this));
  if (!server) return listener_.on_error(server.error());
  server_ = *std::move(server);
}

void LibraryServer::accept(std::unique_ptr<net::LocalConnection> connection) {
  constexpr std::size_t clients_max = 512;
  constexpr Duration hello_timeout = std::chrono::seconds{5};
  if (!connection) return listen();  // The socket was deleted.
  if (clients_.size() == clients_max) {
    return send_hello(*connection,
                      fmt::format("the sidecar has reached its limit of {} programs", clients_max));
  }
  Client& client = clients_.emplace_back(std::move(connection));
  const auto drop_client = [this, &client] { drop(client); };
  client.hello_timer = loop_.timer_at(net::Loop::now() + hello_timeout, drop_client);
  client.connection->listen(
      {.on_line = [this, &client](std::string_view text) { on_line(client, text); },
       .on_end = drop_client});
}

void LibraryServer::on_line(Client& client, std::string_view text) {
  const auto message = wire::decode_runner_message(text);
  if (!message) return drop(client);
  if (!client.hello) {
    if (const auto* const hello = std::get_if<names::RunnerHello>(&*message)) greet(client, *hello);
  } else if (const auto* const request = std::get_if<names::RunnerRequest>(&*message)) {
    respond(client, *request);
  } else if (const auto* const problem = std::get_if<names::Problem>(&*message)) {
    set_problem(client, *problem);
  }
}

/// An older connection of the same program might still deliver a stale `waits`, which would close a
/// grant that was made on the new connection.
void LibraryServer::greet(Client& client, const names::RunnerHello& hello) {
  const auto refusal = why_refuse(*client.connection, hello);
  send_hello(*client.connection, refusal);
  if (refusal) return drop(client);
  clients_.remove_if([&hello](const Client& it) { return it.hello && it.hello->run == hello.run; });
  client.hello = hello;
  client.hello_timer.cancel();
}

std::optional<std::string> LibraryServer::why_refuse(const net::LocalConnection& peer,
                                                     const names::RunnerHello& hello) const {
  if (!is_admitted(peer, settings_.external_store->library_socket))
    return std::string{os::not_in_apps_group}.append(os::dropped_group_advice);
  if (!hello.is_library())
    return "this socket belongs to a sidecar, which serves only programs that use the library";
  if (hello.name != settings_.name) {
    return fmt::format("the program joined service {}, but the sidecar is for service {}",
                       hello.name, settings_.name);
  }
  if (hello.delay <= lease_source_.promise() / 2) return std::nullopt;
  return fmt::format(
      "the takeover delay of {} is more than half the lease of {}; set DUCK_LEASE to at least {} "
      "in every sidecar",
      wire::to_text(hello.delay), wire::to_text(lease_source_.promise()),
      wire::to_text(2 * hello.delay));
}

void LibraryServer::send_hello(net::LocalConnection& connection,
                               const std::optional<std::string>& refusal) {
  connection.send(wire::encode_line(
      names::NodeHello{.version = std::string{datadir::program_version},
                       .id = NodeId{1},  // There is no node, but the protocol requires an ID.
                       .refused = refusal,
                       .delays = true,
                       .problems = true,
                       .failing = !problem().empty()}));
  if (!refusal) return;
  last_refusal_ = *refusal;
  log_.repeat(LogLevel::warn, "name", "refused program", "refused a program: " + *refusal);
}

void LibraryServer::respond(Client& client, const names::RunnerRequest& request) {
  constexpr std::size_t why_bytes_max = 512;  // A store's error can be of any length.
  names::RunnerResponse response = granter_.on_request(net::Loop::now(), *client.hello, request);
  elector_.set_granted_until(granter_.open_until());
  if (request.is == names::ClaimState::waits) last_refusal_.clear();
  response.goose = lease_source_.holder();
  if (!response.token) response.why = wire::truncated(listener_.describe(), why_bytes_max);
  client.connection->send(wire::encode_line(response));
  update_at(net::Loop::now());
}

void LibraryServer::set_problem(Client& client, const names::Problem& problem) {
  failures_ += problem.count + (problem.crashed ? 1 : 0);
  client.problem = problem.text;
  if (problem.text.empty()) return;
  log_.repeat(LogLevel::warn, "name", "problem", "the program reported a problem: " + problem.text);
}

std::string LibraryServer::problem() const {
  const auto client =
      std::ranges::find_if(clients_, [](const Client& it) { return !it.problem.empty(); });
  return client == clients_.end() ? "" : client->problem;
}

void LibraryServer::drop(Client& client) {
  if (client.hello) granter_.on_disconnect(client.hello->run);
  update_at(net::Loop::now());
  clients_.remove_if([&client](const Client& it) { return &it == &client; });
}

void LibraryServer::follow_lease() {
  granter_.follow(elector_, lease_source_.turn().is_active());
  const bool is_ending = granter_.activity(net::Loop::now()) == Activity::finishing;
  if (granter_.is_lease_unused() || is_ending) {
    for (const Client& it : clients_) {
      if (it.hello) it.connection->send(wire::encode_line(names::RunnerWakeup{}));
    }
  }
  update_at(net::Loop::now());
}

/// An update is always deferred, because the lease source might be in the middle of its own step.
void LibraryServer::update_at(Instant at) {
  timer_ = loop_.timer_at(at, [this] { update(); });
}

void LibraryServer::update() {
  const Instant now = net::Loop::now();
  if (const auto at = granter_.deadline(now)) update_at(*at);
  const auto why = granter_.why_release(now);
  if (why == ReleaseReason::lease_ran_low)
    log_.warn("lease", "the lease was not renewed in time, so the program's turn has ended");
  if (why) lease_source_.give_back(*why, {});
  if (activity_ == granter_.activity(now) && wants_lease_ == granter_.wants_lease(now)) return;
  const Activity before = std::exchange(activity_, granter_.activity(now));
  if (activity_ == Activity::lost && before != Activity::lost) {
    ++failures_;
    log_.warn("name",
              "a program disconnected during its turn; check whether it crashed or was killed");
  }
  wants_lease_ = granter_.wants_lease(now);
  listener_.on_change();
}

SidecarState describe_sidecar(const std::string& path, const std::string& name) {
  net::Loop loop;
  std::optional<std::string> sentence;
  bool is_failing = false;
  const auto on_line = [&](std::string_view text) {
    const auto message = wire::decode_node_message(text).value_or(wire::UnknownMessage{});
    if (const auto* const it = std::get_if<names::NodeHello>(&message)) {
      sentence = it->refused;
      is_failing = it->failing;
    }
    if (const auto* const it = std::get_if<names::RunnerResponse>(&message)) sentence = it->why;
    if (sentence) loop.stop();
  };
  const auto stop = [&loop] { loop.stop(); };
  const auto connection = net::LocalConnection::connect(loop, path, {on_line, stop});
  if (!connection) return {"no sidecar is listening on " + path};
  names::RunnerHello hello{.version = "library", .name = name};
  const std::uint64_t id = datadir::random_bits().value_or(0);
  std::memcpy(hello.run.data(), &id, sizeof id);
  connection->send(wire::encode_line(hello));
  connection->send(
      wire::encode_line(names::RunnerRequest{.number = 1, .is = names::ClaimState::over}));
  const net::Timer timer = loop.timer_at(net::Loop::now() + std::chrono::seconds{2}, stop);
  loop.run();
  return {sentence.value_or("the sidecar on " + path + " is not responding"), is_failing};
}

}  // namespace duckduckgoose::runner
