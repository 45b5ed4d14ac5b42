#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/prng.hpp"
#include "core/checker.hpp"
#include "core/fault_profile.hpp"
#include "core/holders.hpp"
#include "core/place.hpp"
#include "core/queue.hpp"
#include "membership/reconcile.hpp"
#include "raft/raft.hpp"
#include "supervise/keeper_core/keeper_core.hpp"

namespace duckduckgoose::sim {

/// Statistics for one run.
struct Counts {
  std::uint64_t events = 0;  ///< Core steps: messages, ticks, requests and link events.
  std::uint64_t sent = 0;    ///< The number of messages sent.
  /// Messages lost in transit, or because no process was running at the address.
  std::uint64_t lost = 0;
  std::uint64_t saves = 0;
  /// Kills, stops, partitions, lost disks, slow saves and other injected faults.
  std::uint64_t faults = 0;
};

/// The kind of a message, for filters.
enum class Kind : std::uint8_t {
  any,
  heartbeat,
  heartbeat_reply,
  pre_vote,
  vote_request,
  pre_vote_reply,
  vote_reply,
  release,
  notice,
  rejected,
};
[[nodiscard]] Kind kind_of(const Message& message);

/// Holds back or drops messages of one kind between two places, in addition to the faults of the
/// FaultProfile.
struct Filter {
  enum class Fate : std::uint8_t { hold_back, drop };
  PlaceIndex from = 0;
  PlaceIndex to = 0;
  Kind kind = Kind::any;
  Fate fate = Fate::drop;
};

/// Fake processes, disks, clocks and a fake network around the real core and the real perform(). A
/// world is a value, so it can be copied at any time. The seed determines everything that happens.
class World {
 public:
  explicit World(std::uint64_t seed) : prng_(seed) {}

  // Setup.
  PlaceIndex add_place(std::string address, NodeClock clock, bool may_lead = true);
  /// Writes the same initial record to the disks of all `voters`, as bootstrapping does.
  void found(std::span<const PlaceIndex> voters, Duration promise, const Limits& limits);

  // Processes and disks.
  /// Starts a process from this place's disk. If the disk is blank, the node gets a new id.
  void start(PlaceIndex place);
  /// Whether a killed node's keeper reports the death to the voters or dies with it.
  enum class Keeper : std::uint8_t { tells, is_silent };
  void kill(PlaceIndex place, Keeper keeper);
  void doom(PlaceIndex place, Boundary boundary) { places_[place].doom = boundary; }
  void stop(PlaceIndex place);
  void resume(PlaceIndex place);
  void wipe(PlaceIndex place);  ///< Kills the process and erases its disk.
  /// Freezes the machine, including its clock, so no process on it can notice.
  void pause_guest(PlaceIndex place, Duration span);
  void back_up(PlaceIndex place);  ///< Keeps a copy of the disk.
  /// Kills the process and restarts it from the backup. Does nothing and returns false unless every
  /// other running process has seen at least `lag` more saves than the backup has. Otherwise those
  /// processes might not detect that the backup is stale.
  bool restore(PlaceIndex place, std::uint64_t lag);
  /// Starts a second process at the free place `place`, from a copy of `original`'s disk. Does
  /// nothing and returns false unless every other running process has seen the original.
  bool clone(PlaceIndex original, PlaceIndex place);
  void discard_clone(PlaceIndex place);

  // The network.
  void cut(PlaceIndex from, PlaceIndex to);
  void heal(PlaceIndex from, PlaceIndex to) { cuts_.heal(from, to); }
  void heal_all() { cuts_.heal_all(); }
  void break_link(PlaceIndex a, PlaceIndex b);
  /// Makes all disconnected nodes redial. A hung attempt would never time out on its own.
  void dial_all();
  void add_filter(const Filter& filter) { filters_.push_back(filter); }
  void clear_filters() { filters_.clear(); }
  /// Delivers the messages that filters have held back, and returns their number.
  std::size_t deliver_kept();
  /// Resends the proof of an earlier death, if there was one.
  void repeat_release(std::size_t nth);
  void inject(PlaceIndex to, Message message, Duration delay);
  void lose_messages();  ///< Drops all messages in flight.
  /// A message that was sent a while ago.
  [[nodiscard]] const std::optional<Message>& sample() const { return sample_; }

