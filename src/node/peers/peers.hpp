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

/// The links to the other nodes of the cluster, and the interfaces between the links and the rest
/// of this node.
namespace duckduckgoose::node {

class Joiner;

/// The end of the last link to a node.
struct LostLink {
  Duration lasted{0};                ///< How long the node was linked without a break.
  Instant heard{};                   ///< When the last bytes came from the node.
  std::string why{};                 ///< The reason, in words for the log.
  std::optional<Refuser> refused{};  ///< Set if one of the two nodes has refused the other.
};

/// The interface through which Peers gets the frames that introduce this node, and reports the
/// addresses at which this node was reached. Identity implements the interface.
class ThisNode {
 public:
  virtual ~ThisNode() = default;

  [[nodiscard]] virtual NodeId id() const = 0;
  [[nodiscard]] virtual wire::Hello hello() const = 0;
  /// The frame that gives a node without a cluster what it needs to join this cluster.
  [[nodiscard]] virtual wire::Welcome welcome() const = 0;
  /// The message that tells a node why it was refused.
  [[nodiscard]] virtual Message rejection(NodeId to, Refusal why) const = 0;

  /// Reports the numeric address of this machine at which a new link ends. Called before this node
  /// sends its hello, which names its address.
  virtual void reached_at(const std::string& local) = 0;
  /// Reports that this node has dialled `address`, which is not a loopback address, and has reached
  /// itself. Returns true if the hello of this node has changed as a result.
  [[nodiscard]] virtual bool found_itself(const std::string& address) = 0;
  /// Reports that this node has dialled its own address, and has reached the node `who`, perhaps
  /// itself. `local` is the numeric address of this machine at which the link ends. Returns true if
  /// the address in the hello of this node has changed as a result.
  [[nodiscard]] virtual bool met_at_own_address(NodeId /*who*/, const std::string& /*local*/) {
    return false;
  }
};

/// The prefix of an entry in the `features` of a hello, as in "listens=10.0.0.2". A node sends the
/// entry if it listens on only that numeric address.
inline constexpr std::string_view listens_feature = "listens=";

/// The callbacks by which Peers tells the rest of the node what happens on the links.
class PeersOwner {
 public:
  virtual ~PeersOwner() = default;

  /// True if a node that wants to join was in this cluster before, and runs on an old copy of its
  /// data.
  [[nodiscard]] virtual bool is_old_copy(const wire::Hello& joiner) = 0;
  /// Called when a node of this cluster is linked, so that messages can be sent to it. Returns why
  /// the core refuses the node (docs/protocol.md, rule 9), or none. `is_anew` is true if the link
  /// replaces an older one, on which the last messages of this node may have been lost.
  [[nodiscard]] virtual std::optional<Refusal> linked(const wire::Hello& theirs, bool is_anew) = 0;
  /// The last link to the node `who` has ended.
  virtual void lost(NodeId who, const LostLink& link) = 0;
  /// A message for the core has come. `about_names` is the request or response about names that
  /// came in the same frame, if any.
  virtual void received(Message message, const wire::AboutNames& about_names) = 0;
  /// A request or a response about names has come in a frame of its own.
  virtual void received(const Incarnation& from, const wire::AboutNames& about_names) = 0;
  /// A node has answered that it knows no frames of this type.
  virtual void not_understood(NodeId who, const std::string& type) = 0;
  /// Another node has sent a request. The answer goes out by Peers::reply().
  virtual void called(NodeId who, const wire::Call& call) = 0;

  /// Reports the numeric hosts at which the linked node `who` may listen, the likeliest first. A
  /// host is certain if this node has dialled it, or if `who` has announced it. Any other host is
  /// only the source address of a connection. While there is a link, a source address never
  /// replaces a certain host.
  virtual void met_at(NodeId who, const std::vector<std::string>& hosts) = 0;
  /// Called when a node of this cluster has sent the address of another member.
  virtual void introduced(const std::string& address) = 0;
  /// Called when this node has dialled the address of the node `looked_for`, and has got the hello
  /// `theirs`. The hello may come from a different node.
  virtual void answered(NodeId looked_for, const wire::Hello& theirs) = 0;
  /// The node at the address `who` is in another cluster of the same name.
  virtual void met_foreign(const std::string& who, const wire::Hello& theirs) = 0;

