#pragma once

#include <string_view>
#include <vector>

#include "node/http/examiner.hpp"

namespace duckduckgoose::node {

/// Serves GET /findings. The goose gets the findings from its Examiner, and a duck gets them from
/// the goose. Both do so only when asked, and reuse the result for a while, so the cluster's work
/// does not depend on the number of callers.
class FindingsEndpoint {
 public:
  FindingsEndpoint(const StatusInputs& inputs, LeaderForwarder& forwarder, Examiner& examiner)
      : inputs_{inputs}, forwarder_{forwarder}, examiner_{examiner} {}
  FindingsEndpoint(const FindingsEndpoint&) = delete;
  FindingsEndpoint& operator=(const FindingsEndpoint&) = delete;

  void get(const net::Request& request, net::Responder responder);
  /// Responds to a request that a duck has forwarded.
  void serve(OnResult on_result);

  static constexpr std::string_view path = "/findings";

 private:
  /// How long a duck reuses the goose's response.
  static constexpr Duration duck_cache_time = std::chrono::seconds{1};
  /// For how many of its intervals the goose can fall back on a result while it is refreshing it.
  static constexpr int intervals_usable = 3;
  /// How long callers wait for a refresh, with and without a result to fall back on. The second is
  /// shorter than `change_timeout`, for which a duck waits for the goose.
  static constexpr Duration short_wait = std::chrono::milliseconds{200};
  static constexpr Duration long_wait = std::chrono::milliseconds{4500};
  /// Callers beyond this limit are not kept waiting.
  static constexpr std::size_t waiting_max = 256;

  /// The latest result, and its lifetime.
  struct Latest {
    Examiner::Verdict verdict{};
    Instant examined_at{};   ///< When the goose began the round.
    Instant due_at{};        ///< The next caller from this time on causes a refresh.
    Instant usable_until{};  ///< From this time on, callers get an error instead.
  };

  void find(OnResult on_result);
  /// The term of the goose that this node sees. None: it sees no goose.
  [[nodiscard]] std::optional<Term> current_term() const;
  void examine();
  void ask_goose();
  void finish(Term term, Latest latest);
  void answer_waiting();
  [[nodiscard]] Result response() const;

  const StatusInputs& inputs_;
  LeaderForwarder& forwarder_;
  Examiner& examiner_;
  Term term_{};  ///< The term to which `latest_` and any refresh belong.
  Latest latest_;
  bool is_refreshing_ = false;
  std::vector<OnResult> waiting_;
  net::Timer timer_;  ///< Ends the wait of `waiting_`.
};

}  // namespace duckduckgoose::node
