#include "cli/args/confirm.hpp"

#include <poll.h>
#include <unistd.h>

#include <iostream>

#include "cli/args/terminal.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::cli {
namespace {

/// Waits for input. A person may think as long as they like. A script may have an open input and
/// never write to it, so there this gives up after 5 s.
bool has_something_to_read() {
  constexpr int script_time_ms = 5000;
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return is_terminal(STDIN_FILENO) || poll(&input, 1, script_time_ms) > 0;
}

}  // namespace

Expected<void> confirm(const Values& values, const std::string& cluster,
                       std::string_view not_done) {
  std::string typed;
  const bool may_ask = !values.has_flag(Opt::quiet) && !values.has_flag(Opt::json);
  if (const auto given = values.find(Opt::confirm)) {
    typed = given->text;
  } else if (may_ask) {
    std::cout << "Type the cluster's name to go on: " << std::flush;
    if (has_something_to_read()) std::getline(std::cin, typed);
    if (!is_terminal(STDIN_FILENO)) std::cout << "\n" << std::flush;
  }
  if (typed == cluster) return {};
  return refuse(exit_code::usage, std::string{not_done} + ": the cluster's name is " + cluster +
                                      ", and " + wire::quoted(typed) + " was given; type " +
                                      cluster + ", or add --confirm " + cluster);
}

}  // namespace duckduckgoose::cli
