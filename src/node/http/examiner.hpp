#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <vector>

#include "health/probe_results.hpp"
#include "node/http/status_endpoints.hpp"
#include "wire/survey.hpp"

namespace duckduckgoose::node {

/// On the goose, does what `status --all` does from outside: it asks every member for its status,
/// lists the jobs and services, and applies the rules in health/.
class Examiner {
 public:
  Examiner(const StatusInputs& inputs, Peers& peers, StatusEndpoints& status,
           LeaderForwarder& forwarder, NameFinder& finder)
      : inputs_{inputs}, peers_{peers}, status_{status}, forwarder_{forwarder}, finder_{finder} {}
  Examiner(const Examiner&) = delete;
  Examiner& operator=(const Examiner&) = delete;

  /// The findings, or why there is no verdict.
  using Verdict = std::expected<wire::FindingsPage, Result>;
  /// Begins a round, and abandons any earlier one, whose `on_verdict` is then never called.
  void examine(std::move_only_function<void(Verdict)> on_verdict);

  /// The minimum time between two rounds, which depends on the size of the last one.
  [[nodiscard]] Duration interval() const;

 private:
  static constexpr Duration interval_min = std::chrono::seconds{2};
  static constexpr Duration interval_per_member = std::chrono::milliseconds{20};
  /// How long a member has to respond, as in `status --all`.
  static constexpr Duration response_timeout = std::chrono::seconds{3};
  /// How many members are asked at the same time. More replies would delay the heartbeats.
  static constexpr std::size_t calls_max = 64;

  struct PendingCall {
    Peers::CallId id = 0;
    net::Timer timer;  ///< Fires after `response_timeout`.
  };

  void list_members();
  void ask_members();
  void on_reply(std::size_t index, std::optional<wire::Reply> reply);
  void list_jobs_and_services();
  void add_own_knowledge();
  [[nodiscard]] Verdict judge(const NameFinder::NamesResult& services);

  const StatusInputs& inputs_;
  Peers& peers_;
  StatusEndpoints& status_;
  LeaderForwarder& forwarder_;
  NameFinder& finder_;
  std::uint64_t round_ = 0;  ///< Numbers the rounds, so that late responses can be ignored.
  std::move_only_function<void(Verdict)> on_verdict_;
  std::vector<wire::MemberStatus> members_;  ///< The goose's entry for each of `results_.nodes`.
  health::ProbeResults results_;
  std::size_t member_count_ = 0;              ///< The number of members in the last round.
  std::size_t next_ = 0;                      ///< The index of the next member to ask.
  std::map<std::size_t, PendingCall> calls_;  ///< The unanswered calls, by the member's index.
};

}  // namespace duckduckgoose::node