  // Requests.
  Ticket change(PlaceIndex place, Edit edit);
  /// Asks the leader to remove `id` as soon as reconcile() allows it.
  void remove(PlaceIndex leader, NodeId id);
  Ticket confirm(PlaceIndex place);
  Ticket drain(PlaceIndex place, ReleaseReason reason, std::optional<NodeId> successor);
  void hold(PlaceIndex place, Duration wanted);
  /// Does nothing unless the node is the goose and is able to act.
  void begin_work(PlaceIndex place);
  void end_work(PlaceIndex place, bool ok = true);
  void stand_aside(PlaceIndex place, Duration time);

  // Names.
  /// From this call on, the nodes grant names to the commands on their machines.
  void use_names(std::uint64_t seed);
  /// Stops commands from exiting on their own and from being moved.
  void calm_names() { holders_->is_calm = true; }
  [[nodiscard]] bool has_names() const { return holders_.has_value(); }
  /// The tokens of all current turns.
  [[nodiscard]] std::vector<Token> held_tokens() const;

  // Time.
  void run_until(TrueTime end);
  void run_for(Duration span) { run_until(now_ + span); }
  [[nodiscard]] TrueTime now() const { return now_; }

  // Inspection.
  [[nodiscard]] const std::vector<Place>& places() const { return places_; }
  [[nodiscard]] Place& place(PlaceIndex index) { return places_[index]; }
  [[nodiscard]] bool lives(PlaceIndex place) const { return places_[place].process.has_value(); }
  [[nodiscard]] NodeId id(PlaceIndex place) const;
  [[nodiscard]] std::optional<PlaceIndex> goose() const { return checker_.goose(now_); }
  [[nodiscard]] bool connected(PlaceIndex a, PlaceIndex b) const {
    return !cuts_.is_cut(a, b) && !cuts_.is_cut(b, a);
  }
  /// The next change that this leader would make to reconcile the voters.
  [[nodiscard]] std::optional<membership::Reconciliation> due_change(PlaceIndex leader) const;
  [[nodiscard]] const Checker& checker() const { return checker_; }
  [[nodiscard]] Checker& checker() { return checker_; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return checker_.violation(); }
  [[nodiscard]] const Counts& counts() const { return counts_; }
  [[nodiscard]] std::size_t in_flight() const { return queue_.size(); }
  [[nodiscard]] std::size_t kept() const { return kept_.size(); }
  [[nodiscard]] std::size_t proofs() const { return told_.size(); }
  /// A hash of everything that has happened so far (I8).
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

  FaultProfile faults;
  DiskSpeed disk_speed;
  bool upkeep = false;  ///< Leaders maintain the voter set with reconcile().
  /// Nodes announce their profiles. Without this, all nodes are equivalent.
  bool profiles = false;
  /// Raft::Options::short_delay_max for newly started processes.
  Duration short_delay_max = std::chrono::milliseconds{4};
  std::optional<Duration> work_ends_within;  ///< How long a command takes to exit when stopped.
  /// How long a keeper takes to report a death to the voters.
  Duration proof_within = std::chrono::milliseconds{1};
  /// True: newly started processes have a keeper (the real KeeperCore), which kills them if they
  /// hang. False: a process gets a keeper only when it dies, to notify the voters.
  bool keepers = false;
  DiskSpeed keeper_speed;  ///< How likely a keeper is to wake up late, and by how much.

  /// What to log: only the cores' traces, or every event and message as well.
  enum class Detail : std::uint8_t { traces, everything };
  /// Appends all further log lines to `text`, which must outlive this world. Null disables logging.
  void log_to(std::string* text, Detail detail) {
    log_ = text;
    detail_ = detail;
  }
  void note(std::string_view line);  ///< Logs a line with the current time.

 private:
  class Hands;
  struct Kept {
    PlaceIndex to;
    Event event;
  };
  /// The keeper of one process. It can outlive that process.
  struct Watcher {
    keeper::KeeperCore guard;
    PlaceIndex place = 0;
    std::uint32_t life = 0;
    Incarnation who;
    bool lives = true;
    bool works = false;               ///< Work started by the goose is still running.
    Duration promise{0};              ///< The promise in the last Beat.
    Instant beat_at;                  ///< When the last Beat was sent.
    std::optional<TrueTime> wake_at;  ///< The time of the next wake-up in the queue.
    bool is_late = false;             ///< The wake-up at `wake_at` is delayed.
    /// The proof of death, one message per voter. Filled in when the process dies.
    std::vector<Message> proof;
  };
  using KeeperIndex = std::size_t;

