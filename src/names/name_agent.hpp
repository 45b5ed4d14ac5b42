#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "names/default_delays.hpp"
#include "names/messages.hpp"
#include "names/runner_protocol.hpp"

namespace duckduckgoose::names {

/// Identifies one connection from a runner to its node. IDs are never reused.
using RunnerId = StrongInt<struct RunnerTag>;

/// The node's side of granting names (services). The agent requests names from the goose on behalf
/// of all local runners, and tells each runner how long that runner holds its name. Grants
/// are not persisted: after a restart, the runners tell the agent which names they hold.
class NameAgent {
 public:
  /// The process and the cluster to which a NameAgent belongs.
  struct Options {
    std::uint64_t starts = 0;  ///< How often this node has started: Incarnation::starts.
    ClusterId cluster{};
    /// The cluster's promise, as known when this node starts.
    Duration promise = promise_default;
    DelayEchoes echoes{};  ///< What an earlier run of this node has saved.
  };
  NameAgent(const Options& options, Instant now);
  /// Sets the cluster ID. Call it when a node without a cluster joins one.
  void join(ClusterId cluster) { cluster_ = cluster; }

  // ---- The runners.

  /// Registers a newly connected runner, to which the caller then sends the NodeHello. Returns
  /// false if this node already has `names_max` names, in which case the caller disconnects the
  /// runner. If several runners want the same name, only the oldest can get it, and the others wait
  /// until it disconnects.
  [[nodiscard]] bool attach(Instant now, RunnerId runner, const std::string& name,
                            std::uint8_t priority, Duration delay = {}, bool has_vip = false,
                            bool default_delay = false, std::vector<std::string> vips = {});
  /// Handles a runner's request. The caller must send the response immediately.
  [[nodiscard]] RunnerResponse on_request(Instant now, RunnerId runner,
                                          const RunnerRequest& request);
  /// Removes a runner whose connection has closed. Its command might still be running.
  void detach(Instant now, RunnerId runner);

  // ---- The goose.

  /// The request that the caller must send to the goose now. `term` is the goose's term. None:
  /// there is nothing to ask.
  [[nodiscard]] std::optional<RenewRequest> request(Instant now, Term term, Transport transport);
  void on_response(Instant now, const RenewResponse& response);  ///< Handles the goose's response.
  /// Handles the list in a heartbeat from the goose in `term`. The caller must then save
  /// `echoes().names()`, and call on_delays_saved().
  void on_delay_list(Instant now, Term term, const DelayList& list);
  void on_delays_saved(std::span<const std::string> names) { echoes_.on_saved(names); }
  [[nodiscard]] const DelayEchoes& echoes() const { return echoes_; }
  /// True if this node holds any name.
  [[nodiscard]] bool has_names() const;
  /// True if a grant has missed several renewals in a row.
  [[nodiscard]] bool is_renewal_overdue(Instant now) const;

  /// The actions that the node must perform after calling any of the agent's methods.
  struct Effects {
    /// The runners that need a RunnerWakeup, because something has changed for them.
    std::vector<RunnerId> wakeups{};
    /// Responses that tell runners of a renewal by answering their last request again.
    std::vector<std::pair<RunnerId, RunnerResponse>> repeats{};
    bool must_send =
        false;  ///< The node must send request() to the goose now, in a frame of its own.
    /// When to call effects() next. An early call is harmless.
    std::optional<Instant> wake_at{};
    std::vector<std::string_view> violations{};  ///< See check_invariant().
  };
  /// Returns the actions that are due. `term` is the goose's term, or none if there is no known
  /// goose to ask.
  [[nodiscard]] Effects effects(Instant now, std::optional<Term> term);

  // ---- Operators and their scripts.

  /// Keeps the name on this node for up to `wanted` (a "hold"). Returns the time before which no
  /// other node can get it. None: this node does not hold the name, or must hand it over.
  [[nodiscard]] std::optional<Instant> hold(Instant now, const std::string& name, Duration wanted);
  /// Sets whether this node is cordoned. A cordoned node gets no new names, and gives up any name
  /// that another node is waiting for.
  void cordon(bool is_cordoned) { is_cordoned_ = is_cordoned; }

