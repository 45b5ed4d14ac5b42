#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/log.hpp"
#include "node/peers/frame_link.hpp"
#include "node/peers/greeting.hpp"
#include "node/peers/redialer.hpp"
#include "raft/message.hpp"
#include "wire/frame.hpp"

/// The links to the cluster's other nodes, and their interfaces to the rest of this node.
namespace duckduckgoose::node {

class Joiner;

/// Describes the loss of the last link to a peer.
struct LostLink {
  Duration lasted{0};                ///< How long the peer was continuously connected.
  Instant last_heard{};              ///< When data was last received from the peer.
  std::string why{};                 ///< The reason, worded for the log.
  std::optional<Refuser> refused{};  ///< Set if one node rejected the other.
};

/// Supplies Peers with the frames that introduce this node, and is told the addresses at which this
/// node was reached. Implemented by Identity.
class ThisNode {
 public:
  virtual ~ThisNode() = default;

  [[nodiscard]] virtual NodeId id() const = 0;
  [[nodiscard]] virtual wire::Hello hello() const = 0;
  /// The frame that gives a fresh node what it needs to join this cluster.
  [[nodiscard]] virtual wire::Welcome welcome() const = 0;
  /// The message that tells a node why it was rejected.
  [[nodiscard]] virtual Message rejection(NodeId to, Refusal why) const = 0;

  /// Reports the local IP address of a new link. Called before this node sends its hello, which
  /// contains its address.
  virtual void on_local_address(const std::string& local) = 0;
  /// Reports that this node dialled the non-loopback `address` and reached itself. Returns true if
  /// this node's hello changed as a result.
  [[nodiscard]] virtual bool on_self_dial(const std::string& address) = 0;
  /// Reports that this node dialled its own address and reached `who`, which might be itself.
  /// `local` is the link's local IP address. Returns true if the address in this node's hello
  /// changed as a result.
  [[nodiscard]] virtual bool on_own_address_dial(NodeId /*who*/, const std::string& /*local*/) {
    return false;
  }
};

/// The prefix of an entry in a hello's `features`, as in "listens=10.0.0.2". A node sends the entry
/// if it listens only on that IP address.
inline constexpr std::string_view listens_feature = "listens=";

/// The callbacks through which Peers reports link events to the rest of the node.
class PeersOwner {
 public:
  virtual ~PeersOwner() = default;

  /// True if a joining node was previously in this cluster and is running on an old copy of its
  /// data.
  [[nodiscard]] virtual bool is_old_copy(const wire::Hello& joiner) = 0;
  /// Called once a cluster member is connected and can be sent messages. Returns why the core
  /// rejects the node (docs/protocol.md, rule 9), if it does. `is_reconnect` is true if the link
  /// replaces an older one, on which this node's latest messages might have been lost.
  [[nodiscard]] virtual std::optional<Refusal> on_link_up(const wire::Hello& theirs,
                                                          bool is_reconnect) = 0;
  /// The last link to `who` has closed.
  virtual void on_link_down(NodeId who, const LostLink& link) = 0;
  /// A message for the core has arrived. `name_payload` is the name request or response piggybacked
  /// on the same frame, if any.
  virtual void on_message(Message message, const wire::NamePayload& name_payload) = 0;
  /// A name request or response has arrived in its own frame.
  virtual void on_names(const Incarnation& from, const wire::NamePayload& name_payload) = 0;
  /// A peer has replied that it does not support this frame type.
  virtual void on_unsupported(NodeId who, const std::string& type) = 0;
  /// A peer has sent a request. Respond with Peers::reply().
  virtual void on_call(NodeId who, const wire::Call& call) = 0;

  /// Reports the IP addresses on which the connected node `who` might be listening, most likely
  /// first. An address is confirmed if this node dialled it or `who` advertised it. Any other
  /// address is just a connection's source address, and never replaces a confirmed address while
  /// the node is connected.
  virtual void on_peer_hosts(NodeId who, const std::vector<std::string>& hosts) = 0;
  /// Called when a cluster member has sent the address of another member.
  virtual void on_introduction(const std::string& address) = 0;
  /// Called when this node has dialled the address of `dialled` and received the hello `theirs`,
  /// which might be from a different node.
  virtual void on_dial_result(NodeId dialled, const wire::Hello& theirs) = 0;
  /// Called when another node has dialled this one. Its hello merely claims an address, so it can
  /// inform advice but must never mark a voter as gone.
  virtual void on_incoming_hello(const wire::Hello& /*theirs*/) {}
  /// The node at address `who` is in a different cluster with the same name.
  virtual void on_foreign_cluster(const std::string& who, const wire::Hello& theirs) = 0;

