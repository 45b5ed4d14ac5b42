#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "membership/address_book.hpp"
#include "membership/reconcile.hpp"
#include "net/loop.hpp"
#include "node/context/context.hpp"
#include "node/engine/step_watcher.hpp"
#include "raft/raft.hpp"
#include "store/directory.hpp"
#include "supervise/driver/keeper_channel.hpp"
#include "wire/metrics.hpp"

/// Connects the Raft core of this node to the disk and to the clock of the event loop.
namespace duckduckgoose::node {

/// The callbacks by which the engine has the rest of the node carry out the effects of the core.
class EngineOwner {
 public:
  virtual ~EngineOwner() = default;

  /// Called when this node has stopped being the goose. The node must no longer claim that role.
  virtual void withdrawn() = 0;

  /// Called just before the record is written. The write blocks the event loop.
  virtual void saving() = 0;

  /// Sends the messages of these effects to their receivers. Sends the notice, which says which
  /// node is the goose, to all other nodes. Nodes without a link get nothing.
  virtual void send(const Effects& effects) = 0;

  /// Called after each step of the core, when its effects are carried out. Only the OnAnswer
  /// callbacks come later.
  virtual void stepped(const Effects& effects) = 0;

  /// Called when a write to the disk has failed, so the node must end. The engine has sent nothing
  /// that depends on the write, and does nothing any more.
  virtual void disk_failed(const store::StoreError& error) = 0;
};

/// Runs the Raft core for one run of the node. The engine gives the core events and the time,
/// carries out the effects in their fixed order, and wakes the core when it wants to be woken.
/// While this node leads, the engine also adds and removes voters as needed. The engine passes each
/// answer of the core to the caller that has asked for it.
class Engine {
 public:
  Engine(const Context& context, membership::AddressBook& address_book, EngineOwner& owner,
         const Record& record);
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /// The immediate result of an event.
  struct StepResult {
    std::optional<RefusedNode> refused{};  ///< The node whose link or message the core has refused.
    /// The end of the hold (see hold()) that the core has given. None: no hold was given.
    std::optional<Instant> held{};

    /// The reason why the core has refused the node `id`. None: the node was not refused.
    [[nodiscard]] std::optional<Refusal> refusal_of(NodeId id) const {
      return refused && refused->id == id ? std::optional{refused->why} : std::nullopt;
    }
  };
  /// Gives the core an event. If EngineOwner calls this during a step, the event waits until the
  /// step is done, and the result is empty.
  StepResult step(Event event);

  /// Asks the core for a hold: a time in which neither this node nor its keeper sends a release,
  /// the message that lets the voters elect another goose early. Returns the end of the hold, or
  /// none if no hold is given.
  [[nodiscard]] std::optional<Instant> hold(Duration wanted);

  /// Gets the core's answer to confirm(), change() or drain(), perhaps before the call returns.
  using OnAnswer = std::move_only_function<void(const Answer&)>;
  /// Asks a majority of the voters to confirm that this node is still the goose.
  void confirm(OnAnswer on_answer);
  /// Changes the configuration.
  void change(const Edit& edit, OnAnswer on_answer);
  /// Ends the tenure of this node by a handover: to `successor`, or to a voter that the core
  /// chooses.
  void drain(
      ReleaseReason reason, std::optional<NodeId> successor = {},
      OnAnswer on_answer = [](const Answer& /*answer*/) {});

  /// Notes that an operator wants the node `id` to be removed. The engine removes the node as soon
  /// as that is possible. The note is forgotten when the tenure ends. False: too many nodes are
  /// noted already.
  bool remove(NodeId id);
  void forget_removal(NodeId id);
  [[nodiscard]] bool is_to_be_removed(NodeId id) const;

  /// Stores the profile of a linked node or of this node itself: its host, its priority, and what
  /// it runs as the goose. The profile takes effect at the next step.
  void meet(NodeId id, membership::Profile profile);
  /// The profiles (see meet()) of all nodes that this node has met.
  [[nodiscard]] const membership::Profiles& profiles() const { return profiles_; }
  /// The profile of one node. Null: this node has not met that node since its own start.
  [[nodiscard]] const membership::Profile* profile_of(NodeId node) const;

  [[nodiscard]] const Raft& raft() const { return raft_; }
  [[nodiscard]] const Record& record() const { return raft_.record(); }
  [[nodiscard]] Leadership leadership() const { return raft_.leadership(); }
  [[nodiscard]] const Configuration& config() const { return raft_.record().config; }
  [[nodiscard]] NodeId id() const { return raft_.self().id; }
  /// The other nodes and the goose itself, as the goose sees them. None while this node is not the
  /// goose, or is handing over.
  [[nodiscard]] std::optional<membership::LeaderView> leader_view() const {
    return leader_view(membership::Observers::all);
  }
  /// True if the record could not be saved, so the engine has stopped.
  [[nodiscard]] bool has_failed() const { return failed_; }
  /// The length of the promise from which the goose computes its lease and the deadlines of its
  /// command. On a duck, returns the promise in the configuration.
  [[nodiscard]] Duration lease_promise() const {
    return raft_.lease_promise().value_or(config().promise);
  }
  /// The number of successful saves of the record. Other nodes remember this number, to detect a
  /// node that restarts from an old copy of its data. The core's own count must not be sent,
  /// because it includes a failed save. After a restart this node would then look like an old copy,
  /// and be refused for ever.
  [[nodiscard]] std::uint64_t saves_on_disk() const { return context_.directory.saves(); }
  /// How long the saves of the record have taken.
  [[nodiscard]] const wire::Histogram& record_writes() const { return record_writes_; }
  /// Tells the keeper how to prove the death of this node, and to which voters. With the proof, a
  /// failover after a crash takes milliseconds. Without it, the voters wait for the end of their
  /// promises, which takes a second.
  void arm_keeper() const;

