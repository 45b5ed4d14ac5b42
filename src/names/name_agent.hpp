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

/// The node's side of names: it renews the names of all runners of its machine at the goose, and
/// tells each runner until when it has its name. Nothing is saved. After a restart the node learns
/// from the runners what runs here.
class NameAgent {
 public:
  /// The process and the cluster to which a NameAgent belongs.
  struct Options {
    std::uint64_t starts = 0;  ///< Incarnation::starts of this process.
    ClusterId cluster{};
    /// The cluster's promise, as this node knows it at its start.
    Duration promise = promise_default;
  };
  NameAgent(const Options& options, Instant now);
  /// A fresh node has joined a cluster.
  void join(ClusterId cluster) { cluster_ = cluster; }

  // ---- The runners.

  /// Adds a runner that has connected, and gets the node's hello now. False: this node has too many
  /// names already, so the caller drops the runner. Only the first runner for a name can get it,
  /// and the others wait until the first one leaves.
  [[nodiscard]] bool come(Instant now, RunnerId runner, const std::string& name,
                          std::uint8_t priority);
  /// Handles a runner's request, and returns the response, which the caller sends at once.
  [[nodiscard]] RunnerResponse ask(Instant now, RunnerId runner, const RunnerRequest& request);
  /// Removes a runner whose connection has ended. Its command may still run.
  void leave(Instant now, RunnerId runner);

  // ---- The goose.

  /// The request that the caller must send to the goose now. `term` is the goose's term. None:
  /// there is nothing to ask.
  [[nodiscard]] std::optional<RenewRequest> question(Instant now, Term term, Transport transport);
  void read(Instant now, const RenewResponse& answer);  ///< Takes in the goose's response.

  /// The work that the node has to do after a call.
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

  /// Asks for a hold: until the returned time no other node gets the name. None: this node does not
  /// have it.
  [[nodiscard]] std::optional<Instant> hold(Instant now, const std::string& name, Duration wanted);
  /// Sets whether this node is cordoned. A cordoned node gets no name, and gives up each name for
  /// which another node waits.
  void cordon(bool is_cordoned) { is_cordoned_ = is_cordoned; }

  /// The state of this node's turn with one name. A turn lasts from getting the name to the end of
  /// its command.
  enum class TurnState {
    none,
    offered,  ///< The goose has given the name, and its runner does not know yet.
    runs,     ///< The runner knows that it has the name.
    /// The runner's connection has ended. Its command may still run.
    alone
  };
  /// The state of one name, as this start of the node knows it.
  struct Entry {
    /// A runner that is connected to this node.
    struct AttachedRunner {
      RunnerId id{};
      std::uint8_t priority = priority_default;
      Instant came{};  ///< When the runner connected.
      bool operator==(const AttachedRunner&) const = default;
    };
    /// The runners that want the name, the oldest first. Only the first one can get it.
    std::vector<AttachedRunner> runners{};
    ClaimState is = ClaimState::over;  ///< The state in the last request of the first runner.
    Instant heard{};                   ///< When that runner sent its last request.
    TurnState turn = TurnState::none;
    /// The token of the last turn of this process. A grant with a lower token is ignored (N7).
    Token token{};
    /// The end of the grant, by this node's clock. The turn may go on until then.
    Instant until{};
    Instant offered{};       ///< When the grant that began the turn arrived.
    bool late = false;       ///< Grant::late of the grant that began the turn.
    bool frees_vip = false;  ///< Claim::frees_vip, from the runner's last request.
    Duration stop{0};        ///< Claim::stop, from the runner's last request.
    bool must_end = false;   ///< The goose wants the name for another node.
    /// All processes of the turn are dead, so the node may tell the goose that the name is free
    /// (N5).
    bool is_over = false;
    Instant ended{};  ///< When the node learned that all processes of the turn are dead.
    /// The end of the last hold. Until then the goose is not told that the turn is over.
    Instant held_until{};
    /// The goose wants the name back, but the runner is told so only when the hold is over.
    bool end_waits = false;
    bool operator==(const Entry&) const = default;
  };
  /// All names of this machine. A turn counts only before its `until`.
  [[nodiscard]] const std::map<std::string, Entry>& entries() const { return entries_; }

  /// A RenewRequest whose response may still come.
  struct SentRequest {
    std::uint64_t number = 0;
    Instant at{};  ///< When the request was sent. A grant counts from this time (N2).
    bool operator==(const SentRequest&) const = default;
  };
  /// All state on which the next answers depend. The simulator's search compares it.
  [[nodiscard]] auto state() const {
    return std::tie(entries_, sent_requests_, number_, term_, sent_claims_, sent_claims_in_,
                    is_confirmed_, unanswered_, is_cordoned_, to_wake_);
  }

  /// The most requests that are remembered. A response to an older one is ignored.
  static constexpr std::size_t asked_max = 32;
  /// The most requests that a node sends in frames of their own within a tenth of a promise. Many
  /// runners may change their state at once, and each frame has the whole list.
  static constexpr int frames_max = 8;
  /// After this number of requests without a response, a node sends its whole list again.
  static constexpr int unanswered_max = 8;

 private:
  void expire(Instant now);
  [[nodiscard]] bool is_done(Instant now, const Entry& entry) const;
  static void end_turn(Instant now, Entry& entry);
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
  std::vector<Claim> sent_claims_;  ///< The last list of claims that was sent to that goose.
  /// The number of the request that carried `sent_claims_`. 0: none was sent.
  std::uint64_t sent_claims_in_ = 0;
  /// The goose has answered the request `sent_claims_in_`, or a later one.
  bool is_confirmed_ = true;
  int unanswered_ = 0;  ///< The number of requests since the last response.
  bool is_cordoned_ = false;

  // For the rate of frames only, so they are no part of state().
  Instant frames_since_;  ///< The start of the present window for `frames_max`.
  int frames_ = 0;        ///< The number of frames that were sent in that window.
};

}  // namespace duckduckgoose::names
