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

/// How often things happened in a run.
struct Counts {
  std::uint64_t events = 0;  ///< Steps of cores: messages, ticks, questions, links.
  std::uint64_t sent = 0;    ///< The number of messages that were sent.
  /// The messages that were lost on the way, or because no process lived at the address.
  std::uint64_t lost = 0;
  std::uint64_t saves = 0;
  /// Kills, stops, cuts, lost disks, slow saves, and what else goes wrong on purpose.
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

/// Processes, disks, clocks and a network, all fake, around the real core and the real perform(). A
/// world is a value, so it can be copied at any time. One seed determines all that happens.
class World {
 public:
  explicit World(std::uint64_t seed) : prng_(seed) {}

  // The set-up.
  PlaceIndex add_place(std::string address, NodeClock clock, bool may_lead = true);
  /// Writes the same first record to the disks of all `voters`, as a founding does.
  void found(std::span<const PlaceIndex> voters, Duration promise, const Limits& limits);

  // Processes and disks.
  /// Starts a process with the data on the disk of this place. If the disk is fresh, the node gets
  /// a new id.
  void start(PlaceIndex place);
  /// The keeper of a node that is killed tells the voters of the death, or is dead as well.
  enum class Keeper : std::uint8_t { tells, is_silent };
  void kill(PlaceIndex place, Keeper keeper);
  void doom(PlaceIndex place, Boundary boundary) { places_[place].doom = boundary; }
  void stop(PlaceIndex place);
  void resume(PlaceIndex place);
  void wipe(PlaceIndex place);  ///< Kills the process, and loses its disk.
  /// The machine stands still, and its clock, too. No process on it can notice that.
  void pause_guest(PlaceIndex place, Duration span);
  void back_up(PlaceIndex place);  ///< Keeps a copy of the disk.
  /// Kills the process, and starts it with the copy of its disk. False, and nothing happens, unless
  /// all other living processes have seen at least `lag` more saves than the copy has: otherwise
  /// they might not notice that it is old.
  bool restore(PlaceIndex place, std::uint64_t lag);
  /// Starts a second process at the free place `place`, on a copy of the disk of `original`. False,
  /// and nothing happens, unless all other living processes have met the original.
  bool clone(PlaceIndex original, PlaceIndex place);
  void discard_clone(PlaceIndex place);

  // The network.
  void cut(PlaceIndex from, PlaceIndex to);
  void heal(PlaceIndex from, PlaceIndex to) { cuts_.heal(from, to); }
  void heal_all() { cuts_.heal_all(); }
  void break_link(PlaceIndex a, PlaceIndex b);
  /// All nodes that are not linked dial again. An attempt that hangs would never end by itself.
  void dial_all();
  void add_filter(const Filter& filter) { filters_.push_back(filter); }
  void clear_filters() { filters_.clear(); }
  /// Delivers now what filters have held back, and returns how many messages that were.
  std::size_t deliver_kept();
  /// Sends the proof of an earlier death again, if there was one.
  void repeat_release(std::size_t nth);
  void inject(PlaceIndex to, Message message, Duration delay);
  void lose_messages();  ///< Loses all messages that are under way.
  /// A message that was sent a while ago.
  [[nodiscard]] const std::optional<Message>& sample() const { return sample_; }

  // Questions.
  Ticket change(PlaceIndex place, Edit edit);
  /// Asks the leader to remove `id` as soon as reconcile() allows it.
  void remove(PlaceIndex leader, NodeId id);
  Ticket confirm(PlaceIndex place);
  Ticket drain(PlaceIndex place, ReleaseReason reason, std::optional<NodeId> successor);
  void hold(PlaceIndex place, Duration wanted);
  void begin_work(PlaceIndex place);  ///< Does nothing unless the node is the goose, and can act.
  void end_work(PlaceIndex place, bool ok = true);
  void stand_aside(PlaceIndex place, Duration time);

  // Names.
  /// From now on the nodes give names to the commands on their machines.
  void use_names(std::uint64_t seed);
  /// No command ends by itself any more, and nobody moves one.
  void calm_names() { holders_->is_calm = true; }
  [[nodiscard]] bool has_names() const { return holders_.has_value(); }
  /// The tokens of all turns that run now.
  [[nodiscard]] std::vector<Token> held_tokens() const;

