#include "cli/commands/commands.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/base/terminal.hpp"
#include "cli/base/vocabulary.hpp"
#include "cli/demo/console.hpp"
#include "cli/demo/demo_cluster.hpp"
#include "cli/demo/view.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::cli {
namespace demo {
namespace {

using namespace std::chrono_literals;

constexpr Duration status_timeout = 200ms;  ///< A slower node is treated as unresponsive.
constexpr Duration idle_interval = 100ms;   ///< The poll interval while there is a goose.
/// The poll interval while there is no goose.
constexpr Duration gap_interval = 10ms;
/// The poll interval while timing a failover.
constexpr Duration measure_interval = 1ms;
constexpr Duration start_max = 60s;      ///< How long to wait for all voters to join.
constexpr Duration election_max = 30s;   ///< How long to wait for a new goose.
constexpr std::size_t events_max = 200;  ///< More than fit on any screen.
constexpr int voters_max = 5;            ///< The default of Limits::voters.

CommandError ended_by(int signal) {
  return {.exit_code = exit_code::signalled + signal,
          .message = "interrupted by signal " + std::to_string(signal) + "; cleaning up"};
}

/// The number of voters in a healthy cluster of this size. It is always odd.
std::uint64_t voters_among(int nodes) {
  const int odd = nodes % 2 == 0 ? nodes - 1 : nodes;
  return static_cast<std::uint64_t>(std::min(odd, voters_max));
}

bool all_vote(std::span<const DemoNode> nodes, int count) {
  const DemoNode* const goose = find_goose(nodes);
  return goose != nullptr && goose->status->voters == voters_among(count) &&
         goose->status->voters_connected == goose->status->voters;
}

/// A smaller cluster has only one voter, so no other node can become the goose.
constexpr int nodes_for_once_min = 3;

/// Runs the demo: handles keystrokes and shows what happens to the nodes.
class DemoUi {
 public:
  DemoUi(TemporaryDirectory directory, Console& console)
      : cluster_{std::move(directory)}, console_{console} {}

  /// Starts `count` nodes, and handles keys until `q` or a signal.
  [[nodiscard]] Expected<int> live(int count) {
    if (auto started = start(count); !started) return std::unexpected(started.error());
    if (!console_.is_full_screen())
      log_event("reading keys from stdin; " + std::string{key_help_text});
    while (!is_over_) {
      poll();
      const Console::Input input =
          console_.wait(narrator_.has_goose() ? idle_interval : gap_interval);
      if (input.signal) return std::unexpected(ended_by(*input.signal));
      for (const char key : input.keys) on_key(key);
    }
    return exit_code::success;
  }

  /// Starts `count` nodes, kills the goose, and prints the new goose and the failover time.
  [[nodiscard]] Expected<int> once(int count) {
    if (auto started = start(count); !started) return std::unexpected(started.error());
    const auto ready = poll_until([&] { return all_vote(cluster_.nodes(), count); }, gap_interval,
                                  start_max, "all voters to join");
    if (!ready) return std::unexpected(ready.error());
    print_table();

    const int old_goose = find_goose(cluster_.nodes())->number;
    cluster_.signal(old_goose, SIGKILL);
    const Duration killed = now();
    log_event("killing node " + std::to_string(old_goose) + ", the goose (kill -9)");
    const auto is_replaced = [&] {
      const DemoNode* const goose = find_goose(cluster_.nodes());
      return goose != nullptr && goose->number != old_goose;
    };
    const auto replaced =
        poll_until(is_replaced, measure_interval, election_max, "another node to become the goose");
    if (!replaced) return std::unexpected(replaced.error());
    const Duration gap = now() - killed;

    // A node counts as dead once its keeper has exited, which can take longer than the election.
    const DemoNode& victim = cluster_.nodes()[static_cast<std::size_t>(old_goose) - 1];
    const auto exited = poll_until([&] { return victim.state == NodeState::dead && is_replaced(); },
                                   gap_interval, election_max, "the killed node to exit");
    if (!exited) return std::unexpected(exited.error());
    print_table();
    log_event(fmt::format("failover from node {} to node {} took {} ms", old_goose,
                          find_goose(cluster_.nodes())->number, gap / 1ms));
    return exit_code::success;
  }

 private:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] Expected<void> start(int count) {
    for (int i = 0; i < count; ++i) {
      const auto number = cluster_.add();
      if (!number) return refuse(exit_code::disk, "cannot start a node: {}", number.error());
      const DemoNode& node = cluster_.nodes().back();
      log_event(
          fmt::format("started node {} on localhost:{} (PID {})", *number, node.port, node.pid));
    }
    return {};
  }