  /// The ongoing search for a cluster. Null if this node is already in one.
  [[nodiscard]] virtual Joiner* joiner() = 0;
};

/// The links to the cluster's other nodes. Each pair of nodes shares one link, regardless of which
/// side dialled it.
///
/// A pair can briefly have two links, either because they dialled each other simultaneously or
/// because one lost a link and the other has not noticed yet. Both nodes pick the same link. The
/// other is drained for `retire_time`, so that nothing sent on it is lost, and then closed.
class Peers {
 public:
  /// `links` limits the number of connected nodes. Once the limit is reached, only voters are
  /// accepted.
  Peers(net::Loop& loop, Log& log, const Keyring& keyring, ThisNode& me, PeersOwner& owner,
        std::uint64_t seed, std::size_t links = links_max);
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;

  /// Accepts an inbound link.
  void accept(net::Link link);

  /// Sets the nodes to dial. A target with an ID is a voter. Inbound links from other nodes are
  /// still accepted.
  void set_targets(std::vector<DialTarget> targets, const DialPolicy& policy);

  /// Pings every connected voter that has been silent for at least `silence`, and every dialled
  /// node that has not joined yet. Without a goose, it also pings nodes that might know of one.
  void ping_silent_voters(Duration silence);
  /// When this node last heard from any connected voter. None: no voter is connected.
  [[nodiscard]] std::optional<Instant> last_voter_contact() const;

  /// Sends a core message, or drops it if the peer is not connected.
  void send(NodeId to, const Message& message, const wire::NamePayload& name_payload = {});
  /// Sends a frame other than a core message.
  void send(NodeId to, std::string frame);
  /// Sends a notice to all connected nodes that are not in `except`.
  void send_to_others(const Message& notice, const std::vector<NodeId>& except);

  /// Call when the core has rejected a connected node. If the rejection is permanent (the node is a
  /// clone, an earlier incarnation, or running on an old copy of its data), this sends the node the
  /// reason and closes its links, so that it no longer counts as reachable. Otherwise the links
  /// stay open.
  void on_refused(Incarnation who, Refusal why);

  /// Sends the address of another cluster member to the connected node `to`.
  void introduce(NodeId to, const std::string& address) {
    send(to, wire::encode(wire::Invite{address}));
  }

  using OnReply = std::move_only_function<void(std::optional<wire::Reply>)>;
  using CallId = std::uint64_t;
  /// Sends a request to a connected node. `on_reply` is called once, with the response, or with
  /// none if the link closes first. If the request cannot be sent, returns none and never calls
  /// `on_reply`.
  [[nodiscard]] std::optional<CallId> call(NodeId to, std::string method, std::string target,
                                           std::string body, OnReply on_reply);
  /// Abandons a call, so that its `on_reply` is never invoked.
  void cancel_call(CallId id) { calls_.erase(id); }
  void reply(NodeId to, const wire::Reply& reply) { send(to, wire::encode(reply)); }

  /// Closes every link after flushing its queued messages. Calls `done` once all links have closed
  /// or `limit` has elapsed.
  void close_all(std::string_view reason, Duration limit, std::function<void()> done);

  /// Call when this node has joined a cluster. Closes the links on which it introduced itself as
  /// fresh, because its peers would never use those for cluster messages. The peers then reconnect.
  void on_joined();

  /// Call when the secrets have changed. Closes the links to nodes whose certificates are no longer
  /// trusted, and warns if any of them is a voter.
  void on_secrets_change(const NodeNamer& names);
  /// Redials one link that was established with a certificate from an old secret. Call
  /// periodically. Each call renews only one link, so that they are not all replaced at the same
  /// time.
  void renew_one_link();
  /// Call when this node's hello has changed. A hello is sent only once per link, so this redials
  /// every voter that has received an outdated hello.
  void resend_hello();