  /// The search for a cluster. Null if this node is in one.
  [[nodiscard]] virtual Joiner* joining() = 0;
};

/// The links to the other nodes of the cluster. Two nodes use one link, whichever of them has
/// dialled it.
///
/// Two nodes may have two links for a moment, because they dialled each other at the same time, or
/// because one of them has lost a link and the other has not noticed that yet. Both nodes choose
/// the same link. The other link is read for `retire_time` more, so that nothing that was sent on
/// it is lost, and then closed.
class Peers {
 public:
  /// `links` is the limit of linked nodes. Above that limit, only voters are accepted.
  Peers(net::Loop& loop, Log& log, const Keyring& keyring, ThisNode& me, PeersOwner& owner,
        std::uint64_t seed, std::size_t links = links_max);
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;

  /// Takes a link that another node has dialled.
  void accept(net::Link link);

  /// Sets the nodes to dial. A target with an id is a voter. Links from all other nodes are still
  /// accepted.
  void set_goals(std::vector<DialTarget> goals, const Need& need);

  /// Pings each linked voter that was silent for at least `silence`. An observer without a goose
  /// pings all nodes.
  void ask_silent_voters(Duration silence);
  /// When a linked voter was heard last. None if no voter is linked.
  [[nodiscard]] std::optional<Instant> voters_heard() const;

  /// Sends a message of the core. The message is dropped if the node is not linked.
  void send(NodeId to, const Message& message, const wire::AboutNames& about_names = {});
  /// Sends a frame that is no message of the core.
  void send(NodeId to, std::string frame);
  /// Sends a notice to all linked nodes but those in `except`.
  void send_to_others(const Message& notice, const std::vector<NodeId>& except);

  /// To be called when the core has refused a linked node. Some refusals are permanent: the node is
  /// a clone, runs on an old copy of its data, or is an earlier incarnation. Then this function
  /// sends the node the reason and closes its links, so that it no longer counts as reachable.
  /// After any other refusal the links stay.
  void refused(Incarnation who, Refusal why);

  /// Sends the linked node `to` the address of another node of the cluster.
  void introduce(NodeId to, const std::string& address) {
    send(to, wire::encode(wire::Invite{address}));
  }

  using OnReply = std::move_only_function<void(std::optional<wire::Reply>)>;
  using CallId = std::uint64_t;
  /// Sends a request to a linked node. `on_reply` is called once: with the answer, or with none
  /// if the link ends before the answer has come. Returns none if the request cannot be sent; then
  /// `on_reply` is not called.
  [[nodiscard]] std::optional<CallId> call(NodeId to, std::string method, std::string target,
                                           std::string body, OnReply on_reply);
  /// Gives a call up: its `on_reply` is never called.
  void forget_call(CallId id) { calls_.erase(id); }
  void reply(NodeId to, const wire::Reply& reply) { send(to, wire::encode(reply)); }

  /// Closes every link, after the messages that are queued. Calls `done` when all links have ended,
  /// or `limit` is over.
  void close_all(std::string_view reason, Duration limit, std::function<void()> done);

  /// To be called when this node has joined a cluster. Closes the links on which its hello said
  /// that it is in no cluster, because the other nodes would never use those links for messages of
  /// the cluster. The other nodes then dial again.
  void joined();

  /// To be called when the secrets have changed. Closes the links to nodes whose certificates are
  /// not trusted any more, and warns if one of these nodes is a voter.
  void secrets_changed(const Names& names);
  /// Replaces one link that began with a certificate of an old secret, by dialling its node again.
  /// To be called periodically. Each call replaces only one link, so that the links are not all new
  /// at the same time.
  void renew_a_link();
  /// To be called when the hello of this node has changed. A hello is sent only once on each link,
  /// so each voter that has an older hello is dialled anew.
  void greet_anew();

