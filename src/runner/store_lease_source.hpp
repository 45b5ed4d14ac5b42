#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "elector/lease_elector.hpp"
#include "log/log.hpp"
#include "net/loop.hpp"
#include "runner/runner_lease_source.hpp"
#include "runner/settings.hpp"
#include "runner/store_poller.hpp"

namespace duckduckgoose::runner {

/// The permit that a record in a store gives: this machine has it while the record names this start
/// of the runner. elector::LeaseElector has the rules.
class StoreLeaseSource final : public RunnerLeaseSource {
 public:
  /// `settings` has a `store`. All three must outlive this object.
  StoreLeaseSource(net::Loop& loop, Log& log, const Settings& settings, Listener listener);

  // RunnerLeaseSource
  void start(std::string_view last_run) override;
  void stop(ReleaseReason why) override;
  [[nodiscard]] bool has_lease() const override { return elector_ && elector_->until(); }
  [[nodiscard]] bool is_undone() const override { return is_undone_; }
  [[nodiscard]] bool is_heard() const override;
  /// Without an answer the keeper frees the record.
  [[nodiscard]] Duration last_words_time() const override;
  [[nodiscard]] keeper::Proof last_words() const override;
  [[nodiscard]] std::string trouble() const override;
  [[nodiscard]] std::string waits_for() const override;
  void report(const names::Report& /*report*/) override {}
  [[nodiscard]] std::vector<std::string> variables() const override;

  // Permit
  [[nodiscard]] std::optional<WorkLease> lease() const override;
  [[nodiscard]] Duration promise() const override { return store_settings_.wait; }
  [[nodiscard]] keeper::TakeAddresses addresses_free() const override { return addresses_free_; }
  [[nodiscard]] bool work_begins() override;
  void work_ended(bool ok) override;
  void stand_aside(Instant until) override;
  void give_back(ReleaseReason why, OnAnswer on_answer) override;
  [[nodiscard]] std::string why_it_ends(ReleaseReason why) const override;

 private:
  void reconcile();
  void on_read(bool has_answered);
  void seek_heir();
  void end_with(ReleaseReason why);
  void end_lease();
  void arm();

  net::Loop& loop_;
  Log& log_;
  const Settings& settings_;
  const StoreSettings& store_settings_;
  Listener listener_;
  std::unique_ptr<elector::Store> store_;
  std::optional<elector::LeaseElector> elector_;  ///< Set by start().
  /// Set when this machine could take the record for the first time. Before that, something of its
  /// last run may be left, and this runner would free the record of that run.
  std::optional<StorePoller> requests_;
  bool is_answered_ = false;  ///< The last read has shown the record.
  bool had_lease_ = false;    ///< At the last read.
  keeper::TakeAddresses addresses_free_;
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
