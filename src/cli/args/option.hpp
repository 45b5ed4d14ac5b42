#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace duckduckgoose::cli {

/// All options of the program.
enum class Opt : std::uint8_t {
  port,
  listen,
  join,
  expect,
  alone,
  cluster,
  advertise,
  data,
  promise,
  witness,
  host,
  priority,
  observer,
  allowed_hosts,
  log_level,
  log_format,
  leave_on_stop,
  confirm,
  no_keeper,
  insecure,
  secret_file,
  role,
  vip,
  on_goose,
  on_duck,
  health,
  health_timeout,
  on_change,
  grace,
  stop_timeout,
  start_timeout,
  kill_mode,
  contain,
  on_exit,
  once,
  warm,
  elector,
  lease,
  exit_code,
  node,
  name,
  all,
  timeout,
  json,
  quiet,
  goose,
  any,
  to,
  because,
  limit,
  since,
  nodes,
  show_once,
  help,
};

/// One option. The command line, the environment, the help and the completions are made from it.
struct OptionSpec {
  Opt opt{};
  std::string_view flag{};          ///< "--port"
  std::string_view variable{};      ///< "DUCK_PORT". Empty: only the command line can set it.
  std::string_view value{};         ///< "PORT". Empty: the flag has no value.
  std::string_view summary{};       ///< One line.
  std::string_view default_text{};  ///< For the help. Empty: there is no default.
  /// The words to choose from, with blanks between them. Empty: any text.
  std::string_view words{};
  std::string_view short_flag{};  ///< "-h". Empty: there is none.

  [[nodiscard]] bool has_value() const { return !value.empty(); }
};

[[nodiscard]] std::span<const OptionSpec> all_options();
[[nodiscard]] const OptionSpec& spec_of(Opt opt);

/// The options of "be a node". All of them can also come from the environment.
[[nodiscard]] std::span<const Opt> node_options();

/// More options of a node: for the programs that it runs, and for the command of `run`.
[[nodiscard]] std::span<const Opt> work_options();
[[nodiscard]] std::span<const Opt> run_options();
/// The work options whose value is a command for a shell.
[[nodiscard]] std::span<const Opt> hook_options();

/// Commands, paths, reasons and names of clusters are used as they were written. All other values
/// go through wire::normalize() first.
[[nodiscard]] bool is_verbatim(Opt opt);

}  // namespace duckduckgoose::cli
