#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::cli {

/// The environment variables that this program reads.
class Environment {
 public:
  using Variables = std::map<std::string, std::string, std::less<>>;

  explicit Environment(Variables variables);

  [[nodiscard]] static Environment of_process();

  /// The value of a variable. None if it is empty, or if it is a DUCK_PORT that Kubernetes has set.
  [[nodiscard]] std::optional<std::string> find(std::string_view name) const;

  /// Whether the variable is there, perhaps with an empty value.
  [[nodiscard]] bool has(std::string_view name) const { return variables_.contains(name); }

  /// This environment with other variables: those in `without` are left out, and `more` are added.
  [[nodiscard]] Environment changed(const std::vector<std::string_view>& without,
                                    const Variables& more) const;

  /// One sentence for each value that was ignored, such as a DUCK_PORT of Kubernetes.
  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

  /// A DUCK_* variable that this version does not know.
  struct UnknownVariable {
    std::string name;
    std::string_view meant;  ///< The known variable with a similar name. Empty: there is none.
    [[nodiscard]] std::string warning() const;
  };
  /// A misspelt setting would be ignored without a word, so the program warns of these variables.
  /// The list leaves out those that Kubernetes sets for a Service named duck (DUCK_SERVICE_*,
  /// DUCK_PORT_*), and those that a node sets for its commands.
  [[nodiscard]] std::vector<UnknownVariable> unknown() const;

 private:
  Variables variables_;
  std::vector<std::string> warnings_;
};

}  // namespace duckduckgoose::cli
