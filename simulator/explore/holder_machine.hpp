#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "explore/holder_world.hpp"
#include "explore/table.hpp"
#include "names/name_agent.hpp"
#include "names/runner_lease.hpp"

namespace duckduckgoose::sim {

inline constexpr std::size_t holder_names_max = 2;

[[nodiscard]] std::string holder_name(std::size_t index);

/// A clock's reading after `step` steps.
[[nodiscard]] Instant clock_at(bool is_fast, std::size_t step, int steps_of_promise = 2);

/// The part of a heartbeat that concerns default delays.
struct HolderList {
  Term term{};
  names::DelayList list{};
};

/// A message between a node and the goose.
struct HolderMail {
  std::uint8_t node = 0;  ///< The node that sends the request or receives the response.
  std::uint8_t step = 0;  ///< The time step in which the message was sent.
  std::variant<names::RenewRequest, names::RenewResponse, HolderList> content{};
};

/// Interns values: stores each distinct value once and assigns it an index.
template <class T>
class Kept {
 public:
  std::uint32_t keep(T value, std::uint64_t print) {
    if (const auto known = places_.find(print)) return *known;
    const auto place = static_cast<std::uint32_t>(values_.size());
    values_.push_back(std::move(value));
    places_.add(print, place);
    return place;
  }
  [[nodiscard]] const T& operator[](std::uint32_t place) const { return values_[place]; }

 private:
  std::deque<T> values_;
  Table places_;
};

/// A machine with its node and its runners, all running the real code. The connection
/// between runner and node has no latency.
struct HolderMachine {
  std::uint8_t place = 0;
  bool is_fast = false;
  bool is_unguarded = false;
  std::uint8_t starts = 0;
  std::optional<names::NameAgent> agent{};  ///< None: the node is down.
  std::array<names::RunnerLease, holder_names_max> runners{};
  std::array<bool, holder_names_max> is_linked{};
  /// When the virtual IP disappears, if the machine died during a turn.
  Instant vip_until{};
  std::vector<std::string> saved_delays{};  ///< The file `delayed`.
  /// Whether the runner of each name has the virtual IP that the names share.
  std::array<bool, holder_names_max> has_shared_vip{};

  /// True if the command is alive, even if it is stopping after its lease expired.
  [[nodiscard]] bool runs(std::size_t name) const { return runners.at(name).until().has_value(); }
  /// True if the node's default delays differ from those on its disk.
  [[nodiscard]] bool must_save() const { return agent && agent->echoes().names() != saved_delays; }
};

/// All per-machine states that a search has reached. Steps are memoised, because the same machine
/// state appears in many combinations.
class HolderMachines {
 public:
  using Index = std::uint32_t;
  static constexpr Index none = ~Index{0};

  /// An event at one machine. `detail` is a runner, a term or a message.
  struct Event {
    enum class Kind : std::uint8_t {
      time,
      read,
      ask,
      crash,
      die,
      start,
      link,
      end,
      lose_guard,
      hear,
      save,
      edit
    };
    Kind kind = Kind::time;
    Index detail = 0;
  };
  struct Step {
    Index next = 0;
    Index question = none;
  };

  /// `world` and `mails` must outlive this object.
  HolderMachines(const HolderWorld& world, Kept<HolderMail>& mails)
      : world_(world), mails_(mails) {}

  /// A machine that has just booted.
  [[nodiscard]] Index begin(std::size_t place, bool is_fast);
  [[nodiscard]] Step after(Index machine, std::size_t step, Event event);
  [[nodiscard]] const HolderMachine& operator[](Index machine) const { return kept_[machine]; }

 private:
  void start(HolderMachine& machine, Instant now) const;
  void link(HolderMachine& machine, Instant now, std::size_t slot) const;
  [[nodiscard]] bool has_default_delay(const HolderMachine& machine) const;
  [[nodiscard]] Instant killed_at(const names::RunnerLease& runner) const;
  void talk(HolderMachine& machine, Instant now) const;
  [[nodiscard]] Index keep(HolderMachine machine);

  const HolderWorld& world_;
  Kept<HolderMail>& mails_;
  Kept<HolderMachine> kept_;
  Kept<Step> steps_;
  Table step_of_;
};

}  // namespace duckduckgoose::sim
