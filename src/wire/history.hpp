#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "wire/duration.hpp"
#include "wire/error.hpp"

namespace duckduckgoose::wire {

/// A present or former goose.
struct NamedGoose {
  NodeId id{};
  /// The goose's address. None: the node that answers does not know it.
  std::optional<std::string> address{};
  bool operator==(const NamedGoose&) const = default;
};

/// One tenure as one node saw it.
struct PastTenure {
  NamedGoose goose{};
  Term term{};
  Token token{};
  WallTime from{};  ///< When the tenure began, by the wall clock of the node that saw it.
  /// When the tenure ended, by the same clock. None: the node did not see it end.
  std::optional<WallTime> until{};
  /// How long the tenure lasted, or has lasted until now, by a clock that nobody can set. None: an
  /// older version of the program has recorded the tenure.
  std::optional<std::uint64_t> lasted_ms{};
  /// The time without a goose before this tenure. None: unknown.
  std::optional<std::uint64_t> gap_ms{};
  std::string cause{};  ///< Why the tenure began, in one sentence.
  std::string cause_code{};
  std::optional<std::string> because{};  ///< The reason that an operator gave for the handover.
  /// The keys among `from`, `until`, `lasted_ms` and `gap_ms` whose values are guesses, because the
  /// node was not there at that moment. None: there is no guess.
  std::optional<std::vector<std::string>> about{};
  bool operator==(const PastTenure&) const = default;

  [[nodiscard]] bool is_guess(std::string_view key) const;
  void mark_guess(std::string_view key, bool is_guess = true);
};

/// The history of one name: the machines that have had it. Each of them was the goose of that name.
struct NamedHistory {
  std::string name{};
  std::vector<PastTenure> tenures{};  ///< The tenures of the name, the newest first.
  bool operator==(const NamedHistory&) const = default;
};

/// The answer to GET /history. A node also keeps this on its disk.
struct History {
  ClusterId cluster_id{};
  std::vector<PastTenure> tenures{};  ///< The tenures of the cluster's geese, the newest first.
  /// The node's wall clock when it answered, so that a reader can compare it with its own clock.
  /// None in the file, and in the answer of an older program.
  std::optional<WallTime> now{};
  /// The history of each name. Set only in the file and between nodes, and only if the cluster has
  /// had names.
  std::optional<std::vector<NamedHistory>> names{};
  bool operator==(const History&) const = default;
};
/// Moves the times of a history by the difference between the clock of its node and that of the
/// reader, which shows `now`. Clocks that differ by a moment only are left as they are.
[[nodiscard]] History by_clock_of_reader(History history, WallTime now);

[[nodiscard]] std::string to_json(const History& history);
[[nodiscard]] std::expected<History, WireError> parse_history(std::string_view json);

}  // namespace duckduckgoose::wire
