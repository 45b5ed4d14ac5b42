#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/admin/result.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/peers/peers.hpp"
#include "node/peers/temporary_link.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::node {

class Reporter;
class NameExchange;

/// Carries out what operators ask of the goose: removals, handovers, invitations, new settings, and
/// the proof that it is still the goose. If this node is not the goose, or stops being the goose
/// before the change is in force, the answer is not_goose() or goose_was_lost().
class AdminHandler {
 public:
  /// `me` says hello to the nodes that this one invites.
  AdminHandler(const Context& context, Engine& engine, Peers& peers, const Names& names,
               const ThisNode& me, const Reporter& reporter, NameExchange& name_exchange);
  AdminHandler(const AdminHandler&) = delete;
  AdminHandler& operator=(const AdminHandler&) = delete;

  /// Carries out one request, which came over HTTP or was passed on by a duck: DELETE /members/ID,
  /// POST /members, POST /handover, POST /cordon, POST /uncordon, POST /settings,
  /// GET /status?confirm=quorum, GET /names?after=NAME or POST /names/NAME/handover. The answer to
  /// all others is 404.
  void perform(std::string_view method, std::string_view target, std::string_view body,
               OnResult on_result);

  /// To be called after each step of the core, and when a node is linked. Answers the requests
  /// whose changes are in force now.
  void answer_pending();

  static constexpr std::size_t pending_max = 256;
  static constexpr std::size_t early_max = 1024;

  /// How long a removal may wait until upkeep can begin with it. Then it is refused, because a
  /// voter that it needs does not answer.
  [[nodiscard]] static constexpr Duration timeout(Duration promise) {
    return std::min<Duration>(2 * promise, change_time);
  }

 private:
  /// The pause before a change is tried again that the core cannot take just now.
  static constexpr Duration change_again_after = std::chrono::milliseconds{20};

  /// A change that was asked for and is not in force yet. The caller waits for the answer.
  struct PendingChange {
    std::function<std::optional<Result>()> outcome;  ///< None: it is not in force yet.
    /// The answer after `timeout`. If it is 202, the caller still waits until `change_time`.
    std::function<Result()> too_late;
    OnResult on_result;
    Duration timeout = change_time;
    bool is_own_cordon = false;  ///< The next goose may refuse it: see refuse_cordon().
    net::Timer timer{};
  };
  using PendingId = std::uint64_t;

  void remove(std::string_view id_text, OnResult on_result);
  void hand_over(std::string_view body, OnResult on_result);
  using Because = std::optional<std::string>;  ///< The reason that the operator has given, if any.
  void hand_over_when_ready(NodeId to, Because because, OnResult on_result);
  void hand_over_to(std::optional<NodeId> to, Because because, OnResult on_result);
  void follow_handover(std::optional<NodeId> to, Term term, OnResult on_result);
  void drain_when_free(std::optional<NodeId> to, Instant until, Engine::OnAnswer on_answer);
  [[nodiscard]] bool is_successor_behind(std::optional<NodeId> to) const;
  void run_at(Instant at, std::move_only_function<void()> what);
  struct NewSettings {
    wire::SettingsRequest request;
    std::optional<Duration> promise;
    std::uint64_t serial;  ///< promises_set_ at the time of the request.
    Instant until;         ///< So long the caller waits.
    OnResult on_result;
    bool is_half_way = false;  ///< The promise is between the last one and the wanted one.
  };
  void set(std::string_view body, OnResult on_result);
  void set_in_steps(const std::shared_ptr<NewSettings>& wanted);
  [[nodiscard]] std::string settings_text() const;
  using MakeEdit = std::function<Edit()>;
  void change_when_free(MakeEdit edit, Instant until, Engine::OnAnswer on_answer);
  [[nodiscard]] std::optional<Result> why_not_free(const Answer& answer) const;
  void invite(std::string_view body, OnResult on_result);
  void confirm(OnResult on_result);
  void cordon(bool is_cordoned, std::string_view body, OnResult on_result);
  void cordon_voter(NodeId id, bool is_cordoned, OnResult on_result);
  void let_note_cordon(NodeId id, bool is_cordoned, OnResult on_result);
  void cordon_myself(OnResult on_result);
  [[nodiscard]] Result note_own_cordon(bool is_cordoned, std::string_view body);
  void note_cordon_of_voter();
  void pass_on_cordon();
  void refuse_cordon(const Result& why);
  [[nodiscard]] std::optional<bool> is_witness(NodeId id) const;
  [[nodiscard]] bool is_cordoned(NodeId voter) const;
  [[nodiscard]] std::string cordoned_text(NodeId id) const;
  [[nodiscard]] std::vector<NodeId> able() const;
  [[nodiscard]] std::optional<Result> why_useless(NodeId successor) const;

  /// A name on its way to another machine.
  struct MovingName {
    std::string name;
    NodeId from{};
    Token token{};  ///< Of the turn that ends.
  };
  void when_names_are_known(std::function<void(OnResult)> what, OnResult on_result);
  [[nodiscard]] Result names_after(const std::string& name) const;
  void move_name(const std::string& name, std::string_view body, OnResult on_result);
  void follow_name(MovingName moving, Instant until, OnResult on_result);

  void wait(PendingChange change);
  [[nodiscard]] Result why_not_removed(NodeId id, const std::string& name);
  [[nodiscard]] Result refusal(const Answer& answer, const std::string& what) const;
  [[nodiscard]] std::string silent_text(const std::vector<NodeId>& silent) const;
  [[nodiscard]] std::expected<NodeId, Result> find_node(const std::string& word) const;

  const Context& context_;
  Engine& engine_;
  Peers& peers_;
  const Names& names_;
  const ThisNode& me_;
  const Reporter& reporter_;
  NameExchange& name_exchange_;
  std::map<PendingId, PendingChange> pending_;
  std::map<PendingId, std::unique_ptr<TemporaryLink>> temporary_links_;
  std::map<PendingId, net::Timer> delays_;  ///< Of requests that are tried again later.
  /// Requests that came before this goose knew the names. Strangers may send them, so they leave
  /// room in `delays_` for others.
  std::vector<std::pair<std::function<void(OnResult)>, OnResult>> early_;
  net::Timer names_known_;
  PendingId last_ = 0;
  std::uint64_t promises_set_ = 0;  ///< How often an operator wanted another promise.
  /// The term in which this node was the goose and was cordoned. The next goose has to note that.
  std::optional<Term> cordoned_in_;
  bool is_passing_cordon_on_ = false;  ///< The next goose was asked, and has not answered yet.
};

}  // namespace duckduckgoose::node
