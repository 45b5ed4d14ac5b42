#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "datadir/directory.hpp"
#include "membership/address_book.hpp"
#include "membership/reconcile.hpp"
#include "net/loop.hpp"
#include "node/context/context.hpp"
#include "node/engine/step_watcher.hpp"
#include "node/history/recent_writes.hpp"
#include "raft/raft.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "wire/metrics.hpp"

/// Connects this node's Raft core to the disk and the event loop's clock.
namespace duckduckgoose::node {

/// The callbacks through which the rest of the node performs the core's effects.
class EngineOwner {
 public:
  virtual ~EngineOwner() = default;

  /// Called when this node has stopped being the goose. The node must no longer claim that role.
  virtual void on_withdraw() = 0;

  /// Called just before the record is written. The write blocks the event loop.
  virtual void before_save() = 0;

  /// Sends the messages to their recipients, and the notice that announces the goose to all other
  /// nodes. Nodes that are not connected are skipped.
  virtual void send(const Effects& effects) = 0;

  /// Called after each step of the core, once its effects have been performed. Only the OnAnswer
  /// callbacks run later.
  virtual void on_step(const Effects& effects) = 0;

  /// Called when a disk write has failed, so the node must exit. The engine has sent nothing that
  /// depends on the write, and does nothing further.
  virtual void on_disk_error(const datadir::Error& error) = 0;
};

/// Drives the Raft core for one run of the node. It feeds the core events and the time, performs
/// the effects in their fixed order, schedules the core's wake-ups and routes its responses to the
/// callers. While this node leads, it also adds and removes voters as needed.
class Engine {
 public:
  Engine(const Context& context, membership::AddressBook& address_book, EngineOwner& owner,
         const Record& record);
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /// The immediate result of an event.
  struct StepResult {
    std::optional<RefusedNode> refused{};  ///< The node whose link or message the core has refused.
    /// When the granted hold (see hold()) expires. None: no hold was granted.
    std::optional<Instant> held_until{};

    /// Why the core refused node `id`. None: it was not refused.
    [[nodiscard]] std::optional<Refusal> refusal_of(NodeId id) const {
      return refused && refused->id == id ? std::optional{refused->why} : std::nullopt;
    }
  };
  /// Passes an event to the core. If EngineOwner calls this during a step, the event is queued
  /// until the step completes, and the result is empty.
  StepResult step(Event event);

  /// Requests a hold: a period during which neither this node nor its keeper sends a release, the
  /// message that lets the voters elect another goose early. Returns when the hold expires, or none
  /// if it was not granted.
  [[nodiscard]] std::optional<Instant> hold(Duration wanted);

  /// Receives the response to confirm(), change_config() or drain(), possibly before they return.
  using OnAnswer = std::move_only_function<void(const Answer&)>;
  /// Asks a majority of the voters to confirm that this node is still the goose.
  void confirm(OnAnswer on_answer);
  /// Changes the configuration.
  void change_config(const Edit& edit, OnAnswer on_answer);
  /// Ends this node's tenure by handing over to `successor`, or to a voter chosen by the core.
  void drain(
      ReleaseReason reason, std::optional<NodeId> successor = {},
      OnAnswer on_answer = [](const Answer& /*answer*/) {});

  /// Queues an operator's request to remove node `id` as soon as possible. The queue is cleared
  /// when the tenure ends. False: the queue is full.
  bool remove(NodeId id);
  void cancel_removal(NodeId id);
  [[nodiscard]] bool is_removal_queued(NodeId id) const;

  /// Stores the profile of a connected node or of this node: its host, its priority and what it
  /// runs as the goose. It takes effect at the next step.
  void set_profile(NodeId id, membership::Profile profile);
  /// The profiles (see set_profile()) of all nodes that this node has seen.
  [[nodiscard]] const membership::Profiles& profiles() const { return profiles_; }
  /// Null: this node has not seen `node` since it started.
  [[nodiscard]] const membership::Profile* profile_of(NodeId node) const;

  [[nodiscard]] const Raft& raft() const { return raft_; }
  [[nodiscard]] const Record& record() const { return raft_.record(); }
  [[nodiscard]] Leadership leadership() const { return raft_.leadership(); }
  [[nodiscard]] const Configuration& config() const { return raft_.record().config; }
  [[nodiscard]] NodeId id() const { return raft_.self().id; }
  /// The goose's view of the other nodes and itself. None: this node is not the goose, or is
  /// handing over.
  [[nodiscard]] std::optional<membership::LeaderView> leader_view() const {
    return leader_view(membership::ObserverFilter::all);
  }
  /// True if the record could not be saved, so the engine has stopped.
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  /// The promise from which the goose computes its lease and its command's deadlines. On a duck,
  /// this is the configured promise.
  [[nodiscard]] Duration lease_promise() const {
    return raft_.lease_promise().value_or(config().promise);
  }
  /// How many times the record has been saved successfully. Other nodes remember this number to
  /// detect a node that restarts from a stale copy of its data. The core's own count must not be
  /// sent, because it also counts a save that failed. After a restart, this node would look like a
  /// stale copy and be refused permanently.
  [[nodiscard]] std::uint64_t saves_on_disk() const { return context_.directory.saves(); }
  /// The latency of saving the record.
  [[nodiscard]] const wire::Histogram& save_latency() const { return save_latency_; }
  [[nodiscard]] const RecentWrites& recent_saves() const { return recent_saves_; }
  /// The faster of the last two saves, so that a single stall, such as a frozen file system, does
  /// not count as a slow disk. 0: there was no save in the last minute.
  [[nodiscard]] Duration save_time() const {
    if (net::Loop::now() - saved_at_ >= std::chrono::minutes{1}) return Duration{0};
    return std::min(last_saves_.first, last_saves_.second);
  }
  /// Tells the keeper how to prove this node's death, and to which voters. With the proof, failover
  /// after a crash takes milliseconds. Without it, the voters wait a second for their promises to
  /// expire.
  void arm_keeper() const;

