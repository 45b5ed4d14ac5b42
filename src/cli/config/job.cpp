#include "cli/config/job.hpp"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "cli/args/terminal.hpp"
#include "cli/config/check_options.hpp"
#include "names/messages.hpp"
#include "os/vip/address_guard.hpp"
#include "store/fresh.hpp"
#include "wire/address.hpp"
#include "wire/error.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {
namespace {

std::string text_of(const Values& values, Opt opt) {
  const auto given = values.find(opt);
  return given ? given->text : std::string{};
}

supervise::OnExit on_exit_of(std::string_view word) {
  if (word == "handover") return supervise::OnExit::handover;
  return word == "stop" ? supervise::OnExit::stop : supervise::OnExit::restart;
}

/// The most addresses in --vip. There is a limit because each node sends them to all others.
constexpr std::size_t addresses_max = 16;

/// Refuses --join with the virtual address: it leads to the present goose, and not always to the
/// same node.
Expected<void> check_join(const Values& values, const os::VirtualAddress& address) {
  const auto join = values.find(Opt::join);
  const auto nodes = join ? wire::parse_addresses(join->text) : std::vector<wire::Address>{};
  if (!nodes || std::ranges::find(*nodes, address.text, &wire::Address::host) == nodes->end()) {
    return {};
  }
  return bad_value(*join, address.text +
                              " is a virtual IP (--vip), which moves whenever the goose changes; "
                              "use the nodes' permanent addresses");
}

Expected<std::vector<os::VirtualAddress>> virtual_addresses(const ParsedCommand& call) {
  const Values& values = call.values;
  const auto words = values.list(Opt::vip);
  if (!words) return std::unexpected(words.error());
  if (words->size() > addresses_max) {
    return bad_value(
        *values.find(Opt::vip),
        fmt::format("too many virtual IPs: {} given, but the maximum is {}; split them across "
                    "several services, or route a whole subnet to one virtual IP",
                    words->size(), addresses_max));
  }
  std::vector<os::VirtualAddress> addresses;
  for (const std::string& word : *words) {
    const SettingValue given = *values.find(Opt::vip);
    auto address = os::parse_virtual_address(word);
    if (!address) {
      return bad_value(given, wire::quoted(word) + " " + address.error());
    }
    if (const auto can = check_join(values, *address); !can) return std::unexpected(can.error());
    const auto refuse_address = [&](int code, const std::string& why) {
      return std::unexpected(
          CliError{code, fmt::format("{} {}: {}", given.source, word, why), given.source});
    };
    const auto check = call.is_dry_run ? os::check_address_is_free : os::check_virtual_address;
    if (const auto can = check(*address); !can) {
      return refuse_address(exit_code::configuration, can.error());
    }
    // While the machine boots, the interface may still be missing. With this exit code the service
    // manager tries again.
    if (!os::has_interface(*address)) {
      return refuse_address(exit_code::try_again,
                            "this machine has no interface named " + address->interface);
    }
    address->is_guarded = !call.is_dry_run && os::AddressGuard::works_for(*address);
    addresses.push_back(*std::move(address));
  }
  return addresses;
}

void signal_only_first_process(supervise::JobSettings& settings) {
  settings.programs.kill_mode = os::KillMode::mixed;
  if (!os::stays_in_shell(settings.programs.command)) return;
  settings.warnings.emplace_back(
      "with DUCK_KILL_MODE=mixed, SIGTERM goes only to the shell that runs the command, so the "
      "programs it started are killed without a clean shutdown; put `exec` before the last "
      "program, as in CMD=cd /srv && exec celery worker");
}

/// Sets up the command for --warm, or says why that is not possible.
Expected<void> make_warm(supervise::JobSettings& settings, const Values& values) {
  os::Job& job = settings.programs;
  const auto refused = [](const char* why) { return refuse(exit_code::usage, "--warm {}", why); };
  if (!settings.has_command()) {
    return refused("requires a command; add one after --");
  }
  if (!values.find(Opt::name) && !values.find(Opt::elector)) {
    return refused(
        "requires --name or --elector; otherwise, restarting the node would also stop the command");
  }
  if (job.on_goose.empty() != job.on_duck.empty()) {
    return refused(
        "requires both --on-goose and --on-duck; if the command uses the duckduckgoose library "
        "instead of hooks, omit both");
  }
  if (settings.once || settings.on_exit != supervise::OnExit::restart) {
    return refused("always restarts the command, so it cannot be used with --once or --on-exit");
  }
  if (values.word(Opt::contain) == "pidns") {
    return refused("cannot be used with --contain pidns, which hides the command from the hooks");
  }
  if (job.on_goose.empty()) {  // the command uses the library
    // These hooks are simple commands, so they also run in an image without a shell.
    job.on_goose = shell_word(own_program()) + " turn begin";
    job.on_duck = shell_word(own_program()) + " turn end";
  }
  job.warm = settings.stop_timeout;
  return {};
}

Expected<Duration> takeover_delay_in(const Values& values) {
  const auto delay = values.duration(Opt::takeover_delay);
  if (!delay) return std::unexpected(delay.error());
  if (delay->value_or(Duration{0}) == Duration{0}) return Duration{0};
  const SettingValue given = *values.find(Opt::takeover_delay);
  if (**delay > names::delay_max) return refuse_value(given, "the maximum takeover delay is 5m");
  if (!values.find(Opt::elector)) return **delay;
  return bad_value(
      given,
      "a takeover delay is not supported with an external store; set DUCK_GRACE (--grace) to the "
      "time the service needs to stop, and DUCK_LEASE to at least twice that");
}

}  // namespace

