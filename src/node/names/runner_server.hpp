#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "names/name_agent.hpp"
#include "net/local.hpp"
#include "node/context/context.hpp"
#include "node/names/program_log.hpp"
#include "os/process/orphan_reaper.hpp"
#include "wire/runner_protocol.hpp"
#include "wire/status.hpp"

namespace duckduckgoose::node {

/// Serves this machine's runners over a local socket; see docs/protocol.md for the messages. Any
/// local user can connect, so every runner is checked and every resource is limited.
///
/// If a runner dies during its turn (while it holds a name), its command might still be running.
/// Usually the runner's keeper kills the remaining processes and reports that. If the keeper has
/// died too, this node kills the processes that it can see and has permission to kill. Until they
/// are dead, the node renews the name on the runner's behalf, so that no other machine can acquire
/// it.
class RunnerServer {
 public:
  /// These callbacks are allowed to call respond() and send().
  struct Listener {
    /// An authorised runner is requesting a name. Returns the reason for refusing it, or none to
    /// accept it.
    std::function<std::optional<std::string>(names::RunnerId, const names::RunnerHello&)> on_attach;
    std::function<void(names::RunnerId, const names::RunnerRequest&)> on_request;
    /// A runner accepted by on_attach is gone.
    std::function<void(names::RunnerId)> on_leave;
    std::function<void()> on_report;  ///< A result of report_of() or programs() has changed.
    std::function<void(names::RunnerId)> on_active;  ///< The runner has started its service.
    /// A request on a connection with RunnerHello::records. The other callbacks ignore these.
    std::function<void(names::RunnerId, const jobs::JobRequest&)> on_job;
    std::function<void(const std::string& name)> on_job_exit;  ///< Such a connection has closed.
    std::function<names::HoldResponse(const names::HoldRequest&)> on_hold;
  };

  /// `me` is this node's ID. If the server cannot listen on any socket path, it logs why, and
  /// runners will not find the node.
  RunnerServer(const Context& context, NodeId me, Listener listener);
  RunnerServer(const RunnerServer&) = delete;
  RunnerServer& operator=(const RunnerServer&) = delete;

  /// Sets the cluster name that is sent to runners that connect later.
  void set_cluster(const std::string& name) { cluster_ = name; }
  /// Sends a response to a runner. The token is remembered, to tell whether a command might be
  /// running if the runner dies.
  void respond(names::RunnerId to, const names::RunnerResponse& response);
  /// Sends the notice from `make`, if the runner wants notices and this one differs from the last.
  void notify(names::RunnerId to, const std::function<names::RunnerNotice()>& make);
  /// Sends any other message, if the runner is still connected.
  void send(names::RunnerId to, const auto& message) {
    const auto it = connections_.find(to);
    if (it == connections_.end() || !it->second.socket) return;
    it->second.socket->send(wire::encode_line(message));
  }

  /// The name that this runner wants. Empty: the runner is gone.
  [[nodiscard]] std::string name_of(names::RunnerId runner) const;
  /// See RunnerHello::vips.
  [[nodiscard]] const std::vector<std::string>& vips_of(names::RunnerId runner) const {
    return connections_.at(runner).vips;
  }

  /// The last report of this runner. Empty: the runner has sent none.
  [[nodiscard]] names::Report report_of(names::RunnerId runner) const;
  /// When the runner's service entered its current state. See wire::RunnerStatus::state_ms.
  [[nodiscard]] Instant state_since(names::RunnerId runner) const {
    return connections_.at(runner).state_since;
  }
  /// See RunnerHello::stays.
  [[nodiscard]] bool stays(names::RunnerId runner) const { return connections_.at(runner).stays; }
  /// How many times the runner has entered the state `failing`.
  [[nodiscard]] std::uint64_t failures_of(names::RunnerId runner) const {
    return connections_.at(runner).failures;
  }

  [[nodiscard]] const ProgramLog& programs() const { return programs_; }

  /// The latest refusal of a program that uses the library. Any local user can cause one, so no
  /// other is kept. None: there has been none within `refusal_note_time`.
  [[nodiscard]] std::optional<wire::Note> refusal_note() const;

  /// A refused program retries every 5 s, so this allows for one late attempt.
  static constexpr Duration refusal_note_time = std::chrono::seconds{12};
  /// The limit on active and waiting runners combined. Further runners are refused.
  static constexpr std::size_t runners_max = 2 * names::names_max;
  /// The limit on connections that have not sent a hello yet. Beyond it, the oldest is closed.
  static constexpr std::size_t awaiting_hello_max = 32;
  /// A connection that has sent no hello within this time is closed.
  static constexpr Duration hello_timeout = std::chrono::seconds{5};
  /// After a runner with an on-duck hook dies, a new runner must connect within `restart_timeout`
  /// and run the hook within `hook_timeout`. Until these timeouts expire, no other machine can
  /// acquire the name.
  static constexpr Duration restart_timeout = std::chrono::seconds{5};
  static constexpr Duration hook_timeout = std::chrono::minutes{5};
  /// The supported versions of the runner protocol.
  static constexpr names::RunnerProtocolRange versions{};

