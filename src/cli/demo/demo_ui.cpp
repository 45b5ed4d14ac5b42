#include "cli/demo/demo_ui.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <utility>

#include "cli/args/terminal.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::cli::demo {
namespace {

using namespace std::chrono_literals;

constexpr Duration question_max = 200ms;  ///< A node that takes longer counts as silent.
constexpr Duration delay_quiet = 100ms;  ///< Between two looks at the nodes while there is a goose.
constexpr Duration delay_without = 10ms;  ///< Between two looks while there is no goose.
/// Between two looks at the nodes while the time without a goose is measured.
constexpr Duration measure_interval = 1ms;
constexpr Duration start_max = 60s;      ///< For all nodes to become voters.
constexpr Duration election_max = 30s;   ///< For the next goose.
constexpr std::size_t events_max = 200;  ///< No screen shows more.
constexpr int voters_max = 5;            ///< The default of Limits::voters.

CliError ended_by(int signal) {
  return {.exit_code = exit_code::signalled + signal,
          .message = "ended by signal " + std::to_string(signal) + "; nothing is left behind"};
}

/// How many of `nodes` vote when all is well. The number is odd.
std::uint64_t voters_among(int nodes) {
  const int odd = nodes % 2 == 0 ? nodes - 1 : nodes;
  return static_cast<std::uint64_t>(std::min(odd, voters_max));
}

bool all_vote(std::span<const DemoNode> nodes, int count) {
  const DemoNode* const goose = goose_among(nodes);
  return goose != nullptr && goose->status->voters == voters_among(count) &&
         goose->status->voters_connected == goose->status->voters;
}

}  // namespace

DemoUi::DemoUi(DemoCluster cluster, Console& console)
    : cluster_{std::move(cluster)}, console_{console} {}

Duration DemoUi::now() const { return std::chrono::duration_cast<Duration>(Clock::now() - begin_); }

void DemoUi::tell(const std::string& event) {
  const auto passed = now() / 1ms;
  const std::string line = fmt::format("{:3}.{:03} s  {}", passed / 1000, passed % 1000, event);
  if (!console_.draws()) print_line(line);
  events_.push_back(line);
  if (events_.size() > events_max) events_.erase(events_.begin());
}

void DemoUi::tell_table() {
  for (const std::string& line : node_lines(cluster_.nodes(), 0, console_.paint()))
    print_line(line);
}

std::string DemoUi::last_words_of(int number) const {
  std::ifstream log{cluster_.folder() + "/node-" + std::to_string(number) + ".log"};
  std::string last;
  for (std::string line; std::getline(log, line);) {
    if (!line.empty()) last = line;
  }
  return last;
}

void DemoUi::tell_of_ended() {
  for (const Ended& ended : cluster_.reap()) {
    std::string text = "node " + std::to_string(ended.number) + " " + ended.how;
    if (!ended.was_wanted) {
      died_ = ended.number;
      if (const std::string words = last_words_of(ended.number); !words.empty()) {
        text += "; its last words: " + words;
      }
    }
    tell(text);
  }
}

void DemoUi::poll() {
  tell_of_ended();
  cluster_.ask_all(question_max);
  for (const std::string& news : narrator_.narrate(cluster_.nodes(), now())) tell(news);
  if (console_.draws()) {
    console_.draw(picture(cluster_.nodes(), chosen_, events_, Console::size(), console_.paint()));
  }
}

Expected<void> DemoUi::start(int count) {
  for (int i = 0; i < count; ++i) {
    const auto number = cluster_.add();
    if (!number) return refuse(exit_code::disk, "cannot start a node: " + number.error());
    const DemoNode& node = cluster_.nodes().back();
    tell("node " + std::to_string(*number) + " starts: localhost:" + std::to_string(node.port) +
         ", process " + std::to_string(node.process));
  }
  return {};
}

template <class Predicate>
Expected<void> DemoUi::poll_until(Predicate is_so, Duration delay, Duration limit,
                                  std::string_view what) {
  const Duration end = now() + limit;
  while (true) {
    poll();
    if (is_so()) return {};
    if (died_) {
      return refuse(exit_code::try_again, "node " + std::to_string(*died_) +
                                              " ended by itself: " + last_words_of(*died_));
    }
    if (now() > end) {
      return refuse(exit_code::try_again,
                    std::string{what} + " did not happen in " + wire::format_duration(limit));
    }
    const Console::Input input = console_.wait(delay);
    if (input.signal) return std::unexpected(ended_by(*input.signal));
  }
}