  // Time.
  void run_until(TrueTime end);
  void run_for(Duration span) { run_until(now_ + span); }
  [[nodiscard]] TrueTime now() const { return now_; }

  // Looking.
  [[nodiscard]] const std::vector<Place>& places() const { return places_; }
  [[nodiscard]] Place& place(PlaceIndex index) { return places_[index]; }
  [[nodiscard]] bool lives(PlaceIndex place) const { return places_[place].process.has_value(); }
  [[nodiscard]] NodeId id(PlaceIndex place) const;
  [[nodiscard]] std::optional<PlaceIndex> goose() const { return checker_.goose(now_); }
  [[nodiscard]] bool connected(PlaceIndex a, PlaceIndex b) const {
    return !cuts_.is_cut(a, b) && !cuts_.is_cut(b, a);
  }
  /// The next change that this leader would make to have the right voters.
  [[nodiscard]] std::optional<membership::Reconciliation> due_change(PlaceIndex leader) const;
  [[nodiscard]] const Checker& checker() const { return checker_; }
  [[nodiscard]] Checker& checker() { return checker_; }
  [[nodiscard]] const std::optional<Violation>& violation() const { return checker_.violation(); }
  [[nodiscard]] const Counts& counts() const { return counts_; }
  [[nodiscard]] std::size_t in_flight() const { return queue_.size(); }
  [[nodiscard]] std::size_t kept() const { return kept_.size(); }
  [[nodiscard]] std::size_t proofs() const { return told_.size(); }
  /// A number that depends on all that has happened so far (I8).
  [[nodiscard]] std::uint64_t digest() const { return digest_; }

  FaultProfile faults;
  DiskSpeed disk_speed;
  bool upkeep = false;  ///< Leaders keep the voters right by reconcile().
  /// Nodes announce their profiles. Without this all nodes are equally good.
  bool profiles = false;
  /// The Raft::Options::short_wait of processes that start from now on. It has to suit the delays
  /// of the network, so that two voters do not campaign at the same moment.
  Duration short_wait = std::chrono::milliseconds{4};
  std::optional<Duration> work_ends_within;  ///< How long a command takes to end once it must.
  /// How long a keeper takes to tell the voters of a death.
  Duration proof_within = std::chrono::milliseconds{1};
  /// True: processes that start from now on have a keeper, the real KeeperCore, which kills them if
  /// they hang. False: a process gets a keeper only when it dies, to tell the voters of that.
  bool keepers = false;
  DiskSpeed keeper_speed;  ///< The chance that a wake-up of a keeper comes late, and by how much.

  /// How much is logged, one line each: what the cores trace, or every event and message as well.
  enum class Detail : std::uint8_t { traces, everything };
  /// Adds all that happens from now on to `text`, which must outlive this world. Null ends that.
  void log_to(std::string* text, Detail detail) {
    log_ = text;
    detail_ = detail;
  }
  void note(std::string_view line);  ///< Adds a line with the present time.

 private:
  class Hands;
  struct Kept {
    PlaceIndex to;
    Event event;
  };
  /// The keeper of one process. It may outlive the process.
  struct Watcher {
    keeper::KeeperCore guard;
    PlaceIndex place = 0;
    std::uint32_t life = 0;
    Incarnation who;
    bool lives = true;
    bool works = false;               ///< Something that the goose has started lives.
    Duration promise{0};              ///< The promise in the last Beat.
    Instant beat_at;                  ///< When the last Beat was sent.
    std::optional<TrueTime> wake_at;  ///< The time of the next wake-up in the queue.
    bool is_late = false;             ///< The wake-up at `wake_at` comes late.
    /// The messages that prove the death, one for each voter, once the process is dead.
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
  std::vector<Event> messages_;  ///< Messages under way; the queue knows their numbers.
  std::vector<std::uint32_t> free_messages_;
  std::vector<Filter> filters_;
  std::vector<Kept> kept_;
  std::optional<Message> sample_;
  std::deque<Watcher> keepers_;
  std::vector<KeeperIndex> told_;  ///< The keepers that have told of a death, in that order.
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
