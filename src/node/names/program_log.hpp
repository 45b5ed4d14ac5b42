#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "names/runner_protocol.hpp"

namespace duckduckgoose::node {

/// Remembers, for each name, how this machine's library programs have failed. A runner does that
/// for its service, but a dead program cannot.
///
/// A death is the end of a program during its turn. The node cannot tell a crash from an unhandled
/// SIGTERM, so a single death changes neither placement nor health. A short script can simply exit,
/// so deaths are reported as failures only if the program has a takeover delay or means to stay.
class ProgramLog {
 public:
  /// A series of deaths ends after this long without another.
  static constexpr Duration series_time = std::chrono::minutes{10};
  /// A finding lasts this long after the takeover delay, so that it spans the next turn's start.
  static constexpr Duration finding_time = std::chrono::minutes{2};

  /// What is known about the programs of one name.
  struct Entry {
    std::uint64_t failures = 0;  ///< The reported problems, and the deaths that are failures.
    Instant changed_at{};        ///< When the last problem or death was recorded.
    Instant troubled_until{};    ///< `series_time` after the last reported problem.
    std::uint64_t deaths = 0;    ///< The number of deaths in the latest series.
    // The other members describe the last death.
    Instant died_at{};
    Token token{};
    Duration delay{0};        ///< The program's takeover delay.
    bool is_failure = false;  ///< False: the program might be a script that has simply exited.
    Instant vacant_until{};   ///< The goose does not begin another turn before about this time.
    bool is_resumed = false;  ///< The program has its turn again, or has ended it after all.
  };

  void record_problems(Instant now, const std::string& name, std::uint64_t count);
  /// Records that the program with the turn `token` is gone. `delay` is its takeover delay.
  void record_death(Instant now, const std::string& name, Token token, Duration delay,
                    Duration promise, bool stays = false);
  /// Records a names::Problem::crashed. Unlike a death, it leaves no turn for others to wait out.
  void record_crash(Instant now, const std::string& name, Token token, Duration delay);
  /// Records that a program has had its turn `token` renewed.
  void record_renewal(const std::string& name, Token token);

  [[nodiscard]] const std::map<std::string, Entry>& entries() const { return entries_; }
  [[nodiscard]] std::uint64_t failures_of(const std::string& name) const;
  /// The last turn that a program has left by dying. None: there is no such turn.
  [[nodiscard]] std::optional<Token> abandoned_turn(const std::string& name) const;
  /// True if the goose should prefer other machines (docs/protocol.md, rule N9).
  [[nodiscard]] bool has_failed(Instant now, const std::string& name) const;
  /// True if the name must be listed even without a program. Otherwise the death of the only worker
  /// would reach neither the goose nor the metrics.
  [[nodiscard]] bool is_listed(Instant now, const std::string& name) const;
  /// Adds the note or the finding about the name's deaths to the report on its program.
  void amend(Instant now, const std::string& name, names::Report& report) const;
  /// When the passage of time next changes one of these results. None: never.
  [[nodiscard]] std::optional<Instant> next_change(Instant now) const;

 private:
  [[nodiscard]] const Entry& entry_of(const std::string& name) const;
  [[nodiscard]] Entry& change(Instant now, const std::string& name);

  /// At most names::names_max entries, because a program can make up names.
  std::map<std::string, Entry> entries_;
};

}  // namespace duckduckgoose::node
