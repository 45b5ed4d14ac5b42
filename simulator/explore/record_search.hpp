#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/violation.hpp"
#include "explore/holder_world.hpp"
#include "explore/record_world.hpp"
#include "explore/table.hpp"

namespace duckduckgoose::sim {

/// Explores every interleaving of machines that share a record (elector::LeaseElector) and a store
/// that loses writes, delays them and returns stale reads. It checks that in every state at most
/// one command is alive, tokens increase and no machine has a turn during another machine's hold or
/// while its program is working, and that a command would soon run if the faults stopped, even if
/// one machine never came back.
class RecordSearch {
 public:
  explicit RecordSearch(const RecordWorld& world);

  /// Searches until it has seen all states, about `states_max` of them, or a violation.
  void run(std::size_t states_max);

  [[nodiscard]] bool has_seen_all() const { return next_.empty(); }
  [[nodiscard]] std::size_t states() const { return moves_.size(); }
  /// The number of events that led to the last state.
  [[nodiscard]] std::size_t depth() const { return path_to_last().size() - 1; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  /// The events that lead to the last state, one per line.
  [[nodiscard]] std::string story() const;

 private:
  using Index = std::uint32_t;

  /// An event. `place` is the index of a machine, of a write in flight, or of one of n1's programs.
  struct Move {
    enum class Kind : std::uint8_t {
      begin,
      time,
      read,
      read_old,
      write,
      arrive,
      arrive_and_repeat,
      lose,
      end,
      look,
      ask,
      stop,
      hold,
      dampen,
      fail,
      crash,
      start,
      free_for_dead,
      drop,
      back_up,
      restore,
      clear,
      request,
      miss_response,
      finish
    };
    Kind kind = Kind::begin;
    std::uint8_t place = 0;
    Index parent = 0;
  };
  struct Next {
    Index index = 0;
    RecordState state{};
  };

  void go_on_from(const Next& from);
  void try_move(const Next& from, Move::Kind kind, std::size_t place = 0);
  [[nodiscard]] bool make(RecordState& state, Move::Kind kind, std::size_t place);
  [[nodiscard]] bool make_at(RecordState& state, Move::Kind kind, std::size_t place);
  [[nodiscard]] static bool make_for_program(RecordState& state, Move::Kind kind,
                                             std::size_t program);
  void start_runner(RecordState& state, std::size_t place) const;
  void read(RecordState& state, std::size_t place, const elector::ReadResult& read_result);
  [[nodiscard]] static bool write(RecordState& state, std::size_t place,
                                  elector::LeaseElector& claim);
  [[nodiscard]] Duration wait_of(std::size_t place) const {
    return world_.waits[place] * holder_promise;
  }

  void check(const RecordState& state);
  void check_that_it_stands_aside(const RecordState& state, std::size_t place);
  void check_that_a_command_runs(RecordState state, std::size_t off);
  void violate(std::string invariant, std::string what, const RecordState& state);
  [[nodiscard]] std::vector<Index> path_to_last() const;
  [[nodiscard]] std::string text_of(const Move& move) const;

  const RecordWorld& world_;
  std::vector<Move> moves_;  ///< The move by which each state was first reached.
  std::deque<Next> next_;    ///< The states that have not been expanded yet.
  Table seen_;
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
