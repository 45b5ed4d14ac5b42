#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "base/types.hpp"
#include "membership/address_book.hpp"
#include "net/dial_backoff.hpp"
#include "net/dialer.hpp"
#include "net/loop.hpp"
#include "node/peers/keyring.hpp"

/// Which addresses this node dials, when, and how often.
namespace duckduckgoose::node {

using membership::DialTarget;

/// How urgently this node needs links to its goals, which are the addresses that it is to dial.
struct Need {
  /// How long an observer waits at most before it dials again after it has lost a link. 0: this
  /// node is a voter.
  Duration timeout{0};
  [[nodiscard]] bool is_of_observer() const { return timeout > Duration{0}; }
  /// How long a ping may stay unanswered before the link counts as dead, and the other node is
  /// dialled again. Only an observer without a goose sets this time. 0: no link counts as dead.
  Duration dead_after{0};
  /// True if this node is a voter without a goose or without a majority. It then dials the other
  /// voters at the fixed interval `Redialer::hurry_every`, without a backoff.
  bool is_urgent = false;
  /// How long TCP may wait for the acknowledgement of sent data before a link to a voter ends
  /// (Link::limit_acknowledgement()). 0: the limit of the system applies.
  Duration acknowledgement_time{0};
  /// The shortest backoff after a failed dial. The only voter of a cluster sets it, because that
  /// voter dials only to notice other clusters of the same name.
  Duration backoff_min{0};
};

/// The node that has refused the other one.
enum class Refuser : std::uint8_t { this_node, other_node };

/// How a link ended.
struct LinkLoss {
  std::string why;          ///< The reason, in words for the log.
  bool was_closed = false;  ///< True if a node has closed the link, false if the link broke.
  std::optional<Refuser> refused{};  ///< Set if one node has closed the link to refuse the other.
};

/// Dials the goals, which are the addresses to which this node wants links. A failed dial is
/// retried with a backoff until the goal is linked.
class Redialer {
 public:
  /// `reached` is called from the loop with each link that was dialled.
  using Reached = std::function<void(net::Link, const DialTarget&)>;
  Redialer(net::Loop& loop, const Keyring& keyring, std::uint64_t seed, Reached reached);
  ~Redialer();
  Redialer(const Redialer&) = delete;
  Redialer& operator=(const Redialer&) = delete;

  /// Dials all goals that are not linked, and cancels all other dials. A goal also counts as linked
  /// if the other node has dialled. The first dial to a new goal without an id is delayed by a
  /// random 50 to 100 % of `need.timeout`.
  void set(const std::vector<DialTarget>& goals, const std::function<bool(NodeId)>& is_linked,
           const Need& need);

  /// Reports the fate of a dialled link. Call bound() if the link leads to the node `who` and is
  /// used, and failed() if the link is not used.
  void bound(const DialTarget& goal, NodeId who);
  void failed(const DialTarget& goal, const std::string& why);

  /// Schedules the next dial after the link to the node `id` has ended. `lasted` is the age of the
  /// link.
  ///
  /// A link younger than `settled_after` counts as a failed dial, so the backoff applies. There is
  /// one exception: with `Need::is_urgent`, a link that the network has broken is no failure. After
  /// an older link, a voter waits for `election_takes`, and an observer for a random 50 to 100 % of
  /// `Need::timeout`.
  void lost(NodeId id, Duration lasted, const LinkLoss& loss);

  /// Dials a goal again although it is linked, so that the new link replaces the old one. False:
  /// the goal is being dialled already, or is no goal any more.
  bool renew(const DialTarget& goal);
  /// Restarts all dials that are under way. To be called when this node has a new certificate.
  void dial_anew();

  /// Gives up all dials, and forgets the backoffs.
  void stop();

  /// Why the node `id` cannot be reached: "refused", "no answer". Empty: the reason is not known
  /// yet.
  [[nodiscard]] std::string why_not(NodeId id) const;
  /// True if the last dial to the node has failed because the two have different secrets.
  [[nodiscard]] bool has_other_secret(NodeId id) const;

  /// The age below which the end of a link counts as a failed dial.
  static constexpr Duration settled_after = std::chrono::seconds{2};
  /// The interval between two dials to a voter while `Need::is_urgent` is set.
  static constexpr Duration hurry_every = std::chrono::milliseconds{100};
  /// The wait before a lost node is dialled again. If that node was the goose and has died, the
  /// voters elect the next goose within this time. Earlier dials would delay the election.
  static constexpr Duration election_takes = std::chrono::milliseconds{10};

 private:
  /// The state of a route. `reached`: the dial has made a link, and bound() or failed() comes next.
  /// `waiting`: the timer runs until the next dial. `idle`: no dial is under way or planned.
  enum class Phase { idle, dialling, reached, waiting, linked };
  /// One goal, and the state of the dials to it.
  struct Route {
    DialTarget goal;
    net::DialBackoff backoff;
    Phase phase = Phase::idle;
    net::Dial dial;
    net::Timer timer;
    std::optional<NodeId> leads_to;  ///< The node that was reached last.
    /// True if the last link to this address was closed on purpose by either node, and did not
    /// break.
    bool is_refused = false;
    std::string why;
    bool is_renewed = false;        ///< The goal is dialled although its node is linked.
    bool has_other_secret = false;  ///< The last dial has failed over different secrets.
  };

  void dial(Route& route);
  void not_reached(Route& route, const std::string& why, Duration delay);
  void wait(Route& route, const std::string& why, Duration delay);
  void wait_as_observer(Route& route);
  void set_phase(Route& route, Phase phase);
  [[nodiscard]] Duration delay_after(Route& failed) const;
  [[nodiscard]] bool is_urgent(const Route& route) const;
  [[nodiscard]] bool is_spare(const Route& route) const;
  [[nodiscard]] Route* find(const DialTarget& goal);
  [[nodiscard]] static bool is_same(const DialTarget& a, const DialTarget& b);

  net::Loop& loop_;
  const Keyring& keyring_;
  Prng seeds_;  ///< Gives the backoff of each route its own random numbers.
  Reached reached_;
  std::list<Route> routes_;
  Need need_;
};

}  // namespace duckduckgoose::node
