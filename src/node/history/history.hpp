#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "node/history/history_file.hpp"
#include "node/history/name_history.hpp"
#include "wire/history.hpp"

namespace duckduckgoose::node {

/// The last tenures that this node saw, also in earlier runs. No decision depends on them. So if
/// the file cannot be read, the history just begins anew.
///
/// The wall clock may be wrong, and somebody may set it at any time. So this measures with the
/// clock of the loop, which nobody can set, and takes only the time of day from the wall clock. A
/// node that was off or cut off does not know when a tenure began or ended. Then it gives the time
/// for which it knows that there was a goose, or none, and marks that as a guess.
class History {
 public:
  /// `folder`: the data directory.
  History(net::Loop& loop, Log& log, std::string folder);
  History(const History&) = delete;
  History& operator=(const History&) = delete;

  /// Reads what the earlier runs have seen.
  void load();

  /// Notes that this node has heard of a goose, and fills in the times of `tenure`. `took_part` is
  /// true if this node is that goose or has voted for it, so the tenure begins now. Otherwise the
  /// tenure may have begun long ago. Returns false if this node knew the tenure already.
  bool began(ClusterId cluster, wire::PastTenure tenure, bool took_part);
  /// Notes that this node knows no goose any more. `at` is the last time at which the goose surely
  /// led. `is_over` is true if the goose has ended its tenure or is dead, and false if this node
  /// may only have lost contact with it.
  void ended(Instant at, bool is_over);
  /// Copies from another node why the newest tenure began, and how long there was no goose before
  /// it. This node does not know that if it had just started when the tenure began.
  void learn(const wire::PastTenure& theirs);
  /// The token of the last tenure that this node has seen before it was off or cut off for at least
  /// `time`. None: it was not away before the newest tenure.
  [[nodiscard]] std::optional<Token> away_after(Duration time) const;
  /// Adds the tenures that this node has missed, and corrects the beginning of the newest tenure.
  /// `theirs` is the history of the goose, with times converted to the clock of this node.
  void catch_up(const std::vector<wire::PastTenure>& theirs);
  /// Notes the reason for the next tenure, such as the words of an operator. None: no reason was
  /// given.
  void explain(std::optional<std::string> because) { because_ = std::move(because); }

  /// Keeps the tenures when this node enters its next cluster. To be called when that cluster
  /// replaces the lost one: an operator has recovered the cluster, or this node joins its
  /// successor.
  void continue_in_next_cluster() { continues_ = true; }

  /// The history of the names. After a change call names_changed(), so that the file is written.
  [[nodiscard]] NameHistory& names() { return names_; }
  void names_changed() { save_later(); }
  /// The goose before the present one, and until when it led. None: this node does not know.
  [[nodiscard]] std::optional<NameHistory::LastGoose> last_goose() const;

  /// The newest `limit` tenures of this cluster, the newest first.
  [[nodiscard]] wire::History of(ClusterId cluster, std::size_t limit) const;

  /// Why the file could not be written last. No error: the write has succeeded, or is not over yet.
  [[nodiscard]] std::error_code trouble() const { return file_.trouble(); }

  /// To be called when the node ends. Writes at once what is not on the disk yet.
  void finish();

  static constexpr std::size_t tenures_max = 100;  ///< Older tenures are forgotten.
  /// How long the history waits after a change before it is written. In this time the disk is free
  /// for the election of the next goose.
  static constexpr Duration quiet_time = std::chrono::seconds{2};
  /// How often the file is written again although nothing has changed. If this node dies together
  /// with the goose, its next run knows the time of death to within this interval. The regular
  /// write also detects a failed disk.
  static constexpr Duration confirm_every = std::chrono::minutes{1};
  /// If this node learns of a new goose within this time after losing the last one, the measured
  /// times count as exact and not as a guess, even if this node did not vote.
  static constexpr Duration soon = std::chrono::milliseconds{100};
  /// If the wall clock was set by at least this much, the times of this run are corrected.
  static constexpr Duration jump_min = std::chrono::seconds{1};

 private:
  /// One tenure. If an earlier run has seen it, `tenure` is all that is known.
  struct Seen {
    /// The tenure, without the times that are computed from `began` and `ended`.
    wire::PastTenure tenure;
    /// When the tenure began. None: in an earlier run of the node.
    std::optional<Instant> began{};
    std::optional<Instant> ended{};  ///< When the tenure ended. None: this run has seen no end.
    bool is_over = true;             ///< False if the tenure may have gone on after `ended`.
  };

  void enter(ClusterId cluster);
  [[nodiscard]] bool has_goose() const;
  void note_gap(wire::PastTenure& next, bool took_part) const;
  [[nodiscard]] wire::PastTenure shown(const Seen& seen) const;
  void save_later();
  void save();
  void confirm();

  net::Loop& loop_;
  Log& log_;
  HistoryFile file_;
  ClusterId cluster_;       ///< The cluster to which the tenures belong.
  std::vector<Seen> seen_;  ///< The tenures, the newest first.
  bool continues_ = false;  ///< True if the next cluster is to keep these tenures.
  NameHistory names_;
  std::optional<std::string> because_;  ///< The reason for the next tenure: see explain().
  net::Timer timer_;                    ///< Begins the next write. Not set: all is written.
  net::Timer confirm_timer_;            ///< Fires every `confirm_every`.
};

}  // namespace duckduckgoose::node