 private:
  /// A runner's connection. If the runner exits during its turn, this object is kept until another
  /// machine can safely acquire the name.
  struct Connection {
    /// Null if the runner disconnected while holding its name.
    std::unique_ptr<net::LocalConnection> socket;
    bool is_runner = false;       ///< The runner has sent its hello, and on_attach accepted it.
    bool is_job_client = false;   ///< See RunnerHello::records.
    bool is_report_only = false;  ///< The user must not hold the name, so requests are ignored.
    bool wants_notices = false;
    names::RunnerNotice notice{};  ///< The last notice sent.
    net::Timer timer{};      ///< The hello deadline, or the next poll after the runner has exited.
    names::Report report{};  ///< The runner's last report.
    Instant state_since{};   ///< When the service became running, waiting or down.
    std::uint64_t failures = 0;  ///< See failures_of().
    /// The runner is a program that uses the library. It sends no reports, so the node generates
    /// them.
    bool is_library = false;
    bool stays = false;               ///< See RunnerHello::stays.
    bool blocks = false;              ///< RunnerRequest::blocks, from the runner's last request.
    std::string name{};               ///< The name that the runner wants.
    std::vector<std::string> vips{};  ///< See RunnerHello::vips.
    /// Identifies the runner's processes. It contains no PIDs if this node cannot see the runner's
    /// process.
    os::RunMarker run{};
    std::optional<Token> token{};  ///< The token of the turn that the runner might have begun.
    Instant asked_at{};            ///< When the runner's last request was read.
    Instant until{};               ///< When the runner's last lease expires.
    Duration promise{0};           ///< The promise that came with that lease.
    Duration delay{0};             ///< See RunnerHello::delay.
    /// The turn that a program that uses the library had when its connection closed.
    std::optional<Token> abandoned{};
    /// True if no virtual IP can outlive that lease, because the service has no virtual IP or the
    /// address is guarded.
    bool frees_vip = false;
    /// Kills the runner's leftover processes. Set only if the runner died during its turn.
    std::optional<os::OrphanReaper> reaper{};
    bool has_hook = false;  ///< The runner has an on-duck hook, which must run after its turn.
    /// A descriptor for the runner's process. Open only if all the runner's work stops when that
    /// process exits.
    Descriptor process{};
    /// True if the runner's last request was `waits`, or its last report was `unready`. A runner
    /// sends these only after its hook has succeeded and no process from an earlier run is left.
    bool is_clean = false;
    Instant ended_at{};  ///< When the connection closed during the runner's turn.
  };

  void listen();
  void accept(std::unique_ptr<net::LocalConnection> socket);
  void read(names::RunnerId from, std::string_view text);
  void greet(names::RunnerId who, const names::RunnerHello& hello);
  void send_hello(names::RunnerId to, const std::optional<std::string>& refused);
  [[nodiscard]] std::optional<std::string> why_unauthorised(const net::LocalConnection& socket,
                                                            const names::RunnerHello& hello) const;

  void end(names::RunnerId which);
  void poll_leftovers(names::RunnerId which, Duration backoff);
  void poll_process(names::RunnerId which, Duration backoff);
  void set_report(Connection& runner, names::Report report) const;
  void set_problem(Connection& runner, const names::Problem& problem);
  void set_state(Connection& runner, names::ServiceState state, std::string why = {}) const;
  [[nodiscard]] const Connection* successor_of(const Connection& dead) const;
  [[nodiscard]] bool is_hook_pending(const Connection& dead) const;
  void forget(names::RunnerId which);
  void report_programs();

  const Context& context_;
  NodeId me_;
  Listener listener_;
  std::string cluster_;
  std::unique_ptr<net::LocalServer> server_;
  std::string path_;         ///< The socket's path. Empty: no path was usable.
  net::Timer listen_timer_;  ///< Retries listening on a preferred path.
  std::map<names::RunnerId, Connection> connections_;
  std::uint64_t last_id_ = 0;     ///< The newest RunnerId.
  std::size_t runner_count_ = 0;  ///< The number of connections with `is_runner`.
  ProgramLog programs_;
  net::Timer programs_timer_;  ///< Calls report_programs().
  wire::Note refusal_;         ///< See refusal_note().
  Instant refusal_until_;      ///< When `refusal_` is no longer shown.
};

}  // namespace duckduckgoose::node
