#pragma once

#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/loop_impl.hpp"
#include "net/server.hpp"
#include "net/session.hpp"

/// Private to src/net: the parts that all sessions of a server share.
namespace duckduckgoose::net {

/// The listening sockets, the sessions, and the sweep that ends those whose time is over.
struct Server::Impl : std::enable_shared_from_this<Server::Impl> {
  Impl(Loop& on, ServerOptions with);
  ~Impl();

  using Sessions = std::list<std::shared_ptr<Session>>;

  struct Listener {
    Acceptor acceptor;
    Endpoint at;
    /// The listener accepts nobody until this timer fires, because there were no files left.
    TimerId retry_timer;
  };

  void accept(Listener& listener);
  void accepted(Socket socket);
  bool make_place();  ///< Ends the session that has waited longest. False: none waits.
  static void end_oldest(const Sessions& list);
  /// True if the client has an address of set_first().
  [[nodiscard]] bool is_first(const Endpoint& remote) const;
  void forget(Sessions& list, Sessions::iterator session);
  [[nodiscard]] std::size_t sessions() const;
  void sweep();
  void stop_accepting();
  void finish_shutdown();
  void cut_all();

  Loop& loop;
  ServerOptions options;
  Handler handler;
  std::function<void(Link)> on_link;
  RefuseLink refuse_link;
  std::optional<trust::Credentials> credentials;
  std::vector<std::string> hosts;
  std::set<asio::ip::address> first;
  Answers answers;
  std::vector<Listener> listeners;
  // In each list the oldest session is the first.
  /// The sessions that wait for their client, since they began or since their last answer.
  Sessions waiting;
  Sessions handshakes;  ///< The sessions whose TLS handshake has begun.
  Sessions busy;        ///< The sessions whose request is being answered.
  std::size_t sessions_max;
  std::size_t descriptors_max;
  Duration sweep_every;
  /// The time of the last sweep, at most `sweep_every` ago. Reading the clock for each request
  /// would cost time.
  Instant coarse_now;
  TimerId sweep_timer;
  TimerId shutdown_timer;
  bool stopping = false;
  std::function<void()> on_stopped;
  /// The buffer for the answer that is being written. All sessions share it, so idle ones need no
  /// memory.
  std::string scratch;
};

}  // namespace duckduckgoose::net
