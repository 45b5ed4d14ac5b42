#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "membership/address_book.hpp"
#include "membership/bootstrap.hpp"
#include "node/admin/admin_handler.hpp"
#include "node/admin/job_relay.hpp"
#include "node/admin/leader_forwarder.hpp"
#include "node/context/context.hpp"
#include "node/engine/engine.hpp"
#include "node/engine/leader_lease_source.hpp"
#include "node/graceful_stop.hpp"
#include "node/http/api.hpp"
#include "node/identity.hpp"
#include "node/names/name_exchange.hpp"
#include "node/notice_sender.hpp"
#include "node/peer_connector.hpp"
#include "node/peers/joiner.hpp"
#include "node/peers/peers.hpp"
#include "node/rejoin_detector.hpp"
#include "node/status/reporter.hpp"
#include "supervise/driver/supervisor_driver.hpp"

namespace duckduckgoose::node {

/// One incarnation of a node, from a start (counted in the record) to the next stop. It owns all
/// the node's components and wires them together. A node that needs a new ID replaces its
/// NodeInstance.
///
/// Every event takes the same path, whether it is a message, a closed link, a client request or a
/// timer. The component that sees it passes it to the Raft core through Engine::step(). The engine
/// performs the core's effects and then calls on_step(), where each component reacts to the
/// changes.
class NodeInstance final : private EngineOwner, private PeersOwner {
 public:
  struct Listener {
    /// The instance must be shut down. Called from the loop, never from the constructor.
    std::function<void(const InstanceEnd& why)> on_end;
    /// Called when the user's command has exited and the node must stop as a result.
    std::function<void(int exit_code, ReleaseReason why)> on_done;
  };

  /// `record` must already be saved. `start` determines whether this node creates, joins or resumes
  /// a cluster. It must not be a membership::StartError, which the caller handles.
  NodeInstance(Context& context, const Record& record, const membership::StartDecision& start,
               Listener listener);

  void accept(net::Link link) { peers_.accept(std::move(link)); }
  void handle(const net::Request& request, net::Responder responder) {
    api_.handle(request, std::move(responder));
  }
  [[nodiscard]] wire::Status status() const { return status_of(inputs_, net::Loop::now()); }
  [[nodiscard]] const Record& record() const { return engine_.record(); }

  // The keeper.
  /// The liveness message for the keeper, with the promise and the lease's expiry time.
  [[nodiscard]] keeper::Beat beat() const;
  void on_keeper_message(const keeper::FromKeeper& reply) { work_.on_keeper_message(reply); }
  /// Call this when the keeper is unresponsive or dead. The node stops the keeper's processes
  /// itself, and hands over if another node can be the goose.
  void on_keeper_lost(bool keeper_is_dead);
  /// Call this when an unresponsive keeper responds again.
  void on_keeper_alive() { work_.reconcile(); }

  // The secrets.
  /// Call this when the keyring's secrets have changed.
  void on_secrets_change();
  void renew_one_link() { peers_.renew_one_link(); }

  // Shutdown.
  [[nodiscard]] GracefulStop& graceful_stop() { return graceful_stop_; }
  /// The error from the on-duck hook's last run. None: it succeeded, or there is no hook.
  [[nodiscard]] const supervise::HookFailure& hook_failure() const {
    return work_.supervisor().last_hook().failure();
  }
  void withdraw_endpoint(std::function<void()> done) { work_.withdraw_endpoint(std::move(done)); }
  /// Answers all pending forwarded requests. Call this before destroying the object.
  void fail_requests() { forwarder_.fail_all(); }

 private:
  // EngineOwner
  void on_withdraw() override;
  void before_save() override { work_.follow_lease(); }
  void send(const Effects& effects) override;
  void on_step(const Effects& effects) override;
  void on_disk_error(const datadir::Error& error) override;

  // PeersOwner
  [[nodiscard]] bool is_old_copy(const wire::Hello& joiner) override;
  [[nodiscard]] std::optional<Refusal> on_link_up(const wire::Hello& theirs,
                                                  bool is_reconnect) override;
  void on_link_down(NodeId who, const LostLink& link) override;
  void on_message(Message message, const wire::NamePayload& name_payload) override;
  void on_names(const Incarnation& from, const wire::NamePayload& name_payload) override {
    name_exchange_.on_names(from, name_payload, names::Transport::own_frame);
  }
  void on_unsupported(NodeId who, const std::string& type) override {
    name_exchange_.on_unsupported(who, type);
  }
  void on_call(NodeId who, const wire::Call& call) override;
  void on_peer_hosts(NodeId who, const std::vector<std::string>& hosts) override;
  void on_introduction(const std::string& address) override;
  void on_dial_result(NodeId dialled, const wire::Hello& theirs) override;
  void on_incoming_hello(const wire::Hello& theirs) override {
    reporter_.on_incoming_hello(theirs);
  }
  void on_foreign_cluster(const std::string& who, const wire::Hello& theirs) override;
  [[nodiscard]] Joiner* joiner() override;

  void begin(const membership::StartDecision& start);
  void join(const membership::PollTargets& targets);
  void enrol(const EnrolEvent& enrolled);
  void on_death(const wire::DeathRequest& request);
  void end(const std::optional<InstanceEnd>& why);
  void resume_requests();

  Context& context_;
  Listener listener_;
  membership::AddressBook address_book_;
  Engine engine_;
  Identity identity_;
  LeaderLeaseSource lease_source_;
  supervise::SupervisorDriver work_;
  Peers peers_;
  NameExchange name_exchange_;
  JobCoordinator jobs_{context_, engine_, peers_, name_exchange_.granter()};
  Observed observed_{.since = net::Loop::now(), .wall_since = wall_now()};
  Metrics metrics_{net::Loop::now()};
  StatusSequence sequence_;
  StatusInputs inputs_;
  HistorySync history_sync_{inputs_, peers_};
  Reporter reporter_;
  AdminHandler admin_{inputs_, engine_, peers_, name_exchange_.granter(), identity_};
  LeaderForwarder forwarder_{inputs_, peers_, admin_};
  NameFinder name_finder_{inputs_, forwarder_};
  JobRelay job_relay_{inputs_, forwarder_};
  Api api_;
  PeerConnector connector_;
  NoticeSender notices_;
  RejoinDetector rejoin_detector_;
  GracefulStop graceful_stop_;
  std::unique_ptr<Joiner> joiner_;
  net::Timer end_timer_;  ///< Set once this instance is shutting down.
};

}  // namespace duckduckgoose::node
