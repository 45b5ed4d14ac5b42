#include "config/environment.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "config/did_you_mean.hpp"
#include "config/option.hpp"
#include "wire/error.hpp"
#include "wire/input.hpp"

namespace duckduckgoose::config {
namespace {

constexpr std::string_view prefix = "DUCK_";

/// Variables that a node sets for its commands. If such a command starts another node, that node
/// inherits them.
constexpr std::array<std::string_view, 11> set_for_commands{
    "DUCK_TOKEN",  "DUCK_TERM", "DUCK_ID",      "DUCK_CLUSTER", "DUCK_CAUSE",     "DUCK_GOOSE",
    "DUCK_RUN_ID", "DUCK_NAME", "DUCK_ATTEMPT", "DUCK_BESIDE",  "DUCK_JOB_BESIDE"};

bool is_known(std::string_view name) {
  return std::ranges::find(all_options(), name, &OptionSpec::variable) != all_options().end() ||
         std::ranges::find(set_for_commands, name) != set_for_commands.end() ||
         name.starts_with("DUCK_SERVICE_") || name.starts_with("DUCK_PORT_");
}

}  // namespace

std::vector<std::string_view> split_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    lines.push_back(text.substr(0, text.find('\n')));
    text.remove_prefix(std::min(lines.back().size() + 1, text.size()));
  }
  return lines;
}

std::optional<std::pair<std::string, std::string>> split_key_value(std::string_view line) {
  const auto mark = line.find('=');
  if (mark == std::string_view::npos) return std::nullopt;
  return std::pair{std::string{line.substr(0, mark)}, std::string{line.substr(mark + 1)}};
}

Environment::Environment(Variables variables) : variables_{std::move(variables)} {
  const auto port = variables_.find("DUCK_PORT");
  if (port != variables_.end() && port->second.starts_with("tcp://")) {
    warnings_.push_back("ignoring DUCK_PORT: " + wire::quoted(port->second) +
                        " was set by Kubernetes for a Service named duck; to choose the port, use "
                        "--port or rename the Service");
    variables_.erase(port);
  }
}

Environment Environment::from_process() {
  Variables variables;
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
    if (auto variable = split_key_value(*entry)) variables.insert(*std::move(variable));
  }
  return Environment{std::move(variables)};
}

std::optional<std::string> Environment::find(std::string_view name) const {
  const auto found = variables_.find(name);
  if (found == variables_.end() || found->second.empty()) return std::nullopt;
  return found->second;
}

Environment Environment::with_changes(const std::vector<std::string_view>& without,
                                      const Variables& more) const {
  Environment other = *this;
  for (const std::string_view name : without) other.variables_.erase(std::string{name});
  for (const auto& [name, value] : more) other.variables_[name] = value;
  return other;
}

std::string Environment::UnknownVariable::warning() const {
  return "ignoring " + name + ": this version has no such setting" +
         (suggestion.empty() ? "" : "; did you mean " + std::string{suggestion} + "?");
}

std::vector<Environment::UnknownVariable> Environment::unknown_variables() const {
  std::vector<std::string_view> known;
  for (const OptionSpec& option : all_options()) {
    if (!option.variable.empty()) known.push_back(option.variable);
  }
  std::vector<UnknownVariable> unknown;
  for (const auto& [name, value] : variables_) {
    const std::string typed = wire::to_upper(wire::normalize(name));
    if (!typed.starts_with(prefix) || value.empty() || is_known(name)) continue;
    const std::string_view suggestion = closest_match(typed, known);
    if (suggestion.empty() && !name.starts_with(prefix))
      continue;  // e.g. another tool's duck_count
    unknown.push_back({name, suggestion});
  }
  return unknown;
}

}  // namespace duckduckgoose::config
