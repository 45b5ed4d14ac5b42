#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "names/messages.hpp"
#include "names/runner_protocol.hpp"

namespace duckduckgoose::names {

/// The id of one connection of a runner to its node. The node never uses an id twice.
using RunnerId = Strong<struct RunnerTag>;

/// The node's part in granting names (services). The agent asks the goose for the names of all
/// runners on this machine, and tells each runner until when it has its name. The agent saves
/// nothing: after a restart the runners tell it which names they have.
class NameAgent {
 public:
  /// The process and the cluster to which a NameAgent belongs.
  struct Options {
    std::uint64_t starts = 0;  ///< How often this node has started: Incarnation::starts.
    ClusterId cluster{};
    /// The cluster's promise, as this node knows it at its start.
    Duration promise = promise_default;
  };
  NameAgent(const Options& options, Instant now);
  /// Sets the cluster id. Call it when a node that was in no cluster has joined one.
  void join(ClusterId cluster) { cluster_ = cluster; }

  // ---- The runners.

  /// Registers a runner that has just connected, and to which the caller sends the NodeHello now.
  /// False: this node has `names_max` names already, so the caller disconnects the runner. If
  /// several runners want one name, only the oldest can get it, and the others wait until the
  /// oldest disconnects.
  [[nodiscard]] bool come(Instant now, RunnerId runner, const std::string& name,
                          std::uint8_t priority, Duration delay = {}, bool has_vip = false);
  /// Handles a runner's request, and returns the response, which the caller sends at once.
  [[nodiscard]] RunnerResponse ask(Instant now, RunnerId runner, const RunnerRequest& request);
  /// Removes a runner whose connection has ended. Its command may still run.
  void leave(Instant now, RunnerId runner);

  // ---- The goose.

  /// The request that the caller must send to the goose now. `term` is the goose's term. None:
  /// there is nothing to ask.
  [[nodiscard]] std::optional<RenewRequest> question(Instant now, Term term, Transport transport);
  void read(Instant now, const RenewResponse& answer);  ///< Takes in the goose's response.

  /// The actions that the node must carry out after it has called a method of the agent.
  struct Effects {
    /// The runners that get a RunnerWakeup, because there is news for them.
    std::vector<RunnerId> call{};
    bool ask = false;  ///< The node must send question() to the goose now, in a frame of its own.
    /// When to call effects() next. An earlier call does no harm.
    std::optional<Instant> wake_at{};
  };
  /// Returns the work that is due. `term` is the goose's term. None: this node knows no goose, so
  /// there is nobody to ask.
  [[nodiscard]] Effects effects(Instant now, std::optional<Term> term);

  // ---- The operators and their scripts.

  /// Keeps the name on this node for up to `wanted` (a "hold"). Returns the time until which no
  /// other node gets the name. None: this node does not have the name, or must hand it over.
  [[nodiscard]] std::optional<Instant> hold(Instant now, const std::string& name, Duration wanted);
  /// Sets whether this node is cordoned. A cordoned node gets no name, and gives up each name for
  /// which another node waits.
  void cordon(bool is_cordoned) { is_cordoned_ = is_cordoned; }

  /// The state of this node's turn with one name. A turn lasts from getting the name to the end of
  /// its command.
  enum class TurnState {
    none,
    /// The goose has granted the name, but the runner has not been told yet.
    offered,
    runs,  ///< The runner knows that it has the name.
    /// The runner's connection has ended. Its command may still run.
    alone
  };
  /// The state of one name, as this node process knows it. A "turn" is the period from getting the
  /// name to the end of its command.
  struct Entry {
    /// A runner that is connected to this node.
    struct AttachedRunner {
      RunnerId id{};
      std::uint8_t priority = priority_default;
      Instant came{};        ///< When the runner connected.
      Duration delay{0};     ///< The takeover delay in the runner's hello.
      bool has_vip = false;  ///< The service has, or might have, a virtual IP.
      bool operator==(const AttachedRunner&) const = default;
    };
    /// The runners that want the name, the oldest first. Only the first one can get it.
    std::vector<AttachedRunner> runners{};
    /// The state that the oldest runner reported in its last request.
    ClaimState is = ClaimState::over;
    /// When the oldest runner sent its last request.
    Instant heard{};
    TurnState turn = TurnState::none;
    /// The token under which this node process has the name, or last had it. A grant with a lower
    /// token is ignored (docs/protocol.md, rule N7).
    Token token{};
    /// When the grant expires, by this node's clock. The command may run until this time.
    Instant until{};
    /// When the goose's first grant under `token` arrived.
    Instant offered{};
    /// True: the previous holder timed out, and may still answer at the name's virtual IP address
    /// (Grant::late).
    bool late = false;
    bool frees_vip = false;  ///< The service's virtual IP addresses close when the grant expires.
    Duration stop{0};        ///< Claim::stop, from the runner's last request.
    bool failed = false;     ///< Claim::failed, from the runner's last request.
    bool must_end = false;   ///< The goose wants the name for another node.
    Duration delay{0};       ///< Claim::delay, of the last runner that has asked.
    bool blocks = false;     ///< Claim::blocks, from the runner's last request.
    LinkState link = LinkState::up;  ///< Claim::link, from the runner's last request.
    bool last_resort = false;        ///< Claim::last_resort, from the runner's last request.
    /// Set while the claims say Claim::keeps_vip: the number of the last request that did not.
    std::optional<std::uint64_t> keeps_vip_after{};
    /// True: the turn `token` is over, and the node may tell that to the goose (docs/protocol.md,
    /// rule N5).
    bool is_over = false;
    bool is_stopped = false;  ///< The end of the turn `token` was seen: see Claim::stopped.
    /// True: an earlier start of this node had the turn `token`, and this start has only heard of
    /// its end.
    bool is_inherited = false;
    Instant ended{};  ///< The time at which the node learned that the turn `token` is over.
    /// The time until which hold() has reserved the name for this node. Before this time the node
    /// does not tell the goose that the name is free.
    Instant held_until{};
    /// True: the goose wants the name back, but the node delays telling the runner until
    /// `held_until`.
    bool end_waits = false;
    bool operator==(const Entry&) const = default;
  };
  /// The state of each name on this machine. An entry may be stale: the machine has a name only
  /// before Entry::until.
  [[nodiscard]] const std::map<std::string, Entry>& entries() const { return entries_; }

