#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands/commands.hpp"
#include "names/messages.hpp"
#include "net/url_probe.hpp"
#include "os/exit_code.hpp"
#include "os/process/check_command.hpp"
#include "runner/library_channel.hpp"
#include "systemd/drop_in.hpp"
#include "systemd/unit_commands.hpp"
#include "systemd/unit_guard.hpp"
#include "systemd/unit_record.hpp"

namespace duckduckgoose::cli {
namespace {

/// Only a backstop: the process that starts a built-in check kills it after DUCK_HEALTH_TIMEOUT.
constexpr Duration probe_time_max = std::chrono::hours{1};

int run_probe(const std::string& text) {
  const auto url = wire::parse_check_url(text);
  if (!url) {
    print_line(url.error().reason);
    return exit_code::usage;
  }
  const auto passed = net::probe_url(
      *url, probe_time_max, [](unsigned status) { print_line(wire::probe_status_line(status)); });
  if (passed) return exit_code::success;
  print_line(passed.error().message);
  return std::to_underlying(passed.error().kind);
}

}  // namespace

std::optional<int> run_hidden_command(const std::vector<std::string>& words) {
  if (words.size() == 2 && words[0] == "probe" && os::is_url_check(words[1])) {
    return run_probe(words[1]);
  }
  if (words.size() == 3 && words[1].ends_with("/generator.early")) {
    return systemd::generate_drop_ins(words[0]);
  }
  if (words.size() == 2 && words[0] == "turn") {
    const Environment environment = Environment::of_process();
    const std::string token = environment.find("DUCK_TOKEN").value_or("");
    return runner::run_hook(environment.find("DUCK_LINE").value_or(""),
                            words[1] == "begin" ? "begin " + token : words[1]);
  }
  if (words.size() == 3 && words[0] == "turn") return runner::run_hook(words[1], words[2]);
  if (words.size() > 4 && words == systemd::guard_of(words[4]))
    return systemd::check_start(words[4]);
  if (words == systemd::recorder_words()) return systemd::record_stop();
  if (words.size() == 3 && words[0] == "unit" && words[1] == "ended") {
    if (names::is_name(words[2])) systemd::record_end_of_unit(Environment::of_process(), words[2]);
    return exit_code::success;
  }
  if (words.size() == 3 && words[0] == "unit" && words[1] == "enter") {
    return chdir(words[2].c_str()) == 0 ? 0 : errno;
  }
  if (words.size() < 4 || words.size() % 2 != 0 || words[0] != "unit") return std::nullopt;
  std::vector<systemd::Unit> units;
  for (std::size_t i = 2; i < words.size(); i += 2) {
    units.push_back(systemd::Unit::of_words(words[i], words[i + 1]));
  }
  const std::string name = Environment::of_process().find("DUCK_NAME").value_or("");
  if (words[1] == "follow") return systemd::follow_units(name, units);
  if (words[1] == "end") return systemd::end_units(name, units);
  return std::nullopt;
}

}  // namespace duckduckgoose::cli