  /// The state of this node's turn with one name, from the grant until the command has stopped.
  enum class TurnState {
    none,
    /// The goose has granted the name, but the runner has not been told yet.
    offered,
    runs,  ///< The runner knows that it holds the name.
    /// The runner has disconnected. Its command might still be running.
    orphaned
  };
  /// This node process's view of one name.
  struct Entry {
    /// A runner that is connected to this node.
    struct AttachedRunner {
      RunnerId id{};
      std::uint8_t priority = priority_default;
      Instant attached_at{};            ///< When the runner connected.
      Duration delay{0};                ///< The takeover delay in the runner's hello.
      bool has_vip = false;             ///< The service has, or might have, a virtual IP.
      bool default_delay = false;       ///< See Claim::default_delay.
      std::vector<std::string> vips{};  ///< See Claim::vips.
      bool operator==(const AttachedRunner&) const = default;
    };
    /// The runners that want the name, oldest first, unless another knows of a later turn than this
    /// node. Only the first can get the name.
    std::vector<AttachedRunner> runners{};
    /// The state that the first runner reported in its last request.
    ClaimState is = ClaimState::over;
    /// When the first runner sent its last request.
    Instant last_request_at{};
    TurnState turn = TurnState::none;
    /// The token under which this node process holds or last held the name. A grant with a lower
    /// token is ignored (docs/protocol.md, rule N7).
    Token token{};
    /// When the grant expires, by this node's clock. The command can run until then.
    Instant until{};
    /// When the goose's first grant under `token` arrived.
    Instant first_granted_at{};
    /// The previous holder timed out, and might still have the virtual IP (Grant::late).
    bool late = false;
    bool frees_vip = false;  ///< The service's virtual IPs are blocked when the grant expires.
    Duration stop{0};        ///< Claim::stop, from the runner's last request.
    bool failed = false;     ///< Claim::failed, from the runner's last request.
    bool must_end = false;   ///< The goose wants the name for another node.
    Duration delay{0};       ///< Claim::delay, from the last runner to send a request.
    bool blocks = false;     ///< Claim::blocks, from the runner's last request.
    CarrierState link = CarrierState::up;  ///< Claim::link, from the runner's last request.
    bool last_resort = false;              ///< Claim::last_resort, from the runner's last request.
    /// The number of the last request without Claim::keeps_vip. Set only while this name's claims
    /// have that flag.
    std::optional<std::uint64_t> keeps_vip_after{};
    /// The turn `token` has ended, and the node can report that to the goose (docs/protocol.md,
    /// rule N5).
    bool is_over = false;
    bool is_stopped = false;  ///< The stop of the turn `token` is confirmed (see Claim::stopped).
    /// The turn `token` belonged to an earlier run of this node. This run only learned of its end.
    bool is_inherited = false;
    Instant ended_at{};  ///< When the node learned that the turn `token` had ended.
    /// When the reservation made by hold() expires. Until then, the node does not tell the goose
    /// that the name is free.
    Instant held_until{};
    /// True: the goose wants the name back, but the node delays telling the runner until
    /// `held_until`.
    bool is_end_deferred = false;
    /// Another machine has begun a turn with a higher token than `token` (docs/protocol.md, rule
    /// N16).
    bool is_superseded = false;
    std::optional<Token> lapsed{};     ///< Claim::lapsed, from the runner's last request.
    bool flaky = false;                ///< Claim::flaky, from the runner's last request.
    bool unchecked = false;            ///< Claim::unchecked, from the runner's last request.
    bool dampened = false;             ///< Claim::dampened, from the runner's last request.
    bool after_lapse = false;          ///< See Grant::after_lapse.
    bool has_new_renewal = false;      ///< A renewal has woken the runner, which has yet to ask.
    std::uint64_t request_number = 0;  ///< The number of the runner's last request.
    int repeats_left = 0;              ///< How many more times that request can be answered.
    bool default_delay = false;        ///< From the same runner as `delay`.
    bool is_delayed = false;           ///< Grant::delayed, for the grant that ends at `until`.
    std::vector<std::string> vips{};   ///< From the same runner as `delay`.
    std::uint64_t vips_after = 0;      ///< The number of the last request with other `vips`.
    bool operator==(const Entry&) const = default;
  };
  /// The state of each name on this machine. An entry can be stale: the machine holds a name only
  /// until Entry::until.
  [[nodiscard]] const std::map<std::string, Entry>& entries() const { return entries_; }