  void on_key(char key) {
    const DemoNode node = cluster_.nodes()[static_cast<std::size_t>(chosen_) - 1];
    const std::string name = "node " + std::to_string(chosen_);
    const bool lives = node.state != NodeState::dead;
    if (key >= '1' && key <= '9') {
      if (key - '0' <= static_cast<int>(cluster_.nodes().size())) chosen_ = key - '0';
      return;
    }
    switch (key) {
      case 'g':
        if (const DemoNode* const goose = find_goose(cluster_.nodes())) chosen_ = goose->number;
        return;
      case 'k':
        if (!lives) return;
        cluster_.signal(chosen_, SIGKILL);
        log_event("killing " + name + " (kill -9)");
        return;
      case 's':
        if (node.state != NodeState::running) return;
        cluster_.signal(chosen_, SIGSTOP);
        log_event("froze " + name + " (SIGSTOP): it is alive but unresponsive");
        return;
      case 'c':
        if (node.is_cut_off) return;
        cluster_.set_cut_off(chosen_, true);
        log_event("disconnected " + name + " from the other nodes (network partition)");
        return;
      case 't':
        if (node.state != NodeState::running) return;
        cluster_.signal(chosen_, SIGTERM);
        log_event("shutting down " + name + " (SIGTERM)");
        return;
      case 'b':
        bring_back(node);
        return;
      case 'a':
        if (cluster_.nodes().size() >= DemoCluster::nodes_max) return;
        if (auto added = start(1); !added) log_event(added.error().message);
        return;
      case 'q':
        is_over_ = true;
        return;
      default:
        return;
    }
  }

  void bring_back(const DemoNode& node) {
    const int number = node.number;
    const std::string name = "node " + std::to_string(number);
    if (node.is_cut_off) {
      cluster_.set_cut_off(number, false);
      log_event("reconnected " + name + " to the network");
    }
    if (node.state == NodeState::stopped) {
      cluster_.signal(number, SIGCONT);
      log_event("resumed " + name + " (SIGCONT)");
    }
    if (node.state != NodeState::dead) return;
    const auto started = cluster_.restart(number);
    log_event(started ? "restarted " + name + " with its existing data"
                      : "cannot restart " + name + ": " + started.error());
  }

  void poll() {
    log_exits();
    cluster_.poll_all(status_timeout);
    for (const std::string& news : narrator_.narrate(cluster_.nodes(), now())) log_event(news);
    if (console_.is_full_screen()) {
      console_.draw(
          render_screen(cluster_.nodes(), chosen_, events_, Console::size(), console_.colorizer()));
    }
  }

  void log_event(const std::string& event) {
    const auto passed = now() / 1ms;
    const std::string line = fmt::format("{:3}.{:03} s  {}", passed / 1000, passed % 1000, event);
    if (!console_.is_full_screen()) print_line(line);
    events_.push_back(line);
    if (events_.size() > events_max) events_.erase(events_.begin());
  }

  void log_exits() {
    for (const NodeExit& ended : cluster_.reap()) {
      std::string text = "node " + std::to_string(ended.number) + " " + ended.description;
      if (!ended.was_expected) {
        died_ = ended.number;
        const std::string last = last_log_line(ended.number);
        if (!last.empty()) text += "; last log line: " + last;
      }
      log_event(text);
    }
  }

  void print_table() {
    for (const std::string& line : node_lines(cluster_.nodes(), 0, console_.colorizer()))
      print_line(line);
  }

  [[nodiscard]] Duration now() const {
    return std::chrono::duration_cast<Duration>(Clock::now() - begin_);
  }

  [[nodiscard]] std::string last_log_line(int number) const {
    std::ifstream log{cluster_.log_path(number)};
    std::string last;
    for (std::string line; std::getline(log, line);) {
      if (!line.empty()) last = line;
    }
    return last;
  }

  /// Polls the nodes every `interval` until `is_so` returns true. Fails with exit code 75 after
  /// `limit`, with a message that names `what`, or with 128 + n on signal n.
  template <class Predicate>
  [[nodiscard]] Expected<void> poll_until(Predicate is_so, Duration interval, Duration limit,
                                          std::string_view what) {
    const Duration end = now() + limit;
    while (true) {
      poll();
      if (is_so()) return {};
      if (died_) {
        return refuse(exit_code::try_again, "node {} exited unexpectedly: {}", *died_,
                      last_log_line(*died_));
      }
      if (now() > end) {
        return refuse(exit_code::try_again, "timed out after {} waiting for {}",
                      wire::format_duration(limit), what);
      }
      const Console::Input input = console_.wait(interval);
      if (input.signal) return std::unexpected(ended_by(*input.signal));
    }
  }

  DemoCluster cluster_;
  Console& console_;
  ChangeNarrator narrator_;
  Clock::time_point begin_ = Clock::now();
  std::vector<std::string> events_;
  int chosen_ = 1;  ///< The selected node, which the keys act on.
  bool is_over_ = false;
  std::optional<int> died_;  ///< A node that exited unexpectedly, if any.
};

Expected<int> number_of_nodes(const Values& values) {
  const int min = values.has_flag(Opt::show_once) ? nodes_for_once_min : 1;
  const std::string problem =
      fmt::format("expected a number from {} to {}{}", min, DemoCluster::nodes_max,
                  min > 1 ? " with --once, which kills one node to show a failover" : "");
  return values.number(Opt::nodes, min, DemoCluster::nodes_max, 3, problem);
}

}  // namespace
}  // namespace demo

Expected<int> run_demo(const ParsedCommand& call) {
  const auto count = demo::number_of_nodes(call.values);
  if (!count) return std::unexpected(count.error());
  const bool once = call.values.has_flag(Opt::show_once);
  demo::Console console{!once, Colorizer::for_output(STDOUT_FILENO, call.values.environment())};
  auto directory = demo::TemporaryDirectory::make();
  if (!directory)
    return refuse(exit_code::disk, "cannot create a temporary directory: {}", directory.error());
  demo::DemoUi ui{*std::move(directory), console};
  return once ? ui.once(*count) : ui.live(*count);
}

}  // namespace duckduckgoose::cli
