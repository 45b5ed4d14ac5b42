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
  health_interval,
  health_retries,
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
  probe_port,
  kubernetes_service,
  kubernetes_node,
  kubernetes_pod,
  unit,
  takeover_delay,
  ready,
  expect_spare,
  exit_code,
  node,
  name,
  all,
  timeout,
  json,
  quiet,
  goose,
  any,
  running,
  to,
  because,
  limit,
  since,
  nodes,
  show_once,
  help,
  count,  ///< Not an option: the number of options. It must stay last.
};

/// The description of one option. The parser, the help and the completions are made from the table
/// of these in option.cpp.
struct OptionSpec {
  Opt opt{};
  std::string_view flag{};  ///< The long flag, such as "--port".
  /// The environment variable that also sets the option, such as "DUCK_PORT". Empty: only the
  /// command line can set the option.
  std::string_view variable{};
  /// The placeholder for the value in the help, such as "PORT". Empty: the flag takes no value.
  std::string_view value{};
  /// The line for `-h` and shell completion, without a full stop.
  std::string_view summary{};
  std::string_view details{};       ///< The sentences that follow the summary in `--help`, if any.
  std::string_view default_text{};  ///< The default as the help shows it. Empty: there is none.
  /// The allowed values, separated by blanks. Empty: any text is allowed.
  std::string_view words{};
  std::string_view short_flag{};  ///< The short flag, such as "-h". Empty: there is none.

  [[nodiscard]] bool has_value() const { return !value.empty(); }
};

[[nodiscard]] std::span<const OptionSpec> all_options();
[[nodiscard]] const OptionSpec& spec_of(Opt opt);

/// The options that configure a node. Each of them also has an environment variable.
[[nodiscard]] std::span<const Opt> node_options();

/// The options that say what a machine does while it is the goose or has a name: virtual addresses,
/// hooks, the health check, and their timeouts.
[[nodiscard]] std::span<const Opt> work_options();
/// The options that only `duckduckgoose run` has, such as --once and --elector.
[[nodiscard]] std::span<const Opt> run_options();
/// The options that only a service has (`run --name`), such as --ready.
[[nodiscard]] std::span<const Opt> service_options();
/// The options whose value is a shell command, such as --on-goose.
[[nodiscard]] std::span<const Opt> hook_options();

/// True for options whose value is used as it was written: commands, paths, reasons and names of
/// clusters. All other values go through wire::normalize() first.
[[nodiscard]] bool is_verbatim(Opt opt);

}  // namespace duckduckgoose::cli
