#include "cluster/name_checker.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <csignal>
#include <ranges>
#include <string_view>

namespace duckduckgoose::sim {

namespace {

using std::chrono::milliseconds;

constexpr Duration longest_stop = milliseconds{20};
constexpr Duration longest_command = milliseconds{2000};
constexpr Duration quick_hook = milliseconds{2};
constexpr Duration slow_hook = milliseconds{1000};

/// This name's command is a warm standby (--warm). Its hooks are "web up" and "web down".
constexpr std::string_view warm_name = "web";
/// This name has a takeover delay, and its command can take longer than that to stop.
constexpr std::string_view delayed_name = "report";
/// With add_defaults(), this name has a default delay, and might share `delayed_name`'s address.
constexpr std::string_view default_name = "mail";

}  // namespace

Token token_of(const fake::Program& program) {
  constexpr std::string_view variable = "DUCK_TOKEN=";
  Token token;
  for (const std::string& it : program.what.environment) {
    if (!it.starts_with(variable)) continue;
    std::from_chars(it.data() + variable.size(), it.data() + it.size(), token.value);
  }
  return token;
}

NameChecker::NameChecker(SimCluster& cluster, ClusterChecker& checker, Prng prng,
                         std::function<void(const std::string&)> on_line)
    : cluster_{cluster},
      checker_{checker},
      prng_{prng},
      on_line_{std::move(on_line)},
      are_everywhere_{prng_.below(2) == 0} {}

const std::vector<std::string>& NameChecker::all() {
  static const std::vector<std::string> names{"mail", "report", "web"};
  return names;
}

std::string NameChecker::name_in(const std::string& word) { return word.substr(0, word.find(' ')); }

bool NameChecker::is_one(const std::string& word) {
  return std::ranges::find(all(), name_in(word)) != all().end();
}

Duration NameChecker::delay_of(const std::string& name) {
  return milliseconds{name == delayed_name ? 400 : 0};
}

void NameChecker::add_defaults(bool may_share_vip) {
  has_defaults_ = true;
  shares_vip_ = may_share_vip && prng_.below(2) == 0;
}

void NameChecker::apply_defaults(const std::string& name, supervise::WorkloadSettings& settings) {
  if (name == default_name && prng_.below(2) == 0) {
    settings.takeover_delay = names::delay_default;
    settings.is_delay_default = true;
  }
  if (shares_vip_ && name != warm_name)
    settings.programs.addresses = {{.text = "10.0.9.8", .interface = "eth0", .is_guarded = true}};
}

Instant NameChecker::stopping_until() const {
  return has_defaults_ ? std::max(stopping_until_, cluster_.world.now()) + 2 * names::delay_default
                       : stopping_until_;
}

void NameChecker::start() {
  for (const SimCluster::Duck& duck : cluster_.ducks()) {
    for (const std::string& name : all()) {
      const auto [at, is_new] = runners_.try_emplace({duck.machine, name}, nullptr);
      if (is_new && (are_everywhere_ || prng_.below(3) == 0)) {
        at->second = &cluster_.add_runner(duck.machine, name);
        supervise::WorkloadSettings& settings = *at->second->settings.workload;
        settings.takeover_delay = delay_of(name);
        if (has_defaults_) apply_defaults(name, settings);
        if (name == warm_name) {
          settings.programs.on_goose = name + " up";
          settings.programs.on_duck = name + " down";
          settings.programs.warm_stop_timeout = settings.stop_timeout = slow_hook;
        }
        at->second->on_line = [this, who = name_of_place(duck.machine) + " " + name + ": "](
                                  std::string_view line) { hear(who + std::string{line}); };
      }
      if (at->second != nullptr) at->second->start();
    }
  }
}

/// Only a stopped clock can leave a machine with a turn that has been superseded (N16, N18).
void NameChecker::hear(const std::string& line) {
  on_line_(line);
  if (!has_paused_ && line.find("another machine has already taken over") != std::string::npos)
    checker_.violate("names stay", line, cluster_.world.now());
}

/// Never freezes both a runner and its keeper. If neither of them can run, nothing can kill the
/// command (docs/internals/safety.md).
void NameChecker::act(Duration promise) {
  if (runners_.empty() || prng_.below(2) == 0) return;
  const auto chosen =
      std::next(runners_.begin(), static_cast<std::ptrdiff_t>(prng_.below(runners_.size())));
  SimCluster::Runner* const runner = chosen->second;
  if (runner == nullptr) return;
  runner->resume();
  constexpr std::array<std::string_view, 6> words{"kill",   "kill the keeper of",   "kill both of",
                                                  "freeze", "freeze the keeper of", "stop"};
  const std::size_t action = prng_.below(words.size());
  on_line_(std::string{words.at(action)} + " " + name_of_place(runner->machine) + " " +
           chosen->first.second);
  switch (action) {
    case 0:
      return runner->kill();
    case 1:
      return runner->kill_keeper();
    case 2:
      return runner->kill_both();
    case 3:
      runner->freeze();
      break;
    case 4:
      runner->freeze_keeper();
      break;
    default:
      if (runner->keeper) runner->keeper->take_signal(SIGTERM);
      stopping_until_ =
          std::max(stopping_until_,
                   cluster_.world.now() + runner->settings.workload->stop_timeout + slow_hook);
      return;
  }
  cluster_.world.call_at(cluster_.world.now() + prng_.up_to(3 * promise), 0,
                         [runner] { runner->resume(); });
}

void NameChecker::calm() {
  is_calm_ = true;
  for (SimCluster::Runner* const runner : runners_ | std::views::values) {
    if (runner != nullptr) runner->resume();
  }
  // A standby can take this long to exit after its runner was killed.
  cluster_.world.call_at(cluster_.world.now() + 2 * slow_hook, 0, [this] { start(); });
}

fake::Behaviour NameChecker::behaviour_of(const fake::Program& program) {
  if (name_in(program.what.argv.back()) != program.what.argv.back()) {
    const bool is_bad = !is_calm_ && prng_.below(8) == 0;
    return {.runs_for = prng_.up_to(is_bad ? slow_hook : quick_hook),
            .exit_code = is_bad ? static_cast<int>(prng_.below(2)) : 0};
  }
  const Duration more = is_calm_ ? Duration{0} : 2 * delay_of(program.what.argv.back());
  fake::Behaviour command{.stops_after = prng_.up_to(longest_stop + more)};
  if (is_calm_) return command;
  const bool needs_default = has_defaults_ && program.what.argv.back() == default_name;
  if (prng_.below(4) == 0 || needs_default) command.stops_after.reset();
  if (prng_.below(4) == 0) command.runs_for = prng_.up_to(longest_command);
  return command;
}

void NameChecker::see(const fake::Program& program) {
  const std::string& word = program.what.argv.back();
  const std::string name = name_in(word);
  const std::string what = name_of_place(program.machine) + " " + word;
  const Instant now = cluster_.world.now();
  auto& commands = commands_[name];
  const auto is_here = [&](const auto& it) { return it.second.machine == program.machine; };
  // A standby's work starts with its "up" hook, and ends with its "down" hook or when it exits.
  const bool is_up = word.ends_with(" up");
  if (program.exit_code) {
    on_line_(what + " ends: " + std::to_string(*program.exit_code));
    if (!is_up && (word == name || *program.exit_code == 0)) std::erase_if(commands, is_here);
    if (word == warm_name) standbys_.erase(program.machine);
    return;
  }
  if (word == warm_name) standbys_.insert(program.machine);
  // If the standby has just died and its keeper has not noticed yet, the hook activates nothing.
  const bool is_heard = is_up && standbys_.contains(program.machine);
  if (name == warm_name && !is_heard) return on_line_(what + " starts");
  if (is_up) std::erase_if(commands, is_here);  // the hook failed and is being retried
  const Token token = token_of(program);
  on_line_(what + " starts with token " + std::to_string(token.value));
  // While neither a runner nor its keeper can run, nothing can kill the command.
  const auto may_overlap = [&](const Command& it) {
    return it.is_excused ||
           (it.machine != program.machine && runners_.at({it.machine, name})->is_stalled());
  };
  if (!std::ranges::all_of(commands | std::views::values, may_overlap)) {
    checker_.violate(
        "one holder",
        what + " starts, and it still runs on " + name_of_place(commands.begin()->second.machine),
        now);
  }
  Turn& last = last_[name];
  if (token < last.token || (token == last.token && program.run_id != last.run_id)) {
    checker_.violate("growing tokens", what + " has an old token", now);
  }
  last = {.token = token, .run_id = program.run_id};
  commands[program.id] = {.machine = program.machine, .token = token};
}

std::optional<fake::MachineIndex> NameChecker::holder_of(const std::string& name) const {
  const auto found = commands_.find(name);
  if (found == commands_.end() || found->second.empty()) return std::nullopt;
  return found->second.begin()->second.machine;
}

std::map<std::string, Token> NameChecker::tokens() const {
  std::map<std::string, Token> tokens;
  for (const auto& [name, commands] : commands_) {
    if (!commands.empty()) tokens[name] = commands.begin()->second.token;
  }
  return tokens;
}

void NameChecker::excuse(fake::MachineIndex machine) {
  has_paused_ = true;
  for (auto& commands : commands_ | std::views::values) {
    for (Command& it : commands | std::views::values) it.is_excused = it.machine == machine;
  }
}

std::string NameChecker::running_twice() const {
  for (const auto& [name, commands] : commands_) {
    if (commands.size() > 1) return name;
  }
  return {};
}

std::string NameChecker::who_is_missing() const {
  std::string missing;
  for (const std::string& name : all()) {
    const bool is_displaced =
        shares_vip_ && name != warm_name &&
        (holder_of(std::string{default_name}) || holder_of(std::string{delayed_name}));
    if (!holder_of(name) && !is_displaced) missing += (missing.empty() ? "" : ", ") + name;
  }
  return missing.empty() ? missing : "no machine has " + missing;
}

}  // namespace duckduckgoose::sim
