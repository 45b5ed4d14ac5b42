#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/violation.hpp"
#include "explore/holder_machine.hpp"
#include "explore/holder_world.hpp"
#include "explore/table.hpp"
#include "names/grant_history.hpp"
#include "names/name_allocator.hpp"

namespace duckduckgoose::sim {

/// Explores every interleaving of a goose that grants names, the nodes that request them and their
/// commands. It checks that in every state a name has at most one holder and its tokens increase,
/// and that every name would soon have a holder if the faults stopped. The command of a disabled
/// name must stop, and must not run again once a goose has reported it as stopped.
class HolderSearch {
 public:
  explicit HolderSearch(const HolderWorld& world);

  /// Searches until it has seen all states, about `states_max` of them, or a violation.
  void run(std::size_t states_max);

  [[nodiscard]] bool has_seen_all() const { return next_ == states_.size(); }
  [[nodiscard]] std::size_t states() const { return states_.size(); }
  /// The number of events that led to the last state.
  [[nodiscard]] std::size_t depth() const { return path_to_last().size() - 1; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  /// The events that lead to the last state, one per line.
  [[nodiscard]] std::string story() const;

 private:
  using Index = HolderMachines::Index;
  static constexpr Index none = HolderMachines::none;
  static constexpr std::size_t machines_max = 3;
  /// The maximum number of messages in flight. Any more are dropped.
  static constexpr std::size_t mail_max = 4;

  /// An event. `place` is a machine; `detail` is the index of a runner or of a message.
  struct Move {
    enum class Kind : std::uint8_t {
      begin,
      time,
      time_and_promises,
      read,
      read_and_repeat,
      ask,
      ask_old,
      lead,
      crash,
      die,
      start,
      link,
      end,
      want_shorter,
      get_shorter,
      hand_over,
      prove_death,
      disable,
      enable,
      move_name,
      reset,
      stray,
      hear,
      save,
      edit
    };
    Kind kind = Kind::begin;
    std::uint8_t place = 0;
    std::uint8_t detail = 0;
  };

  /// The configured promise, which an operator can shorten.
  enum class Promise : std::uint8_t { is_short, gets_shorter, is_long };

  /// Whether the first name is disabled in the committed configuration.
  enum class Switch : std::uint8_t {
    enabled,
    disabled,
    stopped  ///< Disabled, and a goose has told the operator that the command has stopped.
  };

  struct State {
    std::array<Index, machines_max> machines{};
    /// The messages in flight, in ascending order.
    std::array<Index, mail_max> mail{none, none, none, none};
    Index allocator = none;  ///< The goose's NameAllocator. None: there is no goose.
    /// The NameAllocator of a goose that has not yet noticed that its lease has expired.
    Index old_allocator = none;
    Index witness = 0;  ///< The GrantHistory. 0: it has heard nothing.
    /// For each name, the highest token with which a command has started.
    std::array<std::uint32_t, holder_names_max> tokens{};
    HolderTally left{};  ///< The remaining budget for each kind of event.
    std::uint8_t step = 0;
    std::uint8_t term = 0;
    std::uint8_t goose = 0;      ///< The machine of the current or most recent goose.
    std::uint8_t old_goose = 0;  ///< The machine that owns `old_allocator`.
    std::uint8_t old_term = 0;   ///< The term of `old_allocator`.
    std::uint8_t renewed = 0;    ///< The step in which the voters last promised.
    bool are_free = true;        ///< The voters' promises have ended.
    bool can_prove = false;      ///< The last goose's process is dead.
    Promise promise = Promise::is_short;
    Switch first_name = Switch::enabled;
    Move move{};
    Index parent = 0;
  };

  struct AllocatorStep {
    Index next = none;
    std::array<Index, machines_max> answers{none, none, none};
  };

  void go_on_from(Index index);
  void try_move(Index index, Move::Kind kind, std::size_t place = 0, std::size_t detail = 0);
  void make(State& state, Move move);
  void want_shorter_promise(State& state);
  void move_machine(State& state, std::size_t place, HolderMachines::Event event);
  void pass(State& state, bool renews);
  void deliver_all(State& state);
  void read(State& state, Index mail);
  void step_allocator(State& state, Index question, bool is_old);
  [[nodiscard]] AllocatorStep computed(const State& state, Index question, bool is_old);
  void lead(State& state, std::size_t place);
  void move_name(State& state, std::size_t target);
  void hear_heartbeat(State& state);
  void hear_list(State& state, std::size_t place);
  void ask_at_once(State& state, std::size_t place);
  void confirm_default_delay(State& state);
  void keep_witness(State& state, names::GrantHistory witness);
  void end_tenure(State& state);
  void crash(State& state, std::size_t place, bool whole_machine);
  static void post(State& state, Index mail);
  void tidy(State& state) const;

  [[nodiscard]] Instant time_at(bool is_fast, std::size_t step) const;
  [[nodiscard]] Instant now_at(const State& state, std::size_t place) const;
  [[nodiscard]] names::GrantAuthority authority(const State& state, bool is_old) const;
  [[nodiscard]] bool may_get_shorter(const State& state) const;
  [[nodiscard]] bool runs(const State& state, std::size_t place, std::size_t name) const;
  [[nodiscard]] bool are_all_held(const State& state) const;
  [[nodiscard]] bool is_settled(const State& state) const;
  void note_stop(State& state) const;
  void obey_ends(State& state);
  void check(const State& state);
  void check_vips(const State& state);
  void check_shared_vip(const State& state);
  void check_superseded(const State& state);
  void check_siblings(const State& state);
  void check_that_names_get_holders(State state);
  void violate(std::string invariant, std::string what, const State& state);
  void add(const State& state);
  [[nodiscard]] static std::uint64_t print_of_state(const State& state);
  [[nodiscard]] std::vector<Index> path_to_last() const;
  [[nodiscard]] std::string text_of(const State& state) const;

  const HolderWorld& world_;
  std::vector<DisabledName> disabled_;  ///< The list while the first name is disabled.
  std::vector<Member> voters_;
  Kept<HolderMail> mails_;
  HolderMachines machines_;
  Kept<names::NameAllocator> allocators_;
  Kept<names::GrantHistory> witnesses_;
  std::deque<AllocatorStep> allocator_steps_;
  Table step_of_allocator_;
  std::deque<State> states_;
  Table seen_;
  Table hopeful_;   ///< States from which every name is known to get a holder.
  Index next_ = 0;  ///< The first state that has not been expanded.
  std::optional<Violation> violation_;
};

}  // namespace duckduckgoose::sim