  /// A RenewRequest whose response might still arrive.
  struct SentRequest {
    std::uint64_t number = 0;
    /// When the request was sent. A grant is measured from this time (docs/protocol.md, rule N2).
    Instant at{};
    bool operator==(const SentRequest&) const = default;
  };
  /// All members that determine the agent's future behaviour. The simulator compares them to
  /// recognise states that it has explored.
  [[nodiscard]] auto state() const {
    return std::tie(entries_, sent_requests_, last_number_, term_, sent_claims_, claims_request_,
                    is_confirmed_, unanswered_count_, is_cordoned_, to_wake_, echoes_);
  }

  /// How many sent requests the agent remembers. A response to an older one is ignored.
  static constexpr std::size_t sent_requests_max = 32;
  /// The maximum number of requests sent as separate frames per tenth of a promise. The rate is
  /// limited because many runners can change state at once, and each frame carries all claims.
  static constexpr int frames_max = 8;
  /// After this many consecutive unanswered requests, the node resends its full list of claims
  /// instead of referring to the last list that it sent.
  static constexpr int unanswered_max = 8;
  /// How many renewals are passed on by answering the same request again. The runner then has to
  /// ask, which shows that it is alive and keeps a slow runner from being flooded.
  static constexpr int repeats_max = 4;

 private:
  void expire(Instant now);
  [[nodiscard]] bool can_drop(Instant now, const Entry& entry) const;
  static void end_turn(Instant now, Entry& entry);
  static void confirm_stop(Instant now, Entry& entry);
  void on_other_turn(Instant now, const OtherTurn& other);
  void inherit_stop(Instant now, Entry& entry, const RunnerRequest& request) const;
  [[nodiscard]] Entry* entry_of(RunnerId runner);
  [[nodiscard]] RunnerResponse grant_of(const Entry& entry) const;
  void adopt_turn(Entry& entry, const RunnerRequest& request);
  [[nodiscard]] std::optional<Claim> claim_of(Instant now, const std::string& name,
                                              const Entry& entry) const;
  [[nodiscard]] std::vector<Claim> claims(Instant now, Term term) const;
  [[nodiscard]] bool has_room_for(const std::string& name) const;
  [[nodiscard]] Duration request_interval() const;
  [[nodiscard]] Instant next_frame_at(Instant now) const;

  ClusterId cluster_;
  Duration promise_;
  Instant started_at_;
  std::map<std::string, Entry> entries_;
  DelayEchoes echoes_;
  std::vector<RunnerId> to_wake_;  ///< The runners for the next Effects::wakeups.
  std::vector<std::pair<RunnerId, RunnerResponse>> repeats_;  ///< The next Effects::repeats.

  std::deque<SentRequest> sent_requests_;  ///< The most recent requests, in ascending order.
  std::uint64_t last_number_;              ///< The number of the last request.
  Instant sent_at_;
  Instant answered_at_;                         ///< When the last response arrived.
  Transport transport_ = Transport::heartbeat;  ///< How the last request was sent.
  Term term_;                                   ///< The term in which the last request was sent.
  /// The last list of claims that was sent to the goose of `term_`.
  std::vector<Claim> sent_claims_;
  /// The number of the request that carried `sent_claims_`. 0: none was sent.
  std::uint64_t claims_request_ = 0;
  /// The goose has responded to the request `claims_request_`, or to a later one.
  bool is_confirmed_ = true;
  int unanswered_count_ = 0;  ///< The number of requests since the last response.
  bool is_cordoned_ = false;

  // These are used only for rate limiting, so they are not part of state().
  Instant frames_since_;  ///< The start of the current window for `frames_max`.
  /// The number of frames sent since `frames_since_`.
  int frame_count_ = 0;
};

}  // namespace duckduckgoose::names