  /// The state of one linked node.
  struct Peer {
    wire::Hello hello;
    Instant heard;  ///< When the last bytes came from the node.
    Instant since;  ///< Since when this incarnation of the node has been linked without a break.
    /// When the node was pinged. None: no ping is unanswered.
    std::optional<Instant> asked;
    trust::Caller caller;  ///< The role and the secret that the node's certificate shows.

    /// False if a ping to the node has been unanswered for half a promise.
    [[nodiscard]] bool answers(Duration promise, Instant now) const {
      return !asked || now - *asked < promise / 2;
    }
  };
  /// Returns none if the node is not linked.
  [[nodiscard]] std::optional<Peer> find(NodeId id) const;
  [[nodiscard]] bool has(NodeId id) const { return peers_.contains(id); }
  /// True if the node is linked, and the link does not seem to be dead.
  [[nodiscard]] bool reaches(NodeId id) const;
  [[nodiscard]] std::vector<NodeId> ids() const;  ///< The ids of all linked nodes, ascending.
  [[nodiscard]] std::size_t size() const { return peers_.size(); }

  /// Why there is no link to the node: "connection refused", "no response". Empty: not known yet.
  [[nodiscard]] std::string why_not(NodeId id) const { return routes_.why_not(id); }
  /// True if the reason of why_not() is that the two nodes have different secrets.
  [[nodiscard]] bool has_other_secret(NodeId id) const { return routes_.has_other_secret(id); }

  [[nodiscard]] const Counts& counts() const { return counts_; }
  [[nodiscard]] Counts& counts() { return counts_; }

  static constexpr std::size_t links_max = 4096;  ///< The most nodes that may be linked.
  /// The most connections that do not belong to a node of the cluster yet ("unbound"), because the
  /// other node has sent no hello or is in no cluster. Above this limit the oldest such connection
  /// is closed.
  static constexpr std::size_t unbound_max = 256;
  static constexpr std::size_t connections_max = links_max + unbound_max;
  /// How long a connection may stay unbound (see `unbound_max`) before it is closed.
  static constexpr Duration unbound_timeout = std::chrono::seconds{20};
  /// How long a link that is not used any more is still read before it is closed.
  static constexpr Duration retire_time = std::chrono::seconds{2};
  /// The minimum age of a link before a voter replaces it because the certificate of the other node
  /// was made from an old secret.
  static constexpr Duration renew_after = std::chrono::seconds{5};
  static constexpr std::size_t calls_max = 1024;  ///< The most calls that may wait for replies.

 private:
  static constexpr std::string_view certificate_is_void =
      "the connection was authenticated with a shared secret that is no longer trusted";

  using Serial = std::uint64_t;  ///< Numbers the connections of this node, from 1.
  /// One WebSocket connection to another node. The connection is bound as soon as this node knows
  /// which node of the cluster is at the other end.
  struct Connection {
    Serial serial = 0;
    /// The target that this node has dialled. None: the other node has dialled.
    std::optional<DialTarget> goal;
    std::unique_ptr<FrameLink> link;
    /// The node at the other end. None: not bound yet, or not any more.
    std::optional<NodeId> bound;
    /// The name of the secret from which this node's certificate on this link was made.
    trust::KeyName shown;
    std::uint64_t hello_version = 0;  ///< `hello_version_` when this node sent its hello.
    Instant since = net::Loop::now();
    /// True if the hello that this node sent on this link said that it is in no cluster.
    bool was_fresh = false;
    net::Timer timer;  ///< Closes the connection if it stays unbound, or is not used any more.
  };
  /// A node of the cluster to which there is at least one bound connection.
  struct LinkedNode {
    wire::Hello hello;
    Instant since;                   ///< Since when the node has been linked without a break.
    std::vector<Connection*> links;  ///< The bound connections. The last one is used to send.
    /// When the node was pinged. Further pings do not change this time until the node has answered.
    /// None: the node was never pinged.
    std::optional<Instant> asked;
    /// The reason why the newer of two links to the node has ended, if it ended first. The other
    /// node may not have noticed that yet, and close the older link as a duplicate. The node is
    /// then lost, and this reason is reported instead of "duplicate".
    LinkLoss newer_lost{.why = "a newer connection to the peer failed"};
    [[nodiscard]] Connection& current() const { return *links.back(); }
    /// When the last bytes came on any of the links.
    [[nodiscard]] Instant heard() const;
    /// The time of the ping that the node has not answered yet. None: there is no such ping.
    [[nodiscard]] std::optional<Instant> unanswered_ping() const;
  };
  /// A call whose reply has not come yet.
  struct PendingCall {
    NodeId to;
    Serial connection;  ///< The connection on which the call was sent.
    OnReply on_reply;
  };

