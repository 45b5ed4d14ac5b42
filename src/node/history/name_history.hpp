#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/types.hpp"
#include "wire/history.hpp"
#include "wire/metrics.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::node {

/// Notes which machines have had which names, and why the names moved. Only the goose sees all
/// names, and tells the voters the last turn of each. So if its machine dies, the next goose knows
/// which names were there. `history --name` joins what all nodes know. No decision depends on this.
class NameHistory {
 public:
  /// Takes over the notes of an earlier run.
  void load(std::vector<wire::NamedHistory> kept);

  /// The goose before this one, when it is over for this node.
  struct LastGoose {
    NodeId id{};
    wire::WallTime until{};
    bool is_guess = false;  ///< It may have led for longer.
    /// It did not know yet that a machine had fallen silent, if that was less time before its end.
    Duration unnoticed{0};
  };
  /// All names, as this goose knows them now. To be called at each change, and every
  /// `poll_interval`. True: there is something new.
  [[nodiscard]] bool update(const std::vector<wire::SharedName>& names, Term term,
                            wire::WallTime now, const std::optional<LastGoose>& last_goose = {});
  /// An operator moves a name away from its machine.
  void moves(const std::string& name, std::optional<std::string> because);
  /// This node is not the goose any more.
  void rest() {
    last_.clear();
    news_.clear();
  }

  /// The last turns of the names that are new since the last call, or of all names.
  [[nodiscard]] std::vector<wire::NamedHistory> news();
  [[nodiscard]] std::vector<wire::NamedHistory> last_turns() const;
  /// The goose has told this node its news.
  void learn(std::vector<wire::NamedHistory> news);

  /// The newest first.
  [[nodiscard]] std::vector<wire::PastTenure> of(const std::string& name) const;
  [[nodiscard]] std::vector<wire::NamedHistory> all() const;

  /// How often a machine got a name since the start of this node, by name and cause.
  using MoveCounts = std::map<std::string, wire::Tally>;
  [[nodiscard]] const MoveCounts& changes() const { return admin_; }

  /// How often to see whether a machine is silent. A shorter time without a machine is not noted.
  static constexpr Duration poll_interval = std::chrono::milliseconds{100};
  static constexpr std::size_t turns_max = 20;  ///< For each name.
  /// Of more names only the newest are kept: a job may have a name with its date.
  static constexpr std::size_t names_max = 256;

 private:
  /// The turn that a name has now, or its last one.
  struct Last {
    std::optional<Token> token{};  ///< None: the name is on no machine.
    std::string machine{};
    bool is_silent = false;
    wire::WallTime heard{};  ///< When its machine said last that it has the name.
    bool is_moving = false;
    std::optional<std::string> because{};  ///< The reason of the operator.
    std::optional<wire::WallTime> ended{};
    bool is_guess = false;  ///< It may have ended later.
    std::pair<std::string_view, std::string> why{"free", "no machine had it"};
  };
  void begin(const wire::SharedName& name, Last& last, Term term, wire::WallTime now);
  void recall(const wire::SharedName& name, const wire::PastTenure& turn, Last& last) const;
  void note_silence(const std::string& name, Last& last, bool is_silent);
  void end(const std::string& name, Last& last, wire::WallTime now);
  [[nodiscard]] wire::PastTenure* noted(const std::string& name, const Last& last);
  [[nodiscard]] std::vector<wire::PastTenure>& turns_of(const std::string& name);
  void make_room();

  std::map<std::string, Last> last_;  ///< Only what this tenure has seen.
  std::optional<LastGoose> last_goose_;
  std::set<std::string> news_;
  std::map<std::string, std::vector<wire::PastTenure>> turns_;
  MoveCounts admin_;
};

}  // namespace duckduckgoose::node
