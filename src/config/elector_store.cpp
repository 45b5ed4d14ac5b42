#include "config/elector_store.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "config/kubernetes.hpp"
#include "config/workload.hpp"
#include "datadir/fresh.hpp"
#include "os/diagnostics.hpp"
#include "os/process/program.hpp"
#include "runner/lease_releaser.hpp"
#include "wire/error.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::config {
namespace {

constexpr std::string_view script = "script:";

Expected<Duration> lease_time_in(const Values& values) {
  const auto given = values.find(Opt::lease);
  const auto wait = values.duration(Opt::lease);
  if (!wait) return std::unexpected(wait.error());
  if (!*wait) return elector::lease_ttl_default;
  if (**wait >= elector::lease_ttl_min && **wait <= elector::lease_ttl_max) return **wait;
  return quoted_value_error(
      *given, "the lease duration must be between 5s and 10m, and the same on all machines");
}

std::string name_of_machine() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

/// Creates the socket that the keeper connects to when its runner has died and the record can be
/// freed. The listener is in the keeper's own process, but a socket means that the keeper needs
/// only one mechanism for reporting a runner's death.
Descriptor make_mailbox(std::string& location) {
  Descriptor made{socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  auto* const its = reinterpret_cast<sockaddr*>(&address);
  socklen_t bytes = sizeof address.sun_family;  // the kernel chooses a name
  const bool is_open = bind(made.get(), its, bytes) == 0 && listen(made.get(), 1) == 0;
  bytes = sizeof address;
  if (!is_open || getsockname(made.get(), its, &bytes) != 0) return {};
  location.assign(reinterpret_cast<const char*>(&address), bytes);
  return made;
}

}  // namespace

Expected<void> check_not_url(const SettingValue& location) {
  const std::size_t end = location.text.find("://");
  if (end == std::string::npos || location.text.starts_with("script://")) return {};
  const SettingValue scheme{.text = location.text.substr(0, end) + "://...",
                            .source = location.source};
  return quoted_value_error(
      scheme,
      "expected script:FILE, not a URL; use the script for your store, such as "
      "script:/usr/share/duckduckgoose/electors/postgresql.sh, and set the variables that its "
      "header lists");
}

Expected<std::optional<Elector>> Elector::from_command(const ParsedCommand& call) {
  const auto given = call.values.find(Opt::elector);
  if (!given) {
    if (!call.values.has_flag(Opt::lease)) return std::nullopt;
    return refuse(exit_code::usage,
                  "--lease requires --elector; for a cluster of nodes, set the election timeout "
                  "with `duckduckgoose set promise` instead");
  }
  if (auto valid = check_not_url(*given); !valid) return std::unexpected(valid.error());
  const auto name = call.values.find(Opt::name);
  Elector it;
  it.location_ = given->text;
  const auto lease = read_lease_name(given->text);
  if (!lease) return std::unexpected(lease.error());
  if (*lease) {
    if (name && name->text != (*lease)->name) {
      return refuse(
          exit_code::usage,
          "--name {} conflicts with {}: the service is named after the Lease, so omit --name",
          name->text, it.location_);
    }
    // A sidecar creates its Lease only after a program has joined, so `status` must not treat a
    // missing Lease as an error there.
    const bool has_sidecar = call.values.find(Opt::library_socket).has_value();
    it.kubernetes_ = {.access = read_api_access(call.values.environment()),
                      .lease = **lease,
                      .may_create = call.command.takes_program || has_sidecar};
  } else if (given->text.starts_with(script)) {
    const std::string path = given->text.substr(script.size());
    if (const std::string problem = validate_path(path); !problem.empty()) {
      return invalid_value_error(*given, wire::quoted(given->text) + " " + problem);
    }
    if (!name) {
      return refuse(exit_code::usage,
                    "--elector script:FILE requires --name to select the lease record, for example "
                    "--name mail");
    }
    it.file_.name = name->text;
    it.file_.argv = {std::filesystem::absolute(path).lexically_normal()};
    if (auto can = check_program(it.file_.argv.front()); !can) return std::unexpected(can.error());
  } else {
    return quoted_value_error(
        *given,
        "expected kubernetes:LEASE, kubernetes:NAMESPACE/LEASE or, for any other "
        "store, script:FILE");
  }
  const auto wait = lease_time_in(call.values);
  if (!wait) return std::unexpected(wait.error());
  it.lease_ = *wait;
  it.file_.timeout = elector::script_timeout(*wait);
  it.file_.main_args = call.main_args;
  if (call.command.takes(Opt::probe_port) && call.values.find(Opt::probe_port)) {
    const auto port = call.values.number(Opt::probe_port, 1, UINT16_MAX, 0,
                                         "expected a port number from 1 to 65535");
    if (!port) return std::unexpected(port.error());
    it.probe_port_ = static_cast<std::uint16_t>(*port);
  }
  it.library_socket_ = call.values.find(Opt::library_socket).value_or(SettingValue{}).text;
  return it;
}

void Elector::add_store_variables(const StoreConfig& store, const Environment& environment) {
  if (store.location != location_) return;
  for (const auto& [name, value] : store.variables) os::set_variable(file_.variables, name, value);
  if (kubernetes_)
    kubernetes_->access = read_api_access(environment.with_changes({}, store.variables));
}

Expected<void> Elector::start_script() {
  if (kubernetes_) return {};
  const auto run_id = datadir::random_bits();
  if (!run_id) return refuse(exit_code::disk, run_id.error().message);
  file_.run_id = wire::hex_text(*run_id);
  auto channels = elector::start_script(file_);
  if (!channels)
    return refuse(exit_code::try_again, "cannot run {}: {}", location_, channels.error());
  channels_ = *std::move(channels);
  return {};
}

Expected<runner::StoreSettings> Elector::start() {
  if (auto started = start_script(); !started) return std::unexpected(started.error());
  if (kubernetes_) kubernetes_->timeout = elector::api_timeout(lease_);
  runner::StoreSettings store{
      .location = kubernetes_ ? "kubernetes:" + kubernetes_->lease.text() : location_,
      .machine = name_of_machine(),
      .ttl = lease_,
      .open = std::bind_front(&Elector::open_store, this),
      .release_address = {},
      .probe_port = probe_port_,
      .library_socket = library_socket_};
  mailbox_ = make_mailbox(store.release_address);
  if (!mailbox_.is_open()) return refuse(exit_code::system, os::last_error("socket"));
  return store;
}

std::unique_ptr<elector::Store> Elector::open_store(net::Loop& loop,
                                                    elector::StoreListener listener) {
  if (kubernetes_) {
    return std::make_unique<kubernetes::LeaseStore>(loop, *kubernetes_, std::move(listener));
  }
  return std::make_unique<elector::Script>(loop, std::move(channels_), file_.timeout,
                                           std::move(listener));
}

std::function<bool()> Elector::open_lock(std::vector<std::string>& directories) {
  for (const std::string& directory : directories) {
    std::error_code ignored;  // the runner reports the error
    std::filesystem::create_directories(std::filesystem::path{directory}.parent_path(), ignored);
    mkdir(directory.c_str(), S_IRWXU);
    const std::string path = directory + "/keeper";
    lock_ = Descriptor{open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR)};
    if (!lock_.is_open()) continue;
    directories = {std::string{directory}};
    return [this] { return flock(lock_.get(), LOCK_EX | LOCK_NB) == 0; };
  }
  return {};
}

