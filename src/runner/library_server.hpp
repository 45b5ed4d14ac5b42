#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "elector/library_granter.hpp"
#include "net/local.hpp"
#include "runner/runner_lease_source.hpp"

namespace duckduckgoose::runner {

/// The socket of --library-socket, on which a sidecar plays the node's part for any number of
/// programs that use the library. An elector::LibraryGranter decides which of them can work.
class LibraryServer {
 public:
  struct Listener {
    /// The programs' activity, or whether they want the lease, has changed.
    std::function<void()> on_change;
    /// The socket cannot be created, so the runner has to exit.
    std::function<void(const std::string& message)> on_error;
    /// Returns a sentence about this machine's state, for a program that has no turn.
    std::function<std::string()> describe;
  };
  /// The referenced objects must outlive this one.
  LibraryServer(net::Loop& loop, Log& log, const Settings& settings,
                RunnerLeaseSource& lease_source, elector::LeaseElector& elector, Listener listener);

  /// Creates the socket.
  void listen();
  /// Call this after each read of the record and each change of the runner's turn.
  void follow_lease();

  [[nodiscard]] const elector::LibraryGranter& granter() const { return granter_; }
  /// Why a program was refused. Empty: none has been refused since one last waited for a turn.
  [[nodiscard]] const std::string& last_refusal() const { return last_refusal_; }
  /// The problem that a connected program has reported. Empty: there is none.
  [[nodiscard]] std::string problem() const;
  /// How many times a program has reported a failure, or has disconnected during its turn.
  [[nodiscard]] std::uint64_t failures() const { return failures_; }

 private:
  using Activity = elector::LibraryGranter::Activity;
  struct Client {
    std::unique_ptr<net::LocalConnection> connection;
    std::optional<names::RunnerHello> hello{};  ///< None: the client has not been accepted.
    net::Timer hello_timer{};                   ///< Drops a client that is not accepted in time.
    std::string problem{};                      ///< See names::Problem::text.
  };

  void accept(std::unique_ptr<net::LocalConnection> connection);
  void on_line(Client& client, std::string_view text);
  void greet(Client& client, const names::RunnerHello& hello);
  [[nodiscard]] std::optional<std::string> why_refuse(const net::LocalConnection& peer,
                                                      const names::RunnerHello& hello) const;
  void send_hello(net::LocalConnection& connection, const std::optional<std::string>& refusal);
  void respond(Client& client, const names::RunnerRequest& request);
  void set_problem(Client& client, const names::Problem& problem);
  void drop(Client& client);
  void update_at(Instant at);
  void update();

  net::Loop& loop_;
  Log& log_;
  const Settings& settings_;
  RunnerLeaseSource& lease_source_;
  elector::LeaseElector& elector_;
  Listener listener_;
  elector::LibraryGranter granter_;
  std::unique_ptr<net::LocalServer> server_;
  std::list<Client> clients_;
  std::string last_refusal_;
  std::uint64_t failures_ = 0;
  /// What the granter said when the listener was last told of a change.
  Activity activity_{};
  bool wants_lease_ = false;
  net::Timer timer_;  ///< Calls update().
};

/// What a sidecar says about itself.
struct SidecarState {
  std::string sentence;
  bool is_failing = false;  ///< Its program is reporting a problem.
};

/// Asks the sidecar that listens on `path` for its state, without joining the
/// election for the service `name`. Blocks for at most 2 s.
[[nodiscard]] SidecarState describe_sidecar(const std::string& path, const std::string& name);

}  // namespace duckduckgoose::runner