  /// The message that tells a node why it was refused.
  [[nodiscard]] Message rejection(NodeId to, Refusal why) const;

  /// True if this node is the goose at `now`: it leads, and its lease has not ended.
  [[nodiscard]] bool leads(Instant now) const;

  static constexpr std::size_t removals_max = 64;  ///< The most removals that may be noted.
  /// The most events that may wait at one time. More would be a bug.
  static constexpr std::size_t events_max = 4096;
  /// The most changes of the configuration that the engine makes by itself in one call of step().
  /// Then the loop has to handle other events.
  static constexpr int changes_in_step_max = 16;
  /// The number of links up to which the engine compares the profiles of all nodes each time a node
  /// comes or goes. With more links it compares them at most once a heartbeat. Otherwise a thousand
  /// nodes that connect at once would block the loop for longer than the goose may be silent.
  static constexpr std::size_t few_links_max = 64;

  // The interface through which perform() carries out the effects of the core.
  using Error = store::StoreError;
  void withdraw(const Tenure& tenure) {
    watcher_.withdrawn(tenure);
    owner_.withdrawn();
  }
  [[nodiscard]] std::expected<void, Error> persist(const Record& record);
  void send(const Effects& effects) {
    watcher_.sends(effects);
    owner_.send(effects);
  }
  void announce(const Effects& effects);

 private:
  StepResult process_events();
  StepResult apply(const Event& event);
  using Written = std::expected<void, store::StoreError>;
  [[nodiscard]] Written write(const std::function<Written()>& write_it);
  void profiles_changed(bool at_once);
  void choose_preferred();
  void stand_aside();
  bool reconcile_once();
  void hand_over_to(NodeId successor);
  bool carry_out(const membership::Reconciliation& change,
                 const membership::LeaderView& leader_view);
  void arm();
  void refresh_record();
  [[nodiscard]] bool may_cost_lease() const;
  [[nodiscard]] bool is_dispensable() const;
  [[nodiscard]] Duration first_refresh_delay() const;
  void note_save_time(Duration took);
  [[nodiscard]] std::optional<store::StoreError> disk_trouble() const;
  [[nodiscard]] Record with_addresses(Record record) const;
  void fail(const store::StoreError& error);
  [[nodiscard]] Ticket ticket_for(OnAnswer on_answer);
  [[nodiscard]] std::optional<membership::LeaderView> leader_view(
      membership::Observers observers) const;
  [[nodiscard]] membership::PeerView own_view() const;

  const Context& context_;
  membership::AddressBook& address_book_;
  EngineOwner& owner_;
  StepWatcher& watcher_;
  /// The secret with which the keeper proves that this process has died. No other process may see
  /// the secret before then.
  DeathProof proof_;
  Raft raft_;
  std::deque<Event> events_;          ///< The events that wait for the end of the present step.
  std::map<Ticket, OnAnswer> asked_;  ///< The callers that wait for an answer of the core.
  Ticket last_ticket_;
  std::vector<NodeId> removals_;  ///< The nodes that operators want to be removed.
  membership::Profiles profiles_;
  /// The union of what the nodes in `profiles_` run as the goose, such as "command" or
  /// "vip=10.0.0.5".
  std::vector<std::string> work_;
  /// When choose_preferred() has to compare the profiles again, because nodes, votes or the goose
  /// have changed. None: nothing has changed.
  std::optional<Instant> profiles_due_at_ = Instant::min();
  /// When choose_preferred() last compared the profiles.
  Instant profiles_seen_at_ = Instant::min();
  /// The nodes that the core was told to prefer as the next goose.
  std::vector<NodeId> preferred_;
  bool only_watches_;  ///< True if this node runs with --observer, so it wants no vote.
  /// True while the core is told never to lead, because this node runs with --observer.
  bool stands_aside_ = false;
  /// The time until which another part of the node has last forbidden the core to lead, by a
  /// StandAside event. `stands_aside_` overrides this time, so the engine restores it afterwards.
  Instant aside_until_;
  /// The last change that the engine wanted by itself, if the core has refused it. The engine tries
  /// again after each step, but logs the change only once.
  std::optional<membership::Reconciliation> refused_change_;
  net::Timer timer_;
  std::optional<Instant> wake_at_;  ///< When the core wants its next Tick. None: it wants none.
  /// The estimate of how long a save of the record may take.
  Duration save_time_{0};
  Instant refresh_at_;  ///< When refresh_record() checks the record next.
  /// The record at the last run of refresh_record(). If nothing has changed since, nothing is
  /// saved.
  std::optional<Record> hot_;
  wire::Histogram record_writes_;
  bool is_processing_ = false;  ///< A step is under way, so further events have to wait.
  /// True if the set of voters may have to change, so reconcile_once() has to run.
  bool reconcile_is_due_ = false;
  bool failed_ = false;
};

}  // namespace duckduckgoose::node
