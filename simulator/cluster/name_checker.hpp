#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/prng.hpp"
#include "cluster/cluster_checker.hpp"
#include "cluster/sim_cluster.hpp"

namespace duckduckgoose::sim {

/// DUCK_TOKEN of the program.
[[nodiscard]] Token token_of(const fake::Program& program);

/// Runs and checks the names of a SimCluster: each command must work on one machine at a time, and
/// the tokens must grow. In half of the runs each machine has a runner for each name. In the others
/// only some machines have one: then a goose may not hear of a name whose node is dead.
class NameChecker {
 public:
  /// `on_line`: called with each line of each runner's log, and with all that happens to them.
  NameChecker(SimCluster& cluster, ClusterChecker& checker, Prng prng,
              std::function<void(const std::string&)> on_line);

  /// Starts all runners that do not run, as a service manager does.
  void start();
  /// Injects a fault into one of the runners or its keeper.
  void act(Duration promise);
  /// Stops the faults of the runners. From now on no command ends by itself either.
  void calm();
  /// The time until which a runner that was stopped may wait for its command.
  [[nodiscard]] Instant stopping_until() const { return stopping_until_; }
  /// True if all machines want all names.
  [[nodiscard]] bool are_everywhere() const { return are_everywhere_; }
  /// The names that no machine has, in a sentence. Empty: there are none.
  [[nodiscard]] std::string who_is_missing() const;
  /// The machine on which the command of this name runs. None: no machine.
  [[nodiscard]] std::optional<fake::MachineIndex> holder_of(const std::string& name) const;
  /// The tokens of all commands that run, by their names.
  [[nodiscard]] std::map<std::string, Token> tokens() const;

  /// A command has started or ended.
  void see(const fake::Program& program);
  [[nodiscard]] fake::Behaviour behaviour_of(const fake::Program& program);

  [[nodiscard]] static const std::vector<std::string>& all();
  /// The takeover delay of a name.
  [[nodiscard]] static Duration delay_of(const std::string& name);
  /// True if `word` is the command or a hook of a name.
  [[nodiscard]] static bool is_one(const std::string& word);

 private:
  [[nodiscard]] static std::string name_in(const std::string& word);

  struct Command {
    fake::MachineIndex machine = 0;
    Token token;
  };
  /// The time for which a runner has a name. Its command may start several times.
  struct Turn {
    Token token;
    std::string run_id;  ///< The DUCK_RUN_ID of the runner.
  };

  SimCluster& cluster_;
  ClusterChecker& checker_;
  Prng prng_;
  std::function<void(const std::string&)> on_line_;
  std::map<std::pair<fake::MachineIndex, std::string>, SimCluster::Runner*> runners_;
  /// The commands that run, by their names.
  std::map<std::string, std::map<pid_t, Command>> commands_;
  std::set<std::size_t> standbys_;    ///< The machines where the command of --warm runs.
  std::map<std::string, Turn> last_;  ///< The last turn of each name.
  bool are_everywhere_;
  bool is_calm_ = false;
  Instant stopping_until_;
};

}  // namespace duckduckgoose::sim
