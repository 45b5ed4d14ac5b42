#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "names/runner_lease.hpp"
#include "net/loop.hpp"
#include "runner/local_node.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/settings.hpp"
#include "supervise/supervisor/restart_policy.hpp"

namespace duckduckgoose::runner {

/// The permit of a runner: it has one while its name is on this machine, and until that time is
/// over. It asks the node of this machine for the name, and says when the turn is over: not before
/// all processes of the turn are dead (N5).
class NameLeaseSource final : public RunnerLeaseSource {
 public:
  /// `settings` must outlive this object.
  NameLeaseSource(net::Loop& loop, const Settings& settings, Listener listener);

  /// If a command that has ended by itself comes back to this machine, it waits for so long.
  static constexpr Duration rest = supervise::RestartPolicy::backoff_min;

  /// How long the node may need to hear the last words of this process. Without an answer the
  /// keeper says them again.
  static constexpr Duration hearing_time = std::chrono::milliseconds{250};
  /// After so long a runner that its node has refused asks again.
  static constexpr Duration refused_delay = std::chrono::seconds{5};

  // RunnerLeaseSource
  void start(std::string_view last_run) override;
  void stop(ReleaseReason why) override;
  [[nodiscard]] bool has_lease() const override { return runner_.until().has_value(); }
  [[nodiscard]] bool is_undone() const override { return is_undone_; }
  [[nodiscard]] bool is_heard() const override { return is_heard_ || !runner_.token(); }
  [[nodiscard]] Duration last_words_time() const override { return hearing_time; }
  [[nodiscard]] keeper::Proof last_words() const override;
  [[nodiscard]] std::string trouble() const override;
  [[nodiscard]] std::string waits_for() const override { return "waits for " + settings_.name; }
  void report(const names::Report& report) override;
  [[nodiscard]] std::vector<std::string> variables() const override;

  // Permit
  [[nodiscard]] std::optional<WorkLease> lease() const override;
  [[nodiscard]] Duration promise() const override { return runner_.promise(); }
  [[nodiscard]] keeper::TakeAddresses addresses_free() const override { return addresses_free_; }
  [[nodiscard]] bool work_begins() override;
  void work_ended(bool ok) override;
  void stand_aside(Instant until) override;
  void give_back(ReleaseReason why, OnAnswer on_answer) override;
  [[nodiscard]] std::string why_it_ends(ReleaseReason why) const override;

 private:
  void node_came(const names::NodeHello& hello);
  void answered(const names::RunnerResponse& told);
  void ask();
  void say_what_it_wants();
  void end_lease();
  void nobody_takes_it();
  void wake();
  void arm();

  net::Loop& loop_;
  const Settings& settings_;
  Listener listener_;
  names::RunnerHello hello_;
  LocalNode node_;
  std::optional<names::NodeHello> node_hello_;  ///< The last one.
  std::string refusal_;     ///< Why the node gives this runner no name. Empty: it may have one.
  names::Report reported_;  ///< The last one of which the node knows.
  names::RunnerLease runner_;
  std::uint64_t asked_ = 0;  ///< The number of the last question.
  std::optional<ClusterId> cluster_;
  bool is_heard_ = false;
  keeper::TakeAddresses addresses_free_;
  bool works_ = false;      ///< Something runs, or must be cleaned up.
  bool is_undone_ = false;  ///< See is_undone().
  bool is_stopping_ = false;
  Instant rests_until_;                ///< The command does not start again before.
  Instant aside_until_;                ///< This machine does not want the name before.
  std::optional<ReleaseReason> ends_;  ///< This runner wants to end the turn.
  ReleaseReason why_{};                ///< Why it would give the name away.
  OnAnswer on_answer_;                 ///< Set while it waits for another machine to take the name.
  net::Timer answer_timer_;
  net::Timer timer_;  ///< For the next question, or the end of a time.
};

}  // namespace duckduckgoose::runner
