#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "cli/args/cli_error.hpp"
#include "cli/args/environment.hpp"
#include "cli/args/option.hpp"
#include "wire/address.hpp"

namespace duckduckgoose::cli {

/// A value and its source: "--port", "DUCK_PORT" or "default".
struct SettingValue {
  std::string text;
  std::string source;
  bool operator==(const SettingValue&) const = default;
};

/// The values of the options. A flag wins over the environment, and that over the default. The
/// error for a bad value names its source.
class Values {
 public:
  using Flags = std::map<Opt, std::string>;  ///< A flag without a value has "".

  Values(Flags flags, Environment environment);

  /// The value without what came with it by accident, such as quotes (is_verbatim()).
  /// None: neither the command line nor the environment gives a value. A --host that is a
  /// placeholder is none, because all nodes would have the same.
  [[nodiscard]] std::optional<SettingValue> find(Opt opt) const;
  [[nodiscard]] std::optional<SettingValue> written(Opt opt) const;
  /// The option stands on the command line.
  [[nodiscard]] bool has_flag(Opt opt) const { return flags_.contains(opt); }
  [[nodiscard]] const Environment& environment() const { return environment_; }
  /// The same options in another environment.
  [[nodiscard]] Values in(Environment environment) const {
    return Values{flags_, std::move(environment)};
  }

  // Each of these refuses a value that breaks a rule. None: no value was given.

  /// True for a flag without a value on the command line. Any other value goes through yes_or_no().
  [[nodiscard]] Expected<bool> is_on(Opt opt) const;
  [[nodiscard]] Expected<std::optional<Duration>> duration(Opt opt) const;
  [[nodiscard]] Expected<std::optional<wire::Address>> address(Opt opt) const;
  /// The items as wire::items_in() finds them, at least one.
  [[nodiscard]] Expected<std::vector<std::string>> list(Opt opt) const;
  /// One of the option's `words`, in small letters.
  [[nodiscard]] Expected<std::optional<std::string>> word(Opt opt) const;
  /// The value of --name, which has only characters that a path may have.
  [[nodiscard]] Expected<std::optional<std::string>> name() const;
  /// 0 to 65535. The default is 4001.
  [[nodiscard]] Expected<std::uint16_t> port() const;

  /// The data directory: the given one, or $STATE_DIRECTORY, or a folder named after the port in
  /// $XDG_STATE_HOME or ~/.local/state.
  [[nodiscard]] Expected<SettingValue> data_directory() const;
  /// The node that a command asks: the given one, or localhost with the port.
  [[nodiscard]] Expected<std::string> node_to_ask() const;

 private:
  Flags flags_;
  Environment environment_;
};

/// The value has a part that was to be replaced, like $(hostname), `hostname`, %H, {{ host }} or
/// <host>. No shell reads the files of systemd, Docker and Kubernetes.
[[nodiscard]] bool is_placeholder(std::string_view value);

/// Why a path leads to a place that nobody meant. No shell reads the files of systemd, Docker and
/// Podman, so nothing replaces "~" there, and quotes may stay. Empty: nothing is wrong with it.
[[nodiscard]] std::string flaw_in_path(std::string_view path);

/// The number that `text` is, without a plus sign. None: it is no number, or out of range.
[[nodiscard]] std::optional<int> whole_number(std::string_view text, int min, int max);

/// The error for a bad value: "DUCK_PORT: "x" is no port ...". It names a common mistake rather
/// than the rule, such as a comment behind the value.
[[nodiscard]] CliError bad_value(const SettingValue& value, std::string_view rule);

/// The same with the value in front: `flaw` is "is no port: a whole number from 1 to 65535".
[[nodiscard]] std::unexpected<CliError> refuse_value(const SettingValue& value,
                                                     std::string_view flaw);

/// 1, true, yes, on or 0, false, no, off, in any letters. None: any other word.
[[nodiscard]] std::optional<bool> yes_or_no(std::string_view word);

/// Programs may give the library a name with capital letters, so a command that asks for a name
/// takes them. A new service has none: `Mail` on one machine would run beside `mail` on another.
enum class Capitals : std::uint8_t { refused, taken };

/// Checks a name that somebody has typed. Error: 2 with what was typed, the rule, and mostly the
/// name that was meant: `mail` for `mail.service` or `Mail`.
[[nodiscard]] Expected<void> check_name(const std::string& typed,
                                        Capitals capitals = Capitals::refused);

}  // namespace duckduckgoose::cli
