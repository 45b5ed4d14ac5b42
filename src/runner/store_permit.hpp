#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "elector/claim.hpp"
#include "net/loop.hpp"
#include "node/log/log.hpp"
#include "runner/requests.hpp"
#include "runner/runner_permit.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::runner {

/// The permit that a record in a store gives: this machine has it while the record names this start
/// of the runner. elector::Claim has the rules.
class StorePermit final : public RunnerPermit {
 public:
  /// `settings` has a `store`. All three must outlive this object.
  StorePermit(net::Loop& loop, node::Log& log, const Settings& settings, Listener listener);

  // RunnerPermit
  void start(std::string_view last_run) override;
  void stop(ReleaseReason why) override;
  [[nodiscard]] bool has_turn() const override { return claim_ && claim_->until(); }
  [[nodiscard]] bool is_undone() const override { return is_undone_; }
  [[nodiscard]] bool is_heard() const override;
  /// Without an answer the keeper frees the record.
  [[nodiscard]] Duration last_words_time() const override;
  [[nodiscard]] guard::Proof last_words() const override;
  [[nodiscard]] std::string trouble() const override;
  [[nodiscard]] std::string waits_for() const override;
  void report(const names::Report& /*report*/) override {}
  [[nodiscard]] std::vector<std::string> variables() const override;

  // Permit
  [[nodiscard]] std::optional<Turn> turn() const override;
  [[nodiscard]] Duration promise() const override { return store_settings_.wait; }
  [[nodiscard]] guard::TakeAddresses addresses_free() const override { return addresses_free_; }
  [[nodiscard]] bool work_begins() override;
  void work_ended(bool well) override;
  void stand_aside(Instant until) override;
  void give_back(ReleaseReason why, OnAnswer on_answer) override;
  [[nodiscard]] std::string why_it_ends(ReleaseReason why) const override;

 private:
  void look();
  void heard(bool has_answered);
  void look_for_heir();
  void end_with(ReleaseReason why);
  void end_turn();
  void arm();

  net::Loop& loop_;
  node::Log& log_;
  const Settings& settings_;
  const StoreSettings& store_settings_;
  Listener listener_;
  std::unique_ptr<elector::Store> store_;
  std::optional<elector::Claim> claim_;  ///< Set by start().
  /// Set when this machine could take the record for the first time. Before that, something of its
  /// last run may be left, and this runner would free the record of that run.
  std::optional<Requests> requests_;
  bool is_answered_ = false;  ///< The last read has shown the record.
  bool had_turn_ = false;     ///< At the last read.
  guard::TakeAddresses addresses_free_;
  bool works_ = false;      ///< Something runs, or must be cleaned up.
  bool is_undone_ = false;  ///< See is_undone().
  bool is_stopping_ = false;
  Instant aside_until_;                ///< This machine does not want the record before.
  std::optional<ReleaseReason> ends_;  ///< The turn ends, because of this.
  ReleaseReason why_{};                ///< Why this machine looks for an heir.
  OnAnswer on_answer_;                 ///< Set while it does, unless an operator has asked for one.
  net::Timer heir_timer_;              ///< The end of that search.
  net::Timer timer_;                   ///< For the end of the turn, or of aside_until_.
};

}  // namespace duckduckgoose::runner
