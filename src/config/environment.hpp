#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::config {

/// Splits `text` into lines, without their '\n'. The views point into `text`.
[[nodiscard]] std::vector<std::string_view> split_lines(std::string_view text);

/// Splits KEY=VALUE at the first '='. None: `line` has no '='. Nothing is trimmed or unquoted,
/// because each kind of file has its own rules for that.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> split_key_value(
    std::string_view line);

/// A snapshot of the environment, from which the DUCK_* settings are read.
class Environment {
 public:
  using Variables = std::map<std::string, std::string, std::less<>>;

  explicit Environment(Variables variables);

  [[nodiscard]] static Environment from_process();

  /// The value of a variable. None: it is unset or empty. DUCK_PORT is also treated as unset if
  /// Kubernetes set it, which happens when there is a Service named duck.
  [[nodiscard]] std::optional<std::string> find(std::string_view name) const;

  /// True if the variable is set, even to an empty value.
  [[nodiscard]] bool has(std::string_view name) const { return variables_.contains(name); }

  /// Returns a copy with the variables in `without` removed and those in `more` set.
  [[nodiscard]] Environment with_changes(const std::vector<std::string_view>& without,
                                         const Variables& more) const;

  /// One warning per ignored variable, such as a DUCK_PORT set by Kubernetes.
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

  struct UnknownVariable {
    std::string name;
    std::string_view suggestion;  ///< The known variable with a similar name. Empty: there is none.
    [[nodiscard]] std::string warning() const;
  };
  /// The DUCK_* variables that this version does not recognise. Each causes a warning, because a
  /// misspelt setting would otherwise be silently ignored. Excludes the variables that Kubernetes
  /// sets for a Service named duck (DUCK_SERVICE_*, DUCK_PORT_*) and those that a node sets for its
  /// commands.
  [[nodiscard]] std::vector<UnknownVariable> unknown_variables() const;

 private:
  Variables variables_;
  std::vector<std::string> warnings_;
};

}  // namespace duckduckgoose::config
