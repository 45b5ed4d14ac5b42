#include <csignal>
#include <cstdio>
#include <string>
#include <vector>

#include "base/state_machine.hpp"
#include "cli/base/terminal.hpp"
#include "cli/base/vocabulary.hpp"
#include "cli/client/installed_node.hpp"
#include "cli/commands/commands.hpp"
#include "cli/dispatch/dispatch.hpp"
#include "config/elector_store.hpp"
#include "config/error_output.hpp"
#include "os/process/program.hpp"
#include "wire/input.hpp"

namespace cli = duckduckgoose::cli;
namespace config = duckduckgoose::config;
namespace exit_code = duckduckgoose::exit_code;
using duckduckgoose::LogLevel;

namespace {

/// A full disk might have truncated the output, such as a key that was redirected to a file.
int success_if_printed() {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return exit_code::success;
  config::print_error("cannot write to standard output");
  return exit_code::disk;
}

/// Makes the os::reopen_signals signals harmless until the keeper starts reading them, because
/// logrotate might send one while the node is starting. Uses an empty handler, because SIG_IGN
/// would be taken to mean that the signals must stay ignored, as under nohup(1).
void survive_signals_for_services() {
  for (const int it : duckduckgoose::os::reopen_signals) {
    if (std::signal(it, [](int) {}) == SIG_IGN) std::signal(it, SIG_IGN);
  }
}

}  // namespace

int main(int argc, char** argv) {
#ifdef NDEBUG
  duckduckgoose::transition_observer = nullptr;
  duckduckgoose::aborts_on_violation = false;
#endif
  const std::vector<std::string> args{argv + (argc > 0 ? 1 : 0), argv + argc};
  if (const auto exit_code = cli::run_hidden_command(args)) return *exit_code;
  const bool is_node = args.empty() || args.front().starts_with('-') ||
                       duckduckgoose::wire::iequals(args.front(), "run");
  if (is_node && !cli::has_terminal()) survive_signals_for_services();
  const config::Environment environment = config::Environment::from_process();
  auto call = cli::parse(args, environment);
  if (!call) {
    const bool is_command = !args.empty() && !args.front().starts_with('-');
    config::print_problem(cli::find_command(is_command ? args.front() : ""),
                          config::Values{{}, environment}, LogLevel::error, call.error().message);
    return call.error().exit_code;
  }
  call->main_args = {argv, argv + argc};
  if (call->help) {
    std::fputs(cli::help_text(call->command, *call->help).c_str(), stdout);
    return success_if_printed();
  }
  const auto report_problem = [&call](LogLevel level, const std::string& message) {
    config::print_problem(&call->command, call->values, level, message);
  };
  for (const std::string& message : environment.warnings()) report_problem(LogLevel::warn, message);
  const std::string unused_store = config::find_store(*call);
  cli::find_installed_node(*call);
  auto done = call->command.run(*call);
  if (done) return *done == exit_code::success ? success_if_printed() : *done;
  if (done.error().message.empty()) return done.error().exit_code;
  if (done.error().exit_code == exit_code::no_node) {
    done.error().message += cli::other_ports_hint(*call) + unused_store;
  }
  const bool is_misused = done.error().exit_code == exit_code::usage;
  if (is_misused || !call->values.has_flag(config::Opt::quiet)) {
    report_problem(LogLevel::error, done.error().message);
  }
  return done.error().exit_code;
}
