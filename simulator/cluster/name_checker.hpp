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

/// The program's DUCK_TOKEN.
[[nodiscard]] Token token_of(const fake::Program& program);

/// Runs and checks the names in a SimCluster: each command must run on only one machine at a time,
/// and tokens must increase. In half of the runs, every machine has a runner for every name. In the
/// other half only some machines do, so a goose might never hear of a name whose node is dead.
class NameChecker {
 public:
  /// `on_line` receives every runner's log lines and everything that happens to the runners.
  NameChecker(SimCluster& cluster, ClusterChecker& checker, Prng prng,
              std::function<void(const std::string&)> on_line);

  /// Gives one name a default takeover delay, but only on some machines. In some runs, that name
  /// also shares a virtual IP with another (docs/protocol.md, rules N19 and N20).
  void add_defaults(bool may_share_vip);
  [[nodiscard]] bool has_defaults() const { return has_defaults_; }

  /// Starts all stopped runners, as a service manager would.
  void start();
  /// Injects a fault into one of the runners or its keeper.
  void act(Duration promise);
  /// Stops injecting faults into the runners. Commands also stop exiting on their own.
  void calm();
  /// The latest time until which a stopped runner might wait for its command, or a goose for a
  /// default delay.
  [[nodiscard]] Instant stopping_until() const;
  /// True if every machine competes for every name.
  [[nodiscard]] bool are_everywhere() const { return are_everywhere_; }
  /// A sentence that lists the names without a holder. Empty: there are none.
  [[nodiscard]] std::string who_is_missing() const;
  /// The machine that is running this name's command, if any.
  [[nodiscard]] std::optional<fake::MachineIndex> holder_of(const std::string& name) const;
  /// The tokens of all running commands, by name.
  [[nodiscard]] std::map<std::string, Token> tokens() const;

  /// Lets the commands that are now running on this machine overlap with their successors.
  void excuse(fake::MachineIndex machine);
  /// A name whose command is running on two machines. Empty: there is none.
  [[nodiscard]] std::string running_twice() const;

  /// Called when a command starts or exits.
  void see(const fake::Program& program);
  [[nodiscard]] fake::Behaviour behaviour_of(const fake::Program& program);

  [[nodiscard]] static const std::vector<std::string>& all();
  /// The name's takeover delay.
  [[nodiscard]] static Duration delay_of(const std::string& name);
  /// True if `word` is the command or a hook of a name.
  [[nodiscard]] static bool is_one(const std::string& word);

 private:
  [[nodiscard]] static std::string name_in(const std::string& word);
  void apply_defaults(const std::string& name, supervise::WorkloadSettings& settings);
  void hear(const std::string& line);

  struct Command {
    fake::MachineIndex machine = 0;
    Token token;
    bool is_excused = false;
  };
  /// The period during which a runner holds a name. Its command can start several times.
  struct Turn {
    Token token;
    std::string run_id;  ///< The runner's DUCK_RUN_ID.
  };

  SimCluster& cluster_;
  ClusterChecker& checker_;
  Prng prng_;
  std::function<void(const std::string&)> on_line_;
  std::map<std::pair<fake::MachineIndex, std::string>, SimCluster::Runner*> runners_;
  /// The running commands, by name.
  std::map<std::string, std::map<pid_t, Command>> commands_;
  std::set<std::size_t> standbys_;    ///< The machines that are running the --warm command.
  std::map<std::string, Turn> last_;  ///< The last turn of each name.
  bool are_everywhere_;
  bool has_defaults_ = false;
  bool shares_vip_ = false;
  bool is_calm_ = false;
  bool has_paused_ = false;  ///< A machine's clock has stopped during this run.
  Instant stopping_until_;
};

}  // namespace duckduckgoose::sim