void Elector::release_lease(const runner::StoreSettings& store, const std::string& run_id,
                            const std::function<void(const std::string& message)>& log_error) {
  const bool has_mail = Descriptor{accept(mailbox_.get(), nullptr, nullptr)}.is_open();
  // The dead runner's helper processes might still be handling a request. They exit now.
  if (!has_mail || !start_script()) return;
  net::Loop loop;
  sigset_t stops;
  sigemptyset(&stops);
  for (const int it : {SIGINT, SIGTERM}) sigaddset(&stops, it);
  pthread_sigmask(SIG_UNBLOCK, &stops, nullptr);  // the keeper blocked them
  loop.on_signal([&loop](int /*signal*/) { loop.stop(); });
  const runner::LeaseReleaser free{loop, store, run_id, log_error, [&loop] { loop.stop(); }};
  loop.run();
}

Expected<void> check_library_socket(const ParsedCommand& call) {
  const auto given = call.values.find(Opt::library_socket);
  if (!given) return {};
  if (!call.values.find(Opt::elector)) {
    return invalid_value_error(
        *given, "this option requires --elector; without a store, the node serves the library");
  }
  if (!call.program.empty()) {
    return invalid_value_error(*given,
                               "this option is for a sidecar, which runs no command; start "
                               "your program separately");
  }
  if (given->text.starts_with('/') && !given->text.ends_with('/') &&
      given->text.size() < sizeof(sockaddr_un::sun_path))
    return {};
  return quoted_value_error(*given,
                            "expected an absolute path of at most 107 bytes, such as "
                            "/run/duckduckgoose/4001.sock");
}

std::string find_store(ParsedCommand& call) {
  const Values& values = call.values;
  if (call.command.takes_program || !call.command.takes(Opt::elector)) return {};
  // The argument is the node to query for `status`, but the target machine for `handover`.
  const bool names_node = values.has_flag(Opt::node) || values.has_flag(Opt::port) ||
                          (!call.command.takes(Opt::to) && !call.arguments.front().empty());
  const auto name = values.name();
  if (names_node || values.find(Opt::elector) || !name || !*name) return {};
  const auto store = read_trusted_store(**name);
  if (!store) return "; " + store.error();
  if (store->location.empty()) return {};
  Environment::Variables settings{{"DUCK_ELECTOR", store->location}};
  if (!store->lease.empty()) settings.emplace("DUCK_LEASE", store->lease);
  call.values = values.with_environment(values.environment().with_changes({}, settings));
  return {};
}

}  // namespace duckduckgoose::config