Expected<int> DemoUi::once(int count) {
  if (auto started = start(count); !started) return std::unexpected(started.error());
  const auto ready = poll_until([&] { return all_vote(cluster_.nodes(), count); }, delay_without,
                                start_max, "that all nodes vote");
  if (!ready) return std::unexpected(ready.error());
  tell_table();

  const int old_goose = goose_among(cluster_.nodes())->number;
  cluster_.signal(old_goose, SIGKILL);
  const Duration killed = now();
  tell("node " + std::to_string(old_goose) + ", the goose, gets a kill -9");
  const auto replaced = poll_until(
      [&] {
        const DemoNode* const goose = goose_among(cluster_.nodes());
        return goose != nullptr && goose->number != old_goose;
      },
      measure_interval, election_max, "that another node becomes the goose");
  if (!replaced) return std::unexpected(replaced.error());
  const Duration gap = now() - killed;
  tell_table();
  tell("from the kill -9 of node " + std::to_string(old_goose) + " to node " +
       std::to_string(goose_among(cluster_.nodes())->number) +
       " being the goose: " + std::to_string(gap / 1ms) + " ms");
  return exit_code::success;
}

Expected<int> DemoUi::live(int count) {
  if (auto started = start(count); !started) return std::unexpected(started.error());
  if (!console_.draws()) {
    tell("keys, from the input: " + std::string{keys_text});
  }
  while (!is_over_) {
    poll();
    const Console::Input input = console_.wait(narrator_.has_goose() ? delay_quiet : delay_without);
    if (input.signal) return std::unexpected(ended_by(*input.signal));
    for (const char key : input.keys) obey(key);
  }
  return exit_code::success;
}

void DemoUi::bring_back(const DemoNode& node) {
  const int number = node.number;
  const std::string name = "node " + std::to_string(number);
  if (node.is_cut) {
    cluster_.cut(number, false);
    tell(name + ": its cable is put back");
  }
  if (node.plight == NodeFault::stopped) {
    cluster_.signal(number, SIGCONT);
    tell(name + " goes on (SIGCONT)");
  }
  if (node.plight != NodeFault::dead) return;
  const auto started = cluster_.restart(number);
  tell(started ? name + " starts again, with what it had on disk"
               : name + " cannot be started: " + started.error());
}

void DemoUi::obey(char key) {
  const DemoNode node = cluster_.nodes()[static_cast<std::size_t>(chosen_) - 1];
  const std::string name = "node " + std::to_string(chosen_);
  const bool lives = node.plight != NodeFault::dead;
  if (key >= '1' && key <= '9') {
    if (key - '0' <= static_cast<int>(cluster_.nodes().size())) chosen_ = key - '0';
    return;
  }
  switch (key) {
    case 'g':
      if (const DemoNode* const goose = goose_among(cluster_.nodes())) chosen_ = goose->number;
      return;
    case 'k':
      if (!lives) return;
      cluster_.signal(chosen_, SIGKILL);
      tell(name + " gets a kill -9");
      return;
    case 's':
      if (node.plight != NodeFault::running) return;
      cluster_.signal(chosen_, SIGSTOP);
      tell(name + " is stopped (SIGSTOP): it lives, and does nothing");
      return;
    case 'c':
      if (node.is_cut) return;
      cluster_.cut(chosen_, true);
      tell(name + " is cut off: nothing passes between it and the others");
      return;
    case 't':
      if (node.plight != NodeFault::running) return;
      cluster_.signal(chosen_, SIGTERM);
      tell(name + " is asked to end (SIGTERM)");
      return;
    case 'b':
      bring_back(node);
      return;
    case 'a':
      if (cluster_.nodes().size() >= DemoCluster::nodes_max) return;
      if (auto added = start(1); !added) tell(added.error().message);
      return;
    case 'q':
      is_over_ = true;
      return;
    default:
      return;
  }
}

}  // namespace duckduckgoose::cli::demo
