#include "config/shell_warnings.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "config/values.hpp"
#include "os/process/command_line.hpp"

namespace duckduckgoose::config {
namespace {

/// Splits a shell command into its words, which keep their quotes, and single operator characters.
/// None: a quote is not closed.
std::optional<std::vector<std::string>> tokens_of(std::string_view text) {
  std::vector<std::string> tokens(1);
  // The characters that will close the open quotes and substitutions, innermost last.
  std::string closers;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const char closer = closers.empty() ? ' ' : closers.back();
    if (closers.empty() && c == '#' && tokens.back().empty()) {
      i = std::min(text.find('\n', i), text.size());
    } else if (closers.empty() && std::string_view{" \t\n;&|<>()"}.contains(c)) {
      if (c != ' ' && c != '\t') tokens.emplace_back(1, c);
      tokens.emplace_back();
    } else {
      const std::size_t first = i;
      if (c == closer && !closers.empty()) {
        closers.pop_back();
      } else if (closer != '\'') {
        if (c == '\\') ++i;
        if (text.substr(first).starts_with("$(")) {
          ++i;
          closers += ')';
        }
        if (c == '`' || (closer != '"' && (c == '"' || c == '\''))) closers += c;
      }
      tokens.back() += text.substr(first, i - first + 1);
    }
  }
  std::erase(tokens, "");
  return closers.empty() ? std::optional{tokens} : std::nullopt;
}

/// True if the shell has something else to run after the command before `rest` has failed.
bool has_sequel(std::span<const std::string> rest) {
  const auto continues = [](const std::string& token, const std::string& next) {
    return token == ";" || token == "\n" || (token == "|" && next == "|");
  };
  return std::ranges::adjacent_find(rest, continues) != rest.end();
}

/// The programs that the shell is certain to start. The search stops after the first pipeline that
/// starts a program, because a later command might be conditional on that pipeline or depend on
/// something that it installs. With `only_vital`, there are none if the shell can go on without
/// them.
std::vector<std::string> programs_in(const std::vector<std::string>& tokens,
                                     bool only_vital = false) {
  const auto is_one_of = [](const std::string& word, std::string_view list) {
    return list.contains(" " + word + " ");
  };
  std::vector<std::string> programs;
  bool is_argument = false;
  bool has_moved = false;
  for (auto it = tokens.begin(); it != tokens.end(); ++it) {
    if (it->starts_with("PATH=") || it->starts_with("\"PATH=") || it->starts_with("'PATH=")) break;
    const std::string next = std::next(it) == tokens.end() ? "" : *std::next(it);
    if (is_one_of(*it, " < > ")) {
      if (next == "&") ++it;
      is_argument = true;
    } else if (is_one_of(*it, " ; & | \n ")) {
      if (*it == "|" ? next == "|" : !programs.empty()) {
        if (only_vital && has_sequel({it, tokens.end()})) programs.clear();
        break;
      }
      is_argument = false;
    } else if (is_argument || is_one_of(*it, " exec env ") ||
               it->find('=') < it->find_first_of("/:?\"'")) {
      continue;
    } else if (is_one_of(*it, " cd echo export set true ulimit umask ") ||
               parse_integer(*it, 0, 9)) {
      has_moved = has_moved || *it == "cd";  // A digit belongs to a redirection, as in `exec 2>&1`.
      is_argument = true;
    } else {
      const auto words = os::simple_command(*it);
      if (!words || next == "(") break;
      if (has_moved && it->contains('/') && !words->front().starts_with('/')) break;
      programs.push_back(words->front());
      is_argument = true;
    }
  }
  return programs;
}

/// Matches "localhost:8080/healthz", "htp://localhost", "localhost/healthz" and "10.0.0.1/healthz",
/// but not a path or the shell's `:`.
bool looks_like_url(std::string_view word) {
  const std::string_view start = word.substr(0, word.find('/'));
  if (start.size() < 2 || start.find_first_of("=$`") != std::string_view::npos) return false;
  return start.contains(':') || start == "localhost" ||
         word.substr(start.size()).starts_with("//") ||
         (start.contains('.') && start.size() > 2 && start.size() < word.size());
}

}  // namespace

std::string validate_command(std::string_view command, bool is_check,
                             const MachineAccess& machine) {
  if (command.contains("<<")) return {};  // A here-document can contain any quotes.
  const auto tokens = tokens_of(command);
  if (!tokens) return "it has a quote that is not closed, so the shell will reject it";
  if (is_check && !tokens->empty() && looks_like_url(tokens->front()) &&
      !machine.check_program(tokens->front())) {
    return "it looks like a URL, but will be run as a shell command and fail; a URL must start "
           "with http://, https:// or tcp://";
  }
  for (const std::string& program : programs_in(*tokens)) {
    if (const auto can = machine.check_program(program); !can) return can.error().message;
  }
  return {};
}

bool lacks_program(std::string_view command, const MachineAccess& machine) {
  const auto tokens = command.contains("<<") ? std::nullopt : tokens_of(command);
  return tokens && !std::ranges::all_of(programs_in(*tokens, true), [&](const std::string& it) {
           return machine.check_program(it).has_value();
         });
}

}  // namespace duckduckgoose::config
