#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/scenario_player.hpp"
#include "program/commands.hpp"

namespace {

constexpr int usage_error = 2;

constexpr std::string_view help =
    R"(duckduckgoose-sim: plays clusters of the real core in a fake world, checks every step

  duckduckgoose-sim chaos [--seeds N] [--from S]  random worlds: N (1000) seeds from S (1) on;
                                                  --keep-going: also after a violation
                                                  --names: commands get names from the goose
  duckduckgoose-sim replay SEED                   one of them, with all that happens
  duckduckgoose-sim nodes [--seeds N] [--from S]  the same with whole nodes, as users run them;
                                                  --only SEED: one, with all that happens
                                                  --names: all machines want the same names;
                                                  --defaults: with a default delay or a shared VIP;
                                                  --jobs: they run a scheduled job
  duckduckgoose-sim stores [--seeds N] [--from S]  runners that share a record in a store;
                                                  --only SEED: one, with all that happens
  duckduckgoose-sim placement [--seeds N] [--from S]  work that fails on two machines out of three;
                                                  --only SEED: one, with all that happens
  duckduckgoose-sim graphs [--only CASE]          all graphs on five nodes, directed ones on four
  duckduckgoose-sim search [--states N] [--only WORLD]  all that can happen in small worlds, up to
                                                  N (1000000) states of each
  duckduckgoose-sim run FILE...                   scenario files; with DUCK_REGENERATE=1 writes
                                                  what happens into them

Exit code: 0 all held; 1 something did not; 2 wrong usage. Progress goes to stderr.

Examples:
  duckduckgoose-sim chaos --seeds 20000 --from 1
  duckduckgoose-sim replay 4711 | less
  duckduckgoose-sim graphs --only directed:517:2
  duckduckgoose-sim run tests/unit/simulator/scenarios/*.txt
)";

using duckduckgoose::sim::number_in;

int wrong(const std::string& what) {
  std::fprintf(stderr, "duckduckgoose-sim: %s; see duckduckgoose-sim --help\n", what.c_str());
  return usage_error;
}

/// The arguments after the command.
class Arguments {
 public:
  explicit Arguments(std::vector<std::string> words) : rest_(std::move(words)) {}

  /// Removes `--name VALUE` or `--name=VALUE` and returns the value.
  std::optional<std::string> take(const std::string& name) {
    for (auto word = rest_.begin(); word != rest_.end(); ++word) {
      if (*word == name && word + 1 != rest_.end()) {
        std::string value = *(word + 1);
        rest_.erase(word, word + 2);
        return value;
      }
      if (word->starts_with(name + "=")) {
        std::string value = word->substr(name.size() + 1);
        rest_.erase(word);
        return value;
      }
    }
    return std::nullopt;
  }

  /// Removes `--name` and returns whether it was present.
  bool take_flag(const std::string& name) { return std::erase(rest_, name) > 0; }

  [[nodiscard]] const std::vector<std::string>& rest() const { return rest_; }

 private:
  std::vector<std::string> rest_;
};

/// --seeds N and --from S.
struct Seeds {
  std::uint64_t many = 1000;
  std::uint64_t from = 1;
};

/// Prints an error and returns none if the options are invalid.
std::optional<Seeds> seeds_in(Arguments& arguments, const std::string& command) {
  const std::string many = arguments.take("--seeds").value_or("1000");
  const std::string from = arguments.take("--from").value_or("1");
  const auto number = number_in(many);
  const auto first = number_in(from);
  if (!arguments.rest().empty()) {
    wrong(command + " does not know '" + arguments.rest().front() + "'");
  } else if (!number || *number == 0) {
    wrong("--seeds is a number from 1 on, not '" + many + "'");
  } else if (!first) {
    wrong("--from is a number, not '" + from + "'");
  } else {
    return Seeds{*number, *first};
  }
  return std::nullopt;
}

int chaos(Arguments arguments) {
  const bool keeps_going = arguments.take_flag("--keep-going");
  const bool with_names = arguments.take_flag("--names");
  const auto seeds = seeds_in(arguments, "chaos");
  if (!seeds) return usage_error;
  return duckduckgoose::sim::chaos(seeds->many, seeds->from, keeps_going, with_names);
}

int nodes(Arguments arguments) {
  using enum duckduckgoose::sim::Workload;
  const auto workload = arguments.take_flag("--names")      ? names
                        : arguments.take_flag("--defaults") ? defaults
                        : arguments.take_flag("--jobs")     ? jobs
                                                            : none;
  if (const auto only = arguments.take("--only")) {
    const auto seed = number_in(*only);
    if (!seed) return wrong("--only is a seed, a number, not '" + *only + "'");
    return duckduckgoose::sim::replay_nodes(*seed, workload);
  }
  const bool keeps_going = arguments.take_flag("--keep-going");
  const auto seeds = seeds_in(arguments, "nodes");
  if (!seeds) return usage_error;
  return duckduckgoose::sim::nodes(seeds->many, seeds->from, keeps_going, workload);
}

/// Runs a command that has no options but its seeds.
int seeded(Arguments arguments, const std::string& command, auto run, auto replay) {
  if (const auto only = arguments.take("--only")) {
    const auto seed = number_in(*only);
    if (!seed) return wrong("--only is a seed, a number, not '" + *only + "'");
    return replay(*seed);
  }
  const bool keeps_going = arguments.take_flag("--keep-going");
  const auto seeds = seeds_in(arguments, command);
  if (!seeds) return usage_error;
  return run(seeds->many, seeds->from, keeps_going);
}

int search(Arguments arguments) {
  const auto only = arguments.take("--only");
  const std::string states = arguments.take("--states").value_or("1000000");
  if (!arguments.rest().empty())
    return wrong("search does not know '" + arguments.rest().front() + "'");
  const auto many = number_in(states);
  if (!many || *many == 0) return wrong("--states is a number from 1 on, not '" + states + "'");
  return duckduckgoose::sim::search(*many, only);
}

int replay(Arguments arguments) {
  const bool with_names = arguments.take_flag("--names");
  if (arguments.rest().size() != 1) return wrong("replay takes one seed");
  const auto seed = number_in(arguments.rest().front());
  if (!seed) return wrong("a seed is a number, not '" + arguments.rest().front() + "'");
  return duckduckgoose::sim::replay(*seed, with_names);
}

int graphs(Arguments arguments) {
  const auto only = arguments.take("--only");
  if (!arguments.rest().empty())
    return wrong("graphs does not know '" + arguments.rest().front() + "'");
  return duckduckgoose::sim::graphs(only);
}

int run(const Arguments& arguments) {
  if (arguments.rest().empty()) return wrong("run takes scenario files");
  const char* const set = std::getenv("DUCK_REGENERATE");  // NOLINT(concurrency-mt-unsafe)
  const bool regenerate = set != nullptr && std::string_view{set} == "1";
  return duckduckgoose::sim::run(arguments.rest(), regenerate);
}

}  // namespace

int main(int argc, char** argv) {
  std::vector<std::string> words(argv + 1, argv + argc);
  if (words.empty()) return wrong("which command?");
  const std::string command = words.front();
  words.erase(words.begin());
  const Arguments arguments{std::move(words)};
  for (const std::string& word : arguments.rest()) {
    if (word == "--help") {
      std::printf("%s", help.data());
      return 0;
    }
  }
  if (command == "--help" || command == "help") {
    std::printf("%s", help.data());
    return 0;
  }
  if (command == "chaos") return chaos(arguments);
  if (command == "nodes") return nodes(arguments);
  namespace sim = duckduckgoose::sim;
  if (command == "stores") return seeded(arguments, command, sim::stores, sim::replay_stores);
  if (command == "placement")
    return seeded(arguments, command, sim::placement, sim::replay_placement);
  if (command == "replay") return replay(arguments);
  if (command == "graphs") return graphs(arguments);
  if (command == "run") return run(arguments);
  if (command == "search") return search(arguments);
  return wrong("there is no command '" + command + "'");
}
