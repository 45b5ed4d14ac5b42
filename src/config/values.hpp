#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "config/command_error.hpp"
#include "config/environment.hpp"
#include "config/option.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::config {

/// The value of an option, and where the value came from.
struct SettingValue {
  std::string text;
  std::string source;  ///< The origin, for error messages: "--port", "DUCK_PORT" or "default".
  bool operator==(const SettingValue&) const = default;
};

/// The option values. A flag overrides an environment variable, which overrides the default. The
/// error for an invalid value names its source.
class Values {
 public:
  /// The options on the command line, with their values. A flag without a value maps to "".
  using Flags = std::map<Opt, std::string>;

  Values(Flags flags, Environment environment);

  /// The value of an option, stripped of stray quotes and spaces if its Syntax is plain. None: it
  /// is set neither on the command line nor in the environment. A --host with an unexpanded
  /// placeholder, such as $(hostname), is treated as unset, because all nodes would otherwise have
  /// the same host.
  [[nodiscard]] std::optional<SettingValue> find(Opt opt) const;
  /// The value of an option exactly as it was written. None: no value was given.
  [[nodiscard]] std::optional<SettingValue> find_raw(Opt opt) const;
  /// True if the option is on the command line. Ignores its environment variable.
  [[nodiscard]] bool has_flag(Opt opt) const { return flags_.contains(opt); }
  [[nodiscard]] const Environment& environment() const { return environment_; }
  /// Returns the same command line, combined with another environment.
  [[nodiscard]] Values with_environment(Environment environment) const {
    return Values{flags_, std::move(environment)};
  }

  // The functions below fail if the value is invalid. None: no value was given.

  /// Reads a boolean option. A flag without a value on the command line means true. Any other value
  /// is parsed by parse_bool().
  [[nodiscard]] Expected<bool> is_on(Opt opt) const;
  [[nodiscard]] Expected<std::optional<Duration>> duration(Opt opt) const;
  [[nodiscard]] Expected<std::optional<wire::Address>> address(Opt opt) const;
  /// The items of a list, split by wire::split_list(). Empty: the option was not given.
  [[nodiscard]] Expected<std::vector<std::string>> list(Opt opt) const;
  /// Reads an option that has a fixed set of values, OptionSpec::choices. Returns the value in
  /// lower case.
  [[nodiscard]] Expected<std::optional<std::string>> choice(Opt opt) const;
  /// Reads an integer from `min` to `max`, or returns `fallback` if no value was given. Any other
  /// value fails with quoted_value_error() and `problem`.
  [[nodiscard]] Expected<int> number(Opt opt, int min, int max, int fallback,
                                     std::string_view problem) const;
  /// The value of --name. It has passed check_name(), so it is safe to use in a path or a URL.
  [[nodiscard]] Expected<std::optional<std::string>> name() const;
  /// The value of --port, 0 to 65535. The default is 4001.
  [[nodiscard]] Expected<std::uint16_t> port() const;

  /// The data directory: --data, or else $STATE_DIRECTORY, or else a directory named after the port
  /// under $XDG_STATE_HOME or ~/.local/state.
  [[nodiscard]] Expected<SettingValue> data_directory() const;
  /// The address of the node to contact: --node, or else localhost with port().
  [[nodiscard]] Expected<std::string> node_address() const;

 private:
  Flags flags_;
  Environment environment_;
};

/// True if the value contains something that a shell or a template should have expanded, such as
/// $(hostname), `hostname`, %H, {{ host }} or <host>. Such placeholders stay unexpanded in systemd,
/// Docker and Kubernetes configuration files, because no shell reads those files.
[[nodiscard]] bool is_placeholder(std::string_view value);

/// Explains why a path is probably not what the user meant. No shell reads systemd, Docker or
/// Podman files, so "~" is not expanded there and quotes might be kept. Empty: the path looks
/// right.
[[nodiscard]] std::string validate_path(std::string_view path);

/// Parses a decimal integer without a plus sign. None: `text` is not a number from `min` to `max`.
[[nodiscard]] std::optional<int> parse_integer(std::string_view text, int min, int max);

/// Builds the error for an invalid value: its source, such as "--port", followed by `rule`, which
/// says what is allowed. If the value contains a common mistake, such as a trailing comment, the
/// message points that out instead.
[[nodiscard]] std::unexpected<CommandError> invalid_value_error(const SettingValue& value,
                                                                std::string_view rule);

/// Like invalid_value_error(), but quotes the value and adds `problem`: "expected a number from 1
/// to 255".
[[nodiscard]] std::unexpected<CommandError> quoted_value_error(const SettingValue& value,
                                                               std::string_view problem);

/// Parses 1, true, yes, on, y, t or 0, false, no, off, n, f, in any case. None: any other word.
[[nodiscard]] std::optional<bool> parse_bool(std::string_view word);

/// Whether check_name() accepts uppercase letters in a service name. Commands that only query a
/// service accept them, because a program might have registered such a name through the library.
/// Commands that start a service reject them, because `Mail` on one machine would run at the same
/// time as `mail` on another.
enum class UppercasePolicy : std::uint8_t { refused, allowed };

/// Validates a name typed by the user. The error (exit code 2) states the rule and usually suggests
/// the intended name: `mail` for `mail.service` or `Mail`.
[[nodiscard]] Expected<void> check_name(const std::string& typed,
                                        UppercasePolicy uppercase = UppercasePolicy::refused,
                                        std::string_view prefix = "--name: invalid service name");

}  // namespace duckduckgoose::config