  /// The state of one connected node.
  struct Peer {
    wire::Hello hello;
    Instant last_heard;  ///< When data was last received from the peer.
    Instant since;       ///< When this incarnation's uninterrupted connection began.
    /// When the outstanding ping was sent. None: there is no outstanding ping.
    std::optional<Instant> pinged_at{};
    trust::Caller caller;  ///< The role and secret identified by the peer's certificate.

    /// False if a ping has gone unanswered for half a promise.
    [[nodiscard]] bool is_responsive(Duration promise, Instant now) const {
      return !pinged_at || now - *pinged_at < promise / 2;
    }
  };
  /// Returns none if the node is not connected.
  [[nodiscard]] std::optional<Peer> find(NodeId id) const;
  [[nodiscard]] bool has(NodeId id) const { return peers_.contains(id); }
  /// True if the node is connected and its link does not appear to be dead.
  [[nodiscard]] bool reaches(NodeId id) const;
  /// True if a new link to this connected node might work sooner than TCP's next retransmission.
  /// Unlike reaches(), this is too hasty to be evidence that the node is gone.
  [[nodiscard]] bool is_stalled(NodeId id, const DialPolicy& policy);
  [[nodiscard]] std::vector<NodeId> ids() const;  ///< All connected nodes, in ascending order.
  [[nodiscard]] std::size_t size() const { return peers_.size(); }

  /// Why the node is not connected: "connection refused", "no response". Empty: not known yet.
  [[nodiscard]] std::string why_unreachable(NodeId id) const {
    return redialer_.why_unreachable(id);
  }
  /// True if the cause behind why_unreachable() is that the two nodes have different secrets.
  [[nodiscard]] bool has_other_secret(NodeId id) const {
    return dial_error(id).value_or(net::DialError{}).has_other_secret;
  }
  /// See Redialer::dial_error().
  [[nodiscard]] std::optional<net::DialError> dial_error(NodeId id) const {
    return redialer_.dial_error(id);
  }

  [[nodiscard]] const LinkCounts& counts() const { return counts_; }
  [[nodiscard]] LinkCounts& counts() { return counts_; }

  static constexpr std::size_t links_max = 4096;  ///< The maximum number of connected nodes.
  /// The maximum number of unbound connections, whose peer has not sent a hello or is not in a
  /// cluster yet. Beyond this limit, the oldest one is closed.
  static constexpr std::size_t unbound_max = 256;
  static constexpr std::size_t connections_max = links_max + unbound_max;
  /// How long a connection can stay unbound (see `unbound_max`) before it is closed.
  static constexpr Duration unbound_timeout = std::chrono::seconds{20};
  /// How long a retired link is drained before it is closed.
  static constexpr Duration retire_time = std::chrono::seconds{2};
  /// The minimum age of a link before a voter replaces it because the peer's certificate is derived
  /// from an old secret.
  static constexpr Duration renew_after = std::chrono::seconds{5};
  static constexpr std::size_t calls_max = 1024;  ///< The maximum number of calls in flight.

 private:
  static constexpr std::string_view untrusted_reason =
      "the connection was authenticated with a shared secret that is no longer trusted";