Expected<void> check_program(const std::string& word) {
  auto can = os::check_program(word);
  if (can) return {};
  return refuse(can.error().exit_code, std::move(can.error().message));
}

Expected<os::Containment> containment_in(const ParsedCommand& call) {
  const auto word = call.values.word(Opt::contain);
  if (!word) return std::unexpected(word.error());
  auto wanted = *word ? os::parse_level(**word) : std::nullopt;
  if (call.is_dry_run) wanted = os::Level::sweep;  // The other levels create something.
  const auto run_id = store::random_bits();
  if (!run_id) return refuse(exit_code::disk, run_id.error().message);
  auto containment = os::Containment::choose(wanted, wire::hex_text(*run_id));
  if (containment) return *std::move(containment);
  if (!wanted || call.is_dry_run)
    return refuse(exit_code::configuration, std::move(containment.error()));
  return refuse(
      exit_code::configuration,
      "cannot use --contain {} on this machine: {}; choose another method or omit --contain",
      **word, containment.error());
}

bool wants_job(const ParsedCommand& call) {
  const auto is_given = [&call](Opt opt) { return !text_of(call.values, opt).empty(); };
  return !call.program.empty() || is_given(Opt::vip) || is_given(Opt::on_goose) ||
         is_given(Opt::on_duck) || is_given(Opt::health) || is_given(Opt::takeover_delay);
}

Expected<std::optional<supervise::JobSettings>> job_in(const ParsedCommand& call) {
  const Values& values = call.values;
  std::optional<std::string> on_exit, contain, kill_mode;
  std::optional<Duration> grace, stop_timeout, start_timeout;
  CheckOptions checks;
  bool once = false;
  bool is_warm = false;
  for (const auto& done :
       {put(values.word(Opt::on_exit), on_exit), put(values.is_on(Opt::once), once),
        put(values.is_on(Opt::warm), is_warm), put(values.duration(Opt::grace), grace),
        put(values.duration(Opt::stop_timeout), stop_timeout),
        put(values.duration(Opt::start_timeout), start_timeout),
        put(check_options_in(values), checks), put(values.word(Opt::kill_mode), kill_mode),
        put(values.word(Opt::contain), contain)}) {
    if (!done) return std::unexpected(done.error());
  }
  const auto delay = takeover_delay_in(values);
  if (!delay) return std::unexpected(delay.error());
  if (!wants_job(call)) return std::nullopt;
  if (!call.program.empty()) {
    if (auto can = check_program(call.program.front()); !can) return std::unexpected(can.error());
  }
  const auto addresses = virtual_addresses(call);
  if (!addresses) return std::unexpected(addresses.error());
  const auto containment = containment_in(call);
  if (!containment) return std::unexpected(containment.error());
  supervise::JobSettings settings{.programs = {.command = call.program,
                                               .on_goose = text_of(values, Opt::on_goose),
                                               .on_duck = text_of(values, Opt::on_duck),
                                               .health = checks.health,
                                               .addresses = *addresses,
                                               .containment = *containment},
                                  .on_exit = on_exit_of(on_exit.value_or("")),
                                  .once = once && !call.program.empty(),
                                  .grace = grace,
                                  .health_timeout = checks.timeout,
                                  .health_interval = checks.interval,
                                  .health_retries = checks.retries,
                                  .takeover_delay = *delay,
                                  .warnings = checks.warnings};
  if (stop_timeout) settings.stop_timeout = *stop_timeout;
  if (start_timeout) settings.start_timeout = *start_timeout;
  if (!checks.health.empty()) {
    settings.programs.health_output = std::make_shared<os::OutputPipe>();
    if (!settings.programs.health_output->open()) {
      return refuse(exit_code::system, os::last_error("pipe"));
    }
  }
  if (kill_mode == "mixed") signal_only_first_process(settings);
  if (const auto can = is_warm ? make_warm(settings, values) : Expected<void>{}; !can) {
    return std::unexpected(can.error());
  }
  return settings;
}

std::string own_program() {
  std::error_code error;
  return std::filesystem::read_symlink("/proc/self/exe", error);
}

}  // namespace duckduckgoose::cli
