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

/// Names one connection of a runner. The node never uses one twice.
using RunnerId = Strong<struct RunnerTag>;

/// The node's side: it speaks to the goose for all runners of its machine, and tells each runner
/// until when its name is its own. It forgets all when the node ends. The next start learns from
/// the runners what runs here.
class NameAgent {
 public:
  /// The process and the cluster to which a NameAgent belongs.
  struct Options {
    std::uint64_t starts = 0;  ///< Of this incarnation.
    ClusterId cluster{};
    Duration promise = promise_default;  ///< Of the cluster, as this node knows it at its start.
  };
  NameAgent(const Options& options, Instant now);
  /// A fresh node has joined a cluster.
  void join(ClusterId cluster) { cluster_ = cluster; }

  // ---- The runners.

  /// A runner has connected, and gets the node's hello now. False: this node speaks for too many
  /// names already. Then forget the runner. Only the first runner for a name can get it, and the
  /// others wait until that one leaves.
  [[nodiscard]] bool come(Instant now, RunnerId runner, const std::string& name,
                          std::uint8_t priority);
  /// Takes in a question, and returns the answer, which is sent at once.
  [[nodiscard]] RunnerResponse ask(Instant now, RunnerId runner, const RunnerRequest& ask);
  /// The connection has ended. That says nothing about the command: it may still run.
  void leave(Instant now, RunnerId runner);

  // ---- The goose.

  /// The question that leaves now. None: there is nothing to ask. `term` is that of the goose.
  [[nodiscard]] std::optional<RenewRequest> question(Instant now, Term term, Transport way);
  void read(Instant now, const RenewResponse& answer);

  /// The work of the host after a call.
  struct Effects {
    std::vector<RunnerId> call{};      ///< There is something new for these runners.
    bool ask = false;                  ///< Ask the goose now, in a frame of its own.
    std::optional<Instant> wake_at{};  ///< When to ask for orders next. Earlier does no harm.
  };
  /// `term` is that of the goose. None: this node knows no goose, so there is nobody to ask.
  [[nodiscard]] Effects effects(Instant now, std::optional<Term> term);

  // ---- The operators and their scripts.

  /// Asks for a hold: until the returned time no other node gets the name. None: this node does not
  /// have it.
  [[nodiscard]] std::optional<Instant> hold(Instant now, const std::string& name, Duration wanted);
  /// A cordoned node gets no name, and gives up those for which another node waits.
  void cordon(bool is_cordoned) { is_cordoned_ = is_cordoned; }

  /// A turn of this node: the time from getting a name to the end of its command.
  enum class TurnState {
    none,
    offered,  ///< The goose has given the name, and its runner does not know yet.
    runs,     ///< The runner knows it.
    alone     ///< The runner has gone. Its command may still run.
  };
  /// What this start of the node knows of a name.
  struct Entry {
    /// The line to a runner.
    struct AttachedRunner {
      RunnerId id{};
      std::uint8_t priority = priority_default;
      Instant came{};
      bool operator==(const AttachedRunner&) const = default;
    };
    std::vector<AttachedRunner> runners{};  ///< The first one speaks for the name.
    ClaimState is = ClaimState::over;       ///< What it has said last.
    Instant heard{};                        ///< When it has said something.
    TurnState turn = TurnState::none;
    Token token{};      ///< Of the last turn that this start has taken. It takes no lower one (N7).
    Instant until{};    ///< So long the turn may go on.
    Instant offered{};  ///< When the goose has given it.
    bool late = false;  ///< See Grant.
    bool frees_vip = false;  ///< See Claim.
    Duration stop{0};        ///< The same.
    bool must_end = false;   ///< The goose wants the name for another node.
    bool is_over = false;    ///< All processes of the turn are dead, so the goose may know (N5).
    Instant ended{};         ///< When that was first known.
    Instant held_until{};    ///< The end of the last hold. The goose does not hear of it before.
    bool end_waits = false;  ///< The runner hears at the end of the hold that it has to end.
    bool operator==(const Entry&) const = default;
  };
  /// All names of this machine. A turn counts only before its `until`.
  [[nodiscard]] const std::map<std::string, Entry>& entries() const { return entries_; }

  /// A question whose answer may still come.
  struct SentRequest {
    std::uint64_t number = 0;
    Instant at{};
    bool operator==(const SentRequest&) const = default;
  };
  /// All state on which the next answers depend. The simulator's search compares it.
  [[nodiscard]] auto state() const {
    return std::tie(entries_, asked_, number_, term_, said_, said_in_, is_confirmed_, unanswered_,
                    is_cordoned_, to_call_);
  }

  static constexpr std::size_t asked_max = 32;
  /// So many frames of its own a node sends in a tenth of a promise. Many runners may change their
  /// state at once, and each frame has the whole list.
  static constexpr int frames_max = 8;
  /// After so many questions without an answer a node repeats its whole list.
  static constexpr int unanswered_max = 8;

 private:
  void lapse(Instant now);
  [[nodiscard]] bool is_done(Instant now, const Entry& entry) const;
  static void end_turn(Instant now, Entry& entry);
  [[nodiscard]] Entry* entry_of(RunnerId runner);
  void rejoin(Entry& entry, const RunnerRequest& ask);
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
  std::vector<RunnerId> to_call_;

  std::deque<SentRequest> asked_;  ///< Ascending by number.
  std::uint64_t number_;           ///< Of the last question.
  Instant asked_at_;
  Transport way_ = Transport::heartbeat;  ///< That of the last question.
  Term term_;                             ///< Of the goose that was asked last.
  std::vector<Claim> said_;               ///< The last list that this goose was sent.
  std::uint64_t said_in_ = 0;             ///< The question that had it.
  bool is_confirmed_ = true;              ///< The goose has answered that question, or a later one.
  int unanswered_ = 0;                    ///< Questions since the last answer.
  bool is_cordoned_ = false;

  // For the rate of frames only, so they are no part of state().
  Instant frames_since_;
  int frames_ = 0;  ///< Since then.
};

}  // namespace duckduckgoose::names