  using Serial = std::uint64_t;  ///< Numbers this node's connections, starting at 1.
  /// One WebSocket connection to a peer. It becomes bound once this node knows which cluster member
  /// is at the other end.
  struct Connection {
    Serial serial = 0;
    /// The target that this node dialled. None: the connection is inbound.
    std::optional<DialTarget> dial;
    std::unique_ptr<FrameLink> link;
    /// The node at the other end. None: not bound yet, or no longer bound.
    std::optional<NodeId> bound;
    /// The name of the secret behind the certificate that this node presented on this link.
    trust::KeyId presented_key;
    std::uint64_t hello_version = 0;  ///< `hello_version_` when this node sent its hello.
    Instant since = net::Loop::now();
    /// True if this node was not in a cluster when it sent its hello on this link.
    bool was_fresh = false;
    net::Timer timer;  ///< Closes the connection if it stays unbound or has been retired.
    [[nodiscard]] LinkSerials serials() const;
  };
  /// A cluster member with at least one bound connection.
  struct LinkedNode {
    wire::Hello hello;
    Instant since;                   ///< When the uninterrupted connection began.
    std::vector<Connection*> links;  ///< The bound connections. The last is used for sending.
    /// When the peer was pinged. Further pings do not update this until the peer has responded.
    /// None: it has never been pinged.
    std::optional<Instant> pinged_at{};
    /// Why the newer of two links to the peer closed, if it closed first. If the peer has not
    /// noticed that yet, it might close the older link as a duplicate. The peer is then lost, and
    /// this reason is reported instead of "duplicate".
    LinkLoss newer_link_loss{.why = "a newer connection to the peer failed"};
    bool has_stalled = false;  ///< See is_stalled(). Only a new link clears this.
    [[nodiscard]] Connection& current() const { return *links.back(); }
    /// When data was last received on any of the links.
    [[nodiscard]] Instant last_heard() const;
    /// When the outstanding ping was sent. None: there is no outstanding ping.
    [[nodiscard]] std::optional<Instant> unanswered_ping() const;
  };
  /// A call that is awaiting its reply.
  struct PendingCall {
    NodeId to;
    Serial connection;  ///< The connection on which the call was sent.
    OnReply on_reply;
  };

  void open(net::Link link, std::optional<DialTarget> dial);
  void close_oldest_unbound();
  void on_hello(Connection& connection, const wire::Hello& theirs);
  void bind(Connection& connection, const wire::Hello& theirs);
  void on_bound(Connection& connection, NodeId id);
  [[nodiscard]] bool add(LinkedNode& known, Connection& connection);
  void set_ack_timeouts(Duration time);
  void on_frame(Connection& connection, wire::Frame frame);
  void on_bound_frame(Connection& connection, wire::Frame frame);
  void on_closed(Connection& connection, net::LinkEnd why, std::string_view text);
  void unbind(Connection& connection, const LinkLoss& loss);
  void on_link_down(NodeId id, Instant last_heard, const LinkLoss& loss);
  void fail_calls(const std::function<bool(const PendingCall&)>& is_lost);
  void refuse(Connection& connection, const RefusePeer& why);
  void reject(Connection& connection, Refusal why);
  void close_after(Connection& connection, Duration time, CloseCode why, std::string reason);
  void dispose(Connection& connection);
  void redial();
  void drop_discovery_links();
  void finish_closing();
  [[nodiscard]] net::SharedFrame encode_message(const Message& message,
                                                const wire::NamePayload& payload = {});
  [[nodiscard]] static std::string describe_peer(const Connection& connection);
  void warn(const std::string& who, const std::string& what, LogLevel level = LogLevel::warn);
  [[nodiscard]] bool has_room_for(NodeId id) const;
  [[nodiscard]] bool is_trusted(const trust::Caller& caller) const;
  [[nodiscard]] bool is_outdated(const Connection& connection) const;
  [[nodiscard]] bool is_in_doubt(NodeId id) const;
  [[nodiscard]] bool seems_dead(NodeId id) const;
  void renew_hellos();
  [[nodiscard]] bool is_voter(NodeId id) const;
  [[nodiscard]] std::size_t unbound_count() const;

  net::Loop& loop_;
  Log& log_;
  const Keyring& keyring_;
  ThisNode& me_;
  PeersOwner& owner_;
  std::size_t peers_max_;  ///< Once this many nodes are connected, only voters are added.
  LinkCounts counts_;
  std::map<Serial, std::unique_ptr<Connection>> connections_;
  /// Closed connections. One of their callbacks might still be running, so the loop destroys them
  /// later.
  std::vector<std::unique_ptr<Connection>> closed_;
  std::map<NodeId, LinkedNode> peers_;
  std::map<CallId, PendingCall> calls_;
  Redialer redialer_;
  std::vector<DialTarget> targets_;
  DialPolicy policy_;
  Serial last_serial_ = 0;
  std::uint64_t hello_version_ = 0;  ///< Incremented whenever this node's hello changes.
  CallId last_call_ = 0;
  net::Timer closing_timer_;
  std::function<void()> on_closed_;
  bool is_closing_ = false;   ///< Set by close_all(). No more links are dialled or accepted.
  net::Timer cleanup_timer_;  ///< Destroys `closed_`.
};

}  // namespace duckduckgoose::node