  // world.cpp
  void handle(const Entry& entry);
  void tick(PlaceIndex place, TrueTime at);
  void give(PlaceIndex place, Event event);
  void step(PlaceIndex place, const Event& event);
  void finish(PlaceIndex place, const Effects& effects);
  void ready(PlaceIndex place);
  void end_work_soon(PlaceIndex place);
  void drain_inbox(PlaceIndex place);
  void schedule_tick(PlaceIndex place, std::optional<Instant> wake);
  void keep_up(PlaceIndex place);
  [[nodiscard]] std::string why_needless(PlaceIndex leader, NodeId successor) const;
  [[nodiscard]] std::optional<membership::LeaderView> leader_view_of(PlaceIndex place) const;
  [[nodiscard]] std::vector<NodeId> displaced_for(PlaceIndex place) const;
  void prefer(PlaceIndex place);
  void mix(std::uint64_t number) { digest_ = (digest_ ^ number) * 0x100000001b3U; }

  // world_network.cpp
  void post(PlaceIndex from, Message&& message);
  void post_notice(PlaceIndex from, const Message& notice);
  void send_to(PlaceIndex from, PlaceIndex to, Message&& message);
  void arrive_after(PlaceIndex to, Message&& message, Duration delay);
  [[nodiscard]] std::optional<PlaceIndex> receiver_of(NodeId id) const;
  [[nodiscard]] const Filter* filter_for(PlaceIndex from, PlaceIndex to,
                                         const Message& message) const;
  void dial(PlaceIndex from, PlaceIndex to, Duration delay);
  void link(PlaceIndex a, PlaceIndex b, std::uint64_t lives);
  void lose_link(PlaceIndex place, PlaceIndex peer, std::uint64_t life);
  void note_saves(PlaceIndex place, const Message& message);

  // world_processes.cpp
  void launch(PlaceIndex place, const Record& record, Checker::Data data);

  // world_keepers.cpp
  void hire_keeper(PlaceIndex place);
  void tell_keeper(PlaceIndex place, const keeper::Event& event);
  void send_beat(PlaceIndex place, bool at_once);
  void see_death(PlaceIndex place);
  void give_keeper(KeeperIndex keeper, const keeper::Event& event);
  void wake_keeper(KeeperIndex keeper, TrueTime at);
  void excuse(const Watcher& watcher);
  [[nodiscard]] ProcessSample sight_of(const Watcher& watcher) const;
  void keeper_kills(KeeperIndex keeper);
  void kept_work_ends(KeeperIndex keeper);
  void prove(KeeperIndex keeper);

  // world_holders.cpp
  void beat_names_after(PlaceIndex place, Duration delay);
  void beat_names(PlaceIndex place);
  [[nodiscard]] bool attends_names(PlaceIndex place);
  void talk_about_name(PlaceIndex place, std::size_t name);
  void check_turn(PlaceIndex place, std::size_t name);
  [[nodiscard]] bool has_name(PlaceIndex place, std::size_t name) const;
  void obey_allocator(PlaceIndex place);
  void send_names(PlaceIndex from, const Holders::Mail& mail);
  void read_names(PlaceIndex place, std::size_t which);
  void lose_names(PlaceIndex place);
  [[nodiscard]] Edit allowed_by_names(PlaceIndex place, Edit edit);

  // world_log.cpp
  void log_event(PlaceIndex place, const Event& event);
  void log_effects(PlaceIndex place, const Effects& effects);

  Prng prng_;
  TrueTime now_;
  Queue queue_;
  std::vector<Place> places_;
  Cuts cuts_;
  std::vector<Event> messages_;  ///< Messages in flight. The queue refers to them by index.
  std::vector<std::uint32_t> free_messages_;
  std::vector<Filter> filters_;
  std::vector<Kept> kept_;
  std::optional<Message> sample_;
  std::deque<Watcher> keepers_;
  std::vector<KeeperIndex> told_;  ///< The keepers that have reported a death, in order.
  std::optional<Holders> holders_;
  Checker checker_;
  Counts counts_;
  std::uint64_t tickets_ = 0;
  std::uint64_t digest_ = 0xcbf29ce484222325U;
  std::uint32_t ticks_at_once_ = 0;
  std::string* log_ = nullptr;
  Detail detail_ = Detail::traces;
};

/// "leader", "follower", "pre-candidate", "candidate", or "observer" if it does not vote.
[[nodiscard]] std::string role_of(const Raft& core);

/// The cluster id of every simulated cluster.
inline constexpr ClusterId the_cluster{0xdcc};

}  // namespace duckduckgoose::sim
