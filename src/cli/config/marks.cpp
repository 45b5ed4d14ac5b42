#include "cli/config/marks.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <sstream>
#include <utility>

#include "wire/runner_status.hpp"

namespace duckduckgoose::cli {

namespace {

constexpr int sharing_services_max = 8;  ///< All marks must fit into one line to the node.

std::string kind_of(const supervise::JobSettings& settings, bool uses_library) {
  if (uses_library) return "library";
  if (!settings.unit.empty()) return "unit";
  if (settings.programs.warm) return "warm";
  return settings.has_command() ? "command" : "hold";
}

/// An address of IPv6 has many spellings, and inet_ntop(3) chooses one of them.
std::string canonical_text(const os::VirtualAddress& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(address.family, address.bytes.data(), text.data(), text.size());
  return text.data();
}

}  // namespace

std::vector<std::string> marks_of(const runner::Settings& runner, const std::string& program,
                                  std::set<std::string> sharing) {
  const supervise::JobSettings& settings = *runner.job;
  const bool uses_library = runner.uses_library;
  const os::Job& job = settings.programs;
  std::vector<std::string> marks{"kind=" + kind_of(settings, uses_library)};
  const auto add = [&marks](std::string_view key, const std::string& text) {
    std::vector<std::string> words;
    std::istringstream blanks_apart{text};
    for (std::string word; blanks_apart >> word;) words.push_back(word);
    if (!words.empty()) marks.push_back(wire::mark_of(key, words));
  };
  const auto add_number = [&add](std::string_view key, auto number) {
    add(key, std::to_string(number));
  };
  add(settings.unit.empty() ? "command" : "unit", program);
  add("health", job.health);
  add("ready", runner.ready ? runner.ready->command : "");
  add("on_goose", uses_library ? "" : job.on_goose);
  add("on_duck", uses_library ? "" : job.on_duck);
  add_number("on_exit", std::to_underlying(settings.on_exit));
  add_number("kill_mode", std::to_underlying(job.kill_mode));
  add_number("stop_timeout", settings.stop_timeout.count());
  add_number("start_timeout", settings.start_timeout.count());
  add_number("health_timeout", settings.health_timeout.count());
  // Defaults get no mark, so that runners of older releases do not seem to differ.
  if (settings.health_interval != supervise::JobSettings::health_interval_default) {
    add_number("health_interval", settings.health_interval.count());
  }
  if (settings.health_retries != supervise::JobSettings::health_retries_default) {
    add_number("health_retries", settings.health_retries);
  }
  if (!runner.expects_spare) marks.emplace_back(wire::no_spare_mark);
  if (settings.grace) add_number("grace", settings.grace->count());
  if (settings.takeover_delay > Duration{0}) {
    marks.push_back("delay=" + duckduckgoose::to_text(settings.takeover_delay));
  }
  for (const os::VirtualAddress& it : job.addresses) marks.push_back("vip=" + canonical_text(it));
  sharing.erase(runner.name);
  for (const std::string& it : sharing | std::views::take(sharing_services_max)) {
    marks.push_back("shares=" + it);
  }
  std::ranges::sort(marks);
  marks.erase(std::ranges::unique(marks).begin(), marks.end());
  return marks;
}

}  // namespace duckduckgoose::cli