  /// A RenewRequest whose response may still come.
  struct SentRequest {
    std::uint64_t number = 0;
    /// When the request was sent. A grant counts from this time (docs/protocol.md, rule N2).
    Instant at{};
    bool operator==(const SentRequest&) const = default;
  };
  /// All members that determine the agent's future behaviour. The simulator compares them to
  /// recognise states that it has explored.
  [[nodiscard]] auto state() const {
    return std::tie(entries_, sent_requests_, number_, term_, sent_claims_, sent_claims_in_,
                    is_confirmed_, unanswered_, is_cordoned_, to_wake_);
  }

  /// The most sent requests that the agent remembers. A response to an older request is ignored.
  static constexpr std::size_t asked_max = 32;
  /// A rate limit: the most requests that a node sends as separate frames within a tenth of a
  /// promise. The limit is needed because many runners may change their state at once, and each
  /// frame has the whole list of claims.
  static constexpr int frames_max = 8;
  /// The most requests in a row that may stay unanswered before the node sends its whole list of
  /// claims again. Other requests only refer to the last list that was sent.
  static constexpr int unanswered_max = 8;

 private:
  void expire(Instant now);
  [[nodiscard]] bool is_done(Instant now, const Entry& entry) const;
  static void end_turn(Instant now, Entry& entry);
  static void confirm_stop(Instant now, Entry& entry);
  void inherit_stop(Instant now, Entry& entry, const RunnerRequest& request) const;
  [[nodiscard]] Entry* entry_of(RunnerId runner);
  void rejoin(Entry& entry, const RunnerRequest& request);
  [[nodiscard]] std::optional<Claim> claim_of(Instant now, const std::string& name,
                                              const Entry& entry) const;
  [[nodiscard]] std::vector<Claim> claims(Instant now) const;
  [[nodiscard]] bool has_names() const;
  [[nodiscard]] Duration request_interval() const;
  [[nodiscard]] Instant next_frame(Instant now) const;

  ClusterId cluster_;
  Duration promise_;
  Instant started_;
  std::map<std::string, Entry> entries_;
  std::vector<RunnerId> to_wake_;  ///< The runners for the next Effects::call.

  std::deque<SentRequest> sent_requests_;  ///< The last requests to the goose, ascending by number.
  std::uint64_t number_;                   ///< The number of the last request.
  Instant sent_at_;
  Transport transport_ = Transport::heartbeat;  ///< How the last request travelled.
  Term term_;                                   ///< The term of the goose that was asked last.
  /// The last list of claims that was sent to the goose of `term_`.
  std::vector<Claim> sent_claims_;
  /// The number of the request that carried `sent_claims_`. 0: none was sent.
  std::uint64_t sent_claims_in_ = 0;
  /// The goose has answered the request `sent_claims_in_`, or a later one.
  bool is_confirmed_ = true;
  int unanswered_ = 0;  ///< The number of requests since the last response.
  bool is_cordoned_ = false;

  // For the rate of frames only, so they are no part of state().
  Instant frames_since_;  ///< The start of the present window for `frames_max`.
  /// The number of frames that were sent since `frames_since_`.
  int frames_ = 0;
};

}  // namespace duckduckgoose::names
