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

/// The core of this node, on its disk and with the time of its loop.
namespace duckduckgoose::node {

/// What the engine needs of the rest of the node.
class EngineOwner {
 public:
  virtual ~EngineOwner() = default;

  /// This node has stopped being the goose. From now on it must not say that it is.
  virtual void withdrawn() = 0;

  /// The record is about to be written. Until that is done, this node does nothing else.
  virtual void saving() = 0;

  /// Sends the messages of these effects to their receivers, and the notice to all others, as far
  /// as there are links.
  virtual void send(const Effects& effects) = 0;

  /// The core has made a step. Its effects are carried out, except for the answers.
  virtual void stepped(const Effects& effects) = 0;

  /// The disk refuses to write, so the node must end. The engine has sent nothing that depends on
  /// the write, and does nothing any more.
  virtual void disk_failed(const store::StoreError& error) = 0;
};

/// Runs the core of one incarnation. The engine gives the core events and the time, carries out the
/// effects in their fixed order, and wakes the core when it wants to be woken. While this node
/// leads, the engine also keeps the configuration as it should be. It remembers which caller asked
/// which question, and gives each caller its answer.
class Engine {
 public:
  Engine(const Context& context, membership::AddressBook& address_book, EngineOwner& owner,
         const Record& record);
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /// What the core says to an event at once.
  struct Said {
    std::optional<RefusedNode> refused{};
    std::optional<Instant> held{};

    /// Why the core has refused this node. None: it has not.
    [[nodiscard]] std::optional<Refusal> refusal_of(NodeId id) const {
      return refused && refused->id == id ? std::optional{refused->why} : std::nullopt;
    }
  };
  /// Gives the core an event. If EngineOwner calls this during a step, the event waits until the
  /// step is done, and nothing is said.
  Said step(Event event);

  /// Gives a hold: until the returned time neither this node nor its keeper sends a release. None
  /// if no hold is given.
  [[nodiscard]] std::optional<Instant> hold(Duration wanted);

  using OnAnswer = std::move_only_function<void(const Answer&)>;
  void confirm(OnAnswer on_answer);
  void change(const Edit& edit, OnAnswer on_answer);
  void drain(
      ReleaseReason reason, std::optional<NodeId> successor = {},
      OnAnswer on_answer = [](const Answer& /*answer*/) {});

  /// Notes that an operator wants this node to be removed. Upkeep removes it as soon as that is
  /// possible. The note is forgotten when the tenure ends. False: too many nodes are noted already.
  bool remove(NodeId id);
  void forget_removal(NodeId id);
  [[nodiscard]] bool is_to_be_removed(NodeId id) const;

  /// Takes what a linked node or this node itself has announced. It counts from the next step on.
  void meet(NodeId id, membership::Profile profile);
  /// What the nodes of the cluster have announced, as far as this node has met them.
  [[nodiscard]] const membership::Profiles& profiles() const { return profiles_; }

  [[nodiscard]] const Raft& raft() const { return raft_; }
  [[nodiscard]] const Configuration& config() const { return raft_.record().config; }
  [[nodiscard]] NodeId id() const { return raft_.self().id; }
  /// The other nodes and the goose itself, as the goose sees them. None while this node is not the
  /// goose, or is handing over.
  [[nodiscard]] std::optional<membership::LeaderView> leader_view() const {
    return leader_view(membership::Observers::all);
  }
  /// The record could not be saved, so the engine has stopped.
  [[nodiscard]] bool has_failed() const { return failed_; }
  /// The promise that counts for all that the goose runs. Elsewhere that of the cluster.
  [[nodiscard]] Duration lease_promise() const {
    return raft_.lease_promise().value_or(config().promise);
  }
  /// How often the record was written for certain. The core has counted a save that failed, too. If
  /// the others heard of that number, the next start could show no greater one, and they would
  /// refuse it for good as an old copy of the data.
  [[nodiscard]] std::uint64_t saves_on_disk() const { return context_.directory.saves(); }
  [[nodiscard]] const wire::Histogram& record_writes() const { return record_writes_; }
  /// Tells the keeper how to prove the death of this node, and to which voters. Without that they
  /// would wait for the end of their promises after a crash: a second, and not some milliseconds.
  void arm_keeper() const;

  /// The message that tells a node why it was refused.
  [[nodiscard]] Message rejection(NodeId to, Refusal why) const;

  /// This node is the goose at this instant, by its clock.
  [[nodiscard]] bool leads(Instant now) const;

  static constexpr std::size_t removals_max = 64;
  /// Events that may wait at one time. More would be a bug.
  static constexpr std::size_t events_max = 4096;
  /// Changes by upkeep, before the loop handles other events.
  static constexpr int changes_in_step_max = 16;
  /// With up to so many links, the engine looks at all nodes as soon as one comes or goes. With
  /// more it looks at most once a heartbeat. Otherwise a thousand nodes that come at the same time
  /// would keep the loop busy for longer than the goose may be silent.
  static constexpr std::size_t few_links_max = 64;

  // For perform().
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
  Said process_events();
  Said apply(const Event& event);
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
  DeathProof proof_;  ///< Proves the death of this incarnation. Only its keeper may ever see it.
  Raft raft_;
  std::deque<Event> events_;
  std::map<Ticket, OnAnswer> asked_;
  Ticket last_ticket_;
  std::vector<NodeId> removals_;
  membership::Profiles profiles_;
  std::vector<std::string> work_;  ///< All that any of these nodes does while it leads.
  /// Nodes, votes or the goose have changed, so choose_preferred() has to look at them at this
  /// time.
  std::optional<Instant> profiles_due_at_ = Instant::min();
  Instant profiles_seen_at_ = Instant::min();  ///< When it did so last.
  std::vector<NodeId> preferred_;              ///< The core was told to prefer these nodes.
  bool only_watches_;                          ///< This node wants no vote.
  /// This node has a vote that it does not want, so the core was told never to lead.
  bool stands_aside_ = false;
  Instant aside_until_;  ///< Until then the rest of the node wants to stand aside.
  /// The last change by upkeep, if the core has refused it. The owner hears of it only once.
  std::optional<membership::Reconciliation> refused_change_;
  net::Timer timer_;
  std::optional<Instant> wake_at_;
  Duration save_time_{0};  ///< How long a save may take, as far as this node knows.
  Instant refresh_at_;     ///< When refresh_record() looks at the record next.
  /// What refresh_record() saw last. If nothing has changed since, it saves nothing.
  std::optional<Record> hot_;
  wire::Histogram record_writes_;
  bool is_processing_ = false;
  bool reconcile_is_due_ = false;  ///< Something has happened that upkeep should look at.
  bool failed_ = false;
};

}  // namespace duckduckgoose::node