  /// The message that tells a node why it was refused.
  [[nodiscard]] Message rejection(NodeId to, Refusal why) const;

  /// True if this node is the goose at `now`: it leads, and its lease has not expired.
  [[nodiscard]] bool leads(Instant now) const;

  static constexpr std::size_t removals_max = 64;  ///< The maximum number of queued removals.
  /// The maximum number of queued events. Exceeding it is a bug.
  static constexpr std::size_t events_max = 4096;
  /// The maximum number of automatic configuration changes in one step(), after which the loop must
  /// get a chance to handle other events.
  static constexpr int changes_per_step_max = 16;
  /// Up to this many links, the engine compares all profiles whenever a node connects or
  /// disconnects. With more links, it compares them at most once per heartbeat. Otherwise a
  /// thousand nodes connecting simultaneously would block the loop for longer than the goose can
  /// afford to be silent.
  static constexpr std::size_t eager_links_max = 64;

  // The interface through which perform() applies the core's effects.
  using Error = datadir::Error;
  void withdraw(const Tenure& tenure) {
    watcher_.on_withdraw(tenure);
    owner_.on_withdraw();
  }
  [[nodiscard]] std::expected<void, Error> persist(const Record& record);
  void send(const Effects& effects) {
    watcher_.on_send(effects);
    owner_.send(effects);
  }
  void announce(const Effects& effects);

 private:
  StepResult process_events();
  StepResult apply(const Event& event);
  using WriteResult = std::expected<void, datadir::Error>;
  [[nodiscard]] WriteResult write(const std::function<WriteResult()>& do_write);
  void on_profiles_changed(bool at_once);
  void choose_preferred();
  void stand_aside();
  bool reconcile_once();
  void hand_over_to(NodeId successor);
  bool apply_change(const membership::Reconciliation& change,
                    const membership::LeaderView& leader_view);
  void arm_timer();
  void refresh_record();
  [[nodiscard]] bool save_risks_lease() const;
  [[nodiscard]] bool others_have_quorum() const;
  [[nodiscard]] Duration first_refresh_delay() const;
  void record_save_time(Duration took);
  [[nodiscard]] std::optional<datadir::Error> disk_error() const;
  [[nodiscard]] Record with_addresses(Record record) const;
  void fail(const datadir::Error& error);
  [[nodiscard]] Ticket ticket_for(OnAnswer on_answer);
  [[nodiscard]] std::optional<membership::LeaderView> leader_view(
      membership::ObserverFilter observers) const;
  [[nodiscard]] membership::PeerView own_view() const;

  const Context& context_;
  membership::AddressBook& address_book_;
  EngineOwner& owner_;
  StepWatcher& watcher_;
  /// The secret with which the keeper proves that this process has died. No other process must
  /// learn it while this one is alive.
  DeathProof proof_;
  Raft raft_;
  std::deque<Event> events_;              ///< Queued until the current step completes.
  std::map<Ticket, OnAnswer> callbacks_;  ///< Callers awaiting a response from the core.
  Ticket last_ticket_;
  std::vector<NodeId> removals_;  ///< The nodes that operators have asked to remove.
  membership::Profiles profiles_;
  /// The union of what the nodes in `profiles_` run as the goose, such as "command" or
  /// "vip=10.0.0.5".
  std::vector<std::string> all_work_;
  /// When choose_preferred() has to compare the profiles again, because nodes, votes or the goose
  /// have changed. None: nothing has changed.
  std::optional<Instant> profiles_due_at_ = Instant::min();
  /// When choose_preferred() last compared the profiles.
  Instant profiles_compared_at_ = Instant::min();
  /// The nodes that the core was told to prefer as the next goose.
  std::vector<NodeId> preferred_;
  bool is_observer_only_;  ///< True with --observer: this node does not want a vote.
  /// True while the core is barred from leading because of --observer.
  bool is_standing_aside_ = false;
  /// The deadline of the last StandAside event from another component. It is overridden while
  /// `is_standing_aside_` is true, and restored afterwards.
  Instant stand_aside_until_;
  /// The last automatic change, if the core refused it. The engine retries after each step, but
  /// logs the change only once.
  std::optional<membership::Reconciliation> refused_change_;
  net::Timer timer_;
  std::optional<Instant> wake_at_;  ///< When the core's next Tick is due. None: no Tick is needed.
  /// How long the slowest recent save took.
  Duration peak_save_time_{0};
  std::pair<Duration, Duration> last_saves_{};  ///< How long the last two saves took, oldest first.
  Instant saved_at_;                            ///< When the last save completed.
  Instant refresh_at_;                          ///< When refresh_record() next checks the record.
  /// The record as of the last refresh_record(), which skips the save if nothing has changed.
  std::optional<Record> last_refreshed_;
  wire::Histogram save_latency_;
  RecentWrites recent_saves_;
  bool is_processing_ = false;  ///< A step is in progress, so new events are queued.
  /// True if the voters might need to change, so reconcile_once() must run.
  bool is_reconcile_due_ = false;
  bool has_failed_ = false;
};

}  // namespace duckduckgoose::node
