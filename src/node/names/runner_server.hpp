#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "names/name_agent.hpp"
#include "names/runner_protocol.hpp"
#include "net/local.hpp"
#include "node/context/context.hpp"
#include "os/process/orphan_reaper.hpp"

namespace duckduckgoose::node {

/// The lines to the runners of this machine, over a local socket. docs/protocol.md says what
/// travels on them. Any user of the machine can connect, so each runner is checked, and there is a
/// limit for everything.
///
/// If a runner dies while it has a name, its command may still run. Mostly the keeper of the runner
/// kills all that is left, and says so. If the keeper has died as well, this node kills it, as far
/// as it can see and may kill it. Until then it asks for the name in the place of the runner, so no
/// other machine gets it.
class RunnerServer {
 public:
  /// The owner may call send() from inside of them.
  struct Listener {
    /// A runner wants a name, and is allowed to. Returns why this node does not speak for it; none:
    /// it does.
    std::function<std::optional<std::string>(names::RunnerId, const names::RunnerHello&)> on_come;
    std::function<void(names::RunnerId, const names::RunnerRequest&)> on_ask;
    std::function<void(names::RunnerId)> on_leave;  ///< Only after on_come has returned none.
  };

  /// `me`: this node. If no path can be listened at, runners find no node, and the log says why.
  RunnerServer(const Context& context, NodeId me, Listener listener);
  RunnerServer(const RunnerServer&) = delete;
  RunnerServer& operator=(const RunnerServer&) = delete;

  /// The name of this node's cluster, for the runners that come from now on.
  void set_cluster(const std::string& name) { cluster_ = name; }
  /// To be called with each answer to a runner.
  void send(names::RunnerId to, const names::RunnerResponse& told);
  void send(names::RunnerId to, const names::RunnerWakeup& call);
  /// Sends an answer that only tells where the name is.
  void tell(names::RunnerId to, const names::RunnerResponse& told);

  /// The name that this runner wants. Empty: it has gone.
  [[nodiscard]] std::string name_of(names::RunnerId runner) const;

  /// The last report of this runner. Empty: it has said nothing.
  [[nodiscard]] names::Report report_of(names::RunnerId runner) const;

  /// Runners with a name or without. One more is refused.
  static constexpr std::size_t runners_max = 2 * names::names_max;
  /// Connections that have not said hello yet. If there is one more, the oldest one is cut.
  static constexpr std::size_t strangers_max = 32;
  static constexpr Duration hello_time = std::chrono::seconds{5};
  /// After a runner with an on-duck hook has died, the next one has to come within this time, and
  /// to run the hook within the second one. Until then no other machine gets the name.
  static constexpr Duration return_time = std::chrono::seconds{5};
  static constexpr Duration hook_time = std::chrono::minutes{5};
  /// The version of the line that this release speaks.
  static constexpr names::RunnerProtocolRange versions{};

 private:
  struct Connection {
    std::unique_ptr<net::LocalConnection> line;
    bool is_runner = false;  ///< It has said hello, and on_come has taken it.
    net::Timer timer{};      ///< Ends it if it says no hello.
    names::Report report{};  ///< The last one.
    std::string name{};
    os::RunMarker run{};                     ///< Without ids if this node cannot see its process.
    std::optional<Token> token{};            ///< Of the turn that it may have begun.
    std::optional<os::OrphanReaper> rest{};  ///< Set when it has died in its turn.
    bool has_hook = false;                   ///< See names::RunnerHello::hook.
    Descriptor process{};   ///< Only if all work of the runner ends with its process.
    bool is_clean = false;  ///< It waits for the name, so nothing of an earlier run is left.
    Instant ended{};        ///< When it has ended in its turn. Then `line` is not set any more.
  };

  void listen();
  void accept(std::unique_ptr<net::LocalConnection> line);
  void read(names::RunnerId from, std::string_view text);
  void greet(names::RunnerId who, const names::RunnerHello& hello);
  void say_hello(names::RunnerId to, const std::optional<std::string>& refused);
  [[nodiscard]] std::optional<std::string> why_not(const net::LocalConnection& line,
                                                   const std::string& name) const;
  void write(names::RunnerId to, const std::string& text);
  void end(names::RunnerId which);
  void poll_remaining(names::RunnerId which, Duration delay);
  void poll_process(names::RunnerId which, Duration delay);
  [[nodiscard]] bool owes_hook(const Connection& dead) const;
  void forget(names::RunnerId which);

  const Context& context_;
  NodeId me_;
  Listener listener_;
  std::string cluster_;
  std::unique_ptr<net::LocalServer> server_;
  std::string path_;   ///< Where it listens. Empty: nowhere.
  net::Timer better_;  ///< For the next try to listen at a better path.
  std::map<names::RunnerId, Connection> connections_;
  std::uint64_t last_ = 0;
  std::size_t runners_ = 0;
};

}  // namespace duckduckgoose::node