  void open(net::Link link, std::optional<DialTarget> goal);
  void cut_oldest_unbound();
  void on_hello(Connection& connection, const wire::Hello& theirs);
  void bind(Connection& connection, const wire::Hello& theirs);
  void bound(Connection& connection, NodeId id);
  [[nodiscard]] bool add(LinkedNode& known, Connection& connection);
  void limit_acknowledgements(Duration time);
  void on_frame(Connection& connection, wire::Frame frame);
  void on_bound_frame(Connection& connection, wire::Frame frame);
  void ended(Connection& connection, net::LinkEnd why, std::string_view text);
  void unbind(Connection& connection, const LinkLoss& loss);
  void lost(NodeId id, Instant heard, const LinkLoss& loss);
  void end_calls(const std::function<bool(const PendingCall&)>& are_lost);
  void refuse(Connection& connection, const RefusePeer& why);
  void reject(Connection& connection, Refusal why);
  void end_after(Connection& connection, Duration time, Close why, std::string reason);
  void dispose(Connection& connection);
  void redial();
  void drop_links_of_search();
  void finish_closing();
  [[nodiscard]] net::Text encoded(const Message& message, const wire::AboutNames& about_names = {});
  [[nodiscard]] static std::string who(const Connection& connection);
  void warn(const std::string& who, const std::string& what, LogLevel level = LogLevel::warn);
  [[nodiscard]] bool has_room_for(NodeId id) const;
  [[nodiscard]] bool is_trusted(const trust::Caller& caller) const;
  [[nodiscard]] bool is_outdated(const Connection& connection) const;
  [[nodiscard]] bool seems_dead(NodeId id) const;
  void renew_greetings();
  [[nodiscard]] static LinkOrigin origin_of(const Connection& connection);
  [[nodiscard]] bool is_voter(NodeId id) const;
  [[nodiscard]] std::size_t unbound_count() const;

  net::Loop& loop_;
  Log& log_;
  const Keyring& keyring_;
  ThisNode& me_;
  PeersOwner& owner_;
  std::size_t linked_max_;  ///< With this number of linked nodes, only voters are added.
  Counts counts_;
  std::map<Serial, std::unique_ptr<Connection>> connections_;
  /// Connections that have ended. One of their callbacks may still run, so the loop destroys them
  /// later.
  std::vector<std::unique_ptr<Connection>> ended_;
  std::map<NodeId, LinkedNode> peers_;
  std::map<CallId, PendingCall> calls_;
  Redialer routes_;
  std::vector<DialTarget> goals_;
  Need need_;
  Serial last_serial_ = 0;
  std::uint64_t hello_version_ = 0;  ///< How often the hello of this node has changed.
  CallId last_call_ = 0;
  net::Timer closing_timer_;
  std::function<void()> on_closed_;
  bool closing_ = false;    ///< close_all() was called, so no link is dialled or accepted any more.
  net::Timer ended_timer_;  ///< Destroys `ended_`.
};

}  // namespace duckduckgoose::node
