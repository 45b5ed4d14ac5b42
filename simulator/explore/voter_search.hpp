#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/violation.hpp"
#include "explore/table.hpp"
#include "names/grant_history.hpp"
#include "names/grant_limit.hpp"

namespace duckduckgoose::sim {

/// How many more times each event can happen in a VoterWorld.
struct VoterTally {
  std::uint8_t time = 0;
  std::uint8_t rounds = 0;   ///< The goose sends a heartbeat, which reaches any set of nodes.
  std::uint8_t changes = 0;  ///< The goose adds or removes a voter.
  std::uint8_t delays = 0;   ///< A delayed heartbeat from the start of the run reaches a node.
};

/// n1 leads the voters n1, n2 and n3, and n4 is an observer. All clocks run at the same rate.
struct VoterWorld {
  std::string_view name{};
  VoterTally limits{};
  int steps_of_promise = 2;
  bool was_longer = false;  ///< The promise was just halved, and the longer promises still apply.
  bool calms_down = false;  ///< The goose is about to stop being cautious. Only n2 was warned.
};
[[nodiscard]] const std::vector<VoterWorld>& voter_worlds();

/// Checks rules N14 and N15 with a real GrantHistory on every node, while the voters change under
/// rule 7. The goose makes the longest grants that its GrantLimit allows. In each state, every
/// quorum that could elect a successor must make that successor wait for those grants and their
/// virtual IPs to expire.
class VoterSearch {
 public:
  explicit VoterSearch(const VoterWorld& world);

  /// Searches until it has seen all states, about `states_max` of them, or a violation.
  void run(std::size_t states_max);

  [[nodiscard]] bool has_seen_all() const { return open_.empty(); }
  [[nodiscard]] std::size_t states() const { return moves_.size(); }
  /// The number of events that led to the last state.
  [[nodiscard]] std::size_t depth() const { return path_to_last().size(); }
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  /// The events that lead to the last state, one per line.
  [[nodiscard]] std::string story() const;

 private:
  static constexpr std::size_t nodes = 4;
  using Nodes = std::bitset<nodes>;

  struct Move {
    enum class Kind : std::uint8_t { time, step, grant, want_vip, round, change, late, overtaken };
    Kind kind = Kind::time;
    std::uint8_t whom = 0;  ///< A set of nodes, as a bit mask.
    std::uint32_t parent = 0;
  };

  struct Beat {
    Round round{};
    Instant sent{};
    Duration promise{};
    bool cautious = false;
    std::size_t version = 0;
  };

  struct Node {
    names::GrantHistory witness{};
    std::size_t version = 0;  ///< The version of the node's newest configuration.
    /// What the goose has learned from the node's replies, as in Lease and Leader::Progress.
    std::size_t acknowledged = 0;
    Instant deadline{};
    Instant heard{};
  };

  struct State {
    Instant now{};
    names::GrantLimit limit;
    std::array<Node, nodes> all{};  ///< The goose comes first.
    std::vector<Nodes> voters{};    ///< Indexed by configuration version.
    Round round{};
    Instant told{};  ///< The latest end of any lease so far (rule 7c).
    bool wants_vip = false;
    Instant grants_end{};
    Instant vip_end{};
    VoterTally left{};
    std::uint32_t index = 0;
  };

  void go_on_from(const State& state);
  void try_move(State state, Move::Kind kind, Nodes whom = {});
  static Beat send(State& state, Nodes to, Duration promise);
  static void receive(State& state, Nodes to, const Beat& beat);
  static void step(State& state);
  static void grant(State& state);
  [[nodiscard]] static Instant reached(const State& state, Nodes voters, Instant Node::* time);
  [[nodiscard]] static Instant lease_end(const State& state);
  [[nodiscard]] static bool is_in_force(const State& state);
  [[nodiscard]] static bool may_change(const State& state, Nodes next);
  void add(State state, Move move);
  void check(const State& state);
  void check_election(const State& state, Nodes electors, std::size_t winner);
  [[nodiscard]] std::vector<Move> path_to_last() const;
  [[nodiscard]] static std::string text_of(Nodes set);
  [[nodiscard]] static std::string text_of(Move move);

  const VoterWorld& world_;
  Beat delayed_;
  std::deque<State> open_;  ///< The states whose moves have not been tried yet.
  std::deque<Move> moves_;  ///< The move that led to each state.
  Table seen_;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
