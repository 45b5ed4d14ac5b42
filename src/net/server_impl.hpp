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

/// The state of a Server: the listening sockets, the sessions, and the periodic sweep that checks
/// the sessions' timeouts.
struct Server::Impl : std::enable_shared_from_this<Server::Impl> {
  Impl(Loop& on, ServerOptions with);
  ~Impl();

  using Sessions = std::list<std::shared_ptr<Session>>;

  struct Listener {
    Acceptor acceptor;
    Endpoint at;
    /// The timer that resumes accepting. The listener pauses when file descriptors have run out.
    TimerId retry_timer;
  };

  void accept(Listener& listener);
  void accepted(Socket socket);
  /// Makes room for a new client by closing the session that has waited longest for its client.
  /// Returns false if no session waits.
  bool make_place();
  static void end_oldest(const Sessions& list);
  /// True if `remote` has a voter's address, as given to Server::set_first().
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
  /// The sessions that wait for their client. The wait counts from the start of the session, or
  /// from its last response.
  Sessions waiting;
  Sessions handshakes;  ///< The sessions whose TLS handshake has begun.
  Sessions busy;        ///< The sessions whose request is being answered.
  std::size_t sessions_max;
  std::size_t descriptors_max;
  Duration sweep_every;
  /// A cached clock reading from the last sweep, at most `sweep_every` old. Sessions use it because
  /// reading the clock for each request would be slower.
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
