#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::cli {

/// The lines of a text, without their '\n'. They point into `text`.
[[nodiscard]] std::vector<std::string_view> lines_in(std::string_view text);

/// Splits KEY=VALUE at the first '='. None: `line` has no '='. Nothing is trimmed or unquoted,
/// because each kind of file has its own rules for that.
[[nodiscard]] std::optional<std::pair<std::string, std::string>> key_and_value(
    std::string_view line);

/// A copy of the environment variables, from which the program takes its DUCK_* settings.
class Environment {
 public:
  /// The values of variables by their names.
  using Variables = std::map<std::string, std::string, std::less<>>;

  explicit Environment(Variables variables);

  [[nodiscard]] static Environment of_process();

  /// The value of a variable. None: the variable is unset or empty. DUCK_PORT also counts as unset
  /// if Kubernetes has set it, which it does for a Service named duck.
  [[nodiscard]] std::optional<std::string> find(std::string_view name) const;

  /// True if the variable is set, even to an empty value.
  [[nodiscard]] bool has(std::string_view name) const { return variables_.contains(name); }

  /// Returns a copy of this environment that lacks the variables in `without` and has those in
  /// `more`.
  [[nodiscard]] Environment changed(const std::vector<std::string_view>& without,
                                    const Variables& more) const;

  /// One warning for each variable that is ignored, such as a DUCK_PORT that Kubernetes has set.
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

  /// A DUCK_* variable that this version does not know.
  struct UnknownVariable {
    std::string name;
    std::string_view meant;  ///< The known variable with a similar name. Empty: there is none.
    [[nodiscard]] std::string warning() const;
  };
  /// The DUCK_* variables that this version does not know. The program warns of them, because a
  /// misspelt setting would otherwise be ignored silently. The list leaves out the variables that
  /// Kubernetes sets for a Service named duck (DUCK_SERVICE_*, DUCK_PORT_*), and those that a node
  /// sets for its commands.
  [[nodiscard]] std::vector<UnknownVariable> unknown() const;

 private:
  Variables variables_;
  std::vector<std::string> warnings_;
};

}  // namespace duckduckgoose::cli
