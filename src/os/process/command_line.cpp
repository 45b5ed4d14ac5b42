#include "os/process/command_line.hpp"

#include <sys/prctl.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <string>
#include <utility>

namespace duckduckgoose::os {
namespace {

/// The kernel stores argv as contiguous null-terminated strings. If a loader has moved some of
/// them, only the contiguous part is returned.
std::span<char> memory_of(std::span<char* const> argv) {
  if (argv.empty() || argv.front() == nullptr) return {};
  std::size_t bytes = 0;
  for (const char* const word : argv) {
    if (word != argv.front() + bytes) break;
    bytes += std::strlen(word) + 1;
  }
  return {argv.front(), bytes};
}

/// True for characters that are literal in every shell, in any position, even when unquoted.
bool is_plain(char it) {
  const bool is_letter = (it >= 'a' && it <= 'z') || (it >= 'A' && it <= 'Z');
  const bool is_ascii = static_cast<unsigned char>(it) < 0x80;
  return is_letter || !is_ascii || std::string_view{"0123456789_-+./,:=@%"}.contains(it);
}

/// True if a shell would not treat this first word as a program name. The list has the builtins and
/// reserved words of dash, bash, ksh and BusyBox. A program with the same name as a builtin might
/// behave differently from it.
bool is_for_shell(const std::string& word) {
  constexpr std::string_view known =
      " ! . : [ [[ ]] { } alias bg bind break builtin caller case cd chdir command compgen "
      "complete "
      "compopt continue coproc declare dirs disown do done echo elif else enable esac eval exec "
      "exit export false fc fg fi for function getopts hash help history if in jobs kill let local "
      "logout mapfile popd print printf pushd pwd read readarray readonly return select set shift "
      "shopt source suspend test then time times trap true type typeset ulimit umask unalias unset "
      "until wait whence while ";
  return word.empty() || word.front() == '-' || word.contains('=') ||
         known.contains(" " + word + " ");
}

}  // namespace

void set_title(std::string_view name, std::span<char* const> argv) {
  std::string text{name};
  prctl(PR_SET_NAME, text.c_str());
  const std::span<char> memory = memory_of(argv);
  if (memory.empty()) return;
  const std::size_t first = std::strlen(memory.data());
  text.append(memory.data() + first, memory.size() - first);
  // The last byte must be null: otherwise the kernel shows the environment as well.
  text.resize(memory.size() - 1);
  text.push_back('\0');
  std::ranges::copy(text, memory.begin());
}

void set_bare_title(std::string_view name, std::span<char* const> argv) {
  const std::span<char> memory = memory_of(argv);
  set_title(name, argv);
  std::ranges::fill(memory.subspan(std::min(name.size(), memory.size())), '\0');
}

std::vector<std::string> shell_argv(const std::string& text) { return {"/bin/sh", "-c", text}; }

std::optional<std::vector<std::string>> simple_command(std::string_view text) {
  std::vector<std::string> argv;
  bool is_in_word = false;
  while (!text.empty()) {
    const char first = text.front();
    const bool is_quoted = first == '\'' || first == '"';
    const std::size_t end = is_quoted ? text.find(first, 1) : 0;
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view part = is_quoted ? text.substr(1, end - 1) : text.substr(0, 1);
    text.remove_prefix(end + 1);
    const bool is_blank = !is_quoted && (first == ' ' || first == '\t');
    const bool has_more = is_quoted ? first == '"' && part.find_first_of("$`\\") != part.npos
                                    : !is_blank && !is_plain(first);
    if (has_more) return std::nullopt;
    if (!std::exchange(is_in_word, !is_blank) && !is_blank) argv.emplace_back();
    if (!is_blank) argv.back() += part;
  }
  if (argv.empty() || is_for_shell(argv.front())) return std::nullopt;
  return argv;
}

}  // namespace duckduckgoose::os
