#pragma once

#include <algorithm>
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

/// Whole milliseconds, as the JSON of the history and the status has them. A negative time gives 0.
[[nodiscard]] inline std::uint64_t ms_of(Duration duration) {
  return static_cast<std::uint64_t>(std::max(duration, Duration{0}) / std::chrono::milliseconds{1});
}

/// Notes which machines have had which names, and why the names moved. A turn is the time for which
/// one machine has a name. Only the goose sees all names, so it sends the voters the last turn of
/// each name. If the machine of the goose dies, the next goose still knows which names were there.
/// `history --name` merges what all nodes know. No decision depends on this history.
class NameHistory {
 public:
  /// Loads the turns that an earlier run of this node has saved.
  void load(std::vector<wire::NamedHistory> kept);

  /// The goose before the present one. If its machine failed, the names on that machine ended
  /// together with its tenure.
  struct LastGoose {
    NodeId id{};
    wire::WallTime until{};  ///< The end of its tenure, as far as this node knows.
    bool is_guess = false;   ///< True if that goose may have led after `until`.
    /// How long a goose takes to notice that a machine is silent. So a machine may have died this
    /// long before `until` without any report of that goose.
    Duration unnoticed{0};
  };
  /// Notes the changes in `names`, which are all names as this goose knows them now. To be called
  /// at each change, and every `poll_interval`. Returns true if there is something new.
  [[nodiscard]] bool update(const std::vector<wire::SharedName>& names, Term term,
                            wire::WallTime now, const std::optional<LastGoose>& last_goose = {});
  /// Notes that an operator moves a name away from its machine, as the cause of the next turn.
  void moves(const std::string& name, std::optional<std::string> because);
  /// Notes that the turn `token` ended because its health check failed, as the cause of the next
  /// turn. The report of the old machine usually arrives just after that turn has begun, so call
  /// this before each update().
  void check_failed(const std::string& name, Token token);
  /// Forgets which machines have names now, because this node is not the goose. The past turns
  /// stay.
  void forget_present() {
    last_.clear();
    news_.clear();
  }

  /// The last turn of each name that has changed since the last call.
  [[nodiscard]] std::vector<wire::NamedHistory> news();
  /// The last turn (one machine's time with a name) of each name.
  [[nodiscard]] std::vector<wire::NamedHistory> last_turns() const;
  /// Merges the turns that the goose has sent into the history of this node.
  void learn(std::vector<wire::NamedHistory> news);

  /// The turns of one name, the newest first.
  [[nodiscard]] std::vector<wire::PastTenure> of(const std::string& name) const;
  [[nodiscard]] std::vector<wire::NamedHistory> all() const;

  /// How often a machine got a name since the start of this node, by name and cause.
  using MoveCounts = std::map<std::string, wire::Tally>;
  [[nodiscard]] const MoveCounts& changes() const { return changes_; }

  /// How often the goose checks whether a machine is silent. The history misses a shorter time in
  /// which no machine has a name.
  static constexpr Duration poll_interval = std::chrono::milliseconds{100};
  static constexpr std::size_t turns_max = 20;  ///< The most turns that are kept for each name.
  /// The most outages that are kept of a turn, and the number of turns whose outages are kept.
  static constexpr std::size_t outages_max = 5;
  static constexpr std::size_t turns_with_outages = 3;
  /// The most names that are kept; the oldest are forgotten. There may be a new name each day, if a
  /// job has its date in its name.
  static constexpr std::size_t names_max = 256;

 private:
  /// The state of one name: the machine that has the name now, or how the last machine lost it.
  struct Last {
    std::optional<Token> token{};  ///< The token of the turn. None: no machine has the name.
    std::string machine{};      ///< The address of the machine, or else the short id of its node.
    bool is_silent = false;     ///< The machine has stopped renewing the name.
    bool was_disabled = false;  ///< The name has been disabled since the last turn began.
    bool is_link_down = false;  ///< The link of a virtual IP is down on the machine.
    wire::WallTime heard{};     ///< When the machine said last that it has the name.
    bool is_moving = false;     ///< An operator has asked to move the name.
    /// True while changes() omits this turn, because check_failed() might correct its cause.
    bool is_uncounted = false;
    std::optional<std::string> because{};   ///< The reason that the operator has given, if any.
    std::optional<wire::WallTime> ended{};  ///< When the last turn ended. None: that is not known.
    bool is_guess = false;                  ///< True if the turn may have ended later than `ended`.
    /// Why the last turn has ended, as a code and a sentence. These become the cause of the next
    /// turn.
    std::pair<std::string_view, std::string> why{"free",
                                                 "the service was not active on any machine"};
  };
  void begin(const wire::SharedName& name, Last& last, Term term, wire::WallTime now);
  void recall(const wire::SharedName& name, const wire::PastTenure& turn, Last& last) const;
  void note_silence(const std::string& name, Last& last, bool is_silent);
  void note_outage(const wire::SharedName& name, const Last& last, wire::WallTime now);
  void count_change(const std::string& name, Last& last);
  static void trim(std::vector<wire::PastTenure>& turns);
  void end(const std::string& name, Last& last, wire::WallTime now);
  [[nodiscard]] wire::PastTenure* noted(const std::string& name, const Last& last);
  [[nodiscard]] std::vector<wire::PastTenure>& turns_of(const std::string& name);
  void make_room();

  std::map<std::string, Last> last_;  ///< The state of each name, while this node is the goose.
  std::optional<LastGoose> last_goose_;
  std::set<std::string> news_;  ///< The names that news() returns next.
  /// The turns of each name, the newest first.
  std::map<std::string, std::vector<wire::PastTenure>> turns_;
  MoveCounts changes_;
};

}  // namespace duckduckgoose::node
