#pragma once

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/state_machine.hpp"
#include "base/types.hpp"
#include "os/liveness.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// The interface through which a Keeper uses the operating system, so that the simulator can
/// replace the system with a fake. Programs are started through os::Containment instead. No call
/// blocks.
class Host {
 public:
  virtual ~Host() = default;

  [[nodiscard]] virtual Instant now() const = 0;
  /// The keeper's PID.
  [[nodiscard]] virtual pid_t id() const = 0;

  /// The next pending signal. None: there is none.
  [[nodiscard]] virtual std::optional<int> next_signal() = 0;

  /// The next message from the node, valid until the next call. None: no message is pending.
  [[nodiscard]] virtual std::optional<std::string_view> next_message() = 0;

  /// A child process that has terminated: the node, or one of the goose's programs.
  struct ChildExit {
    pid_t process = 0;
    int exit_code = 0;            ///< If killed by a signal: 128 plus the signal number.
    std::optional<int> signal{};  ///< The signal that killed the child. None: the child exited.
  };
  /// Reaps a child, which proves its death. None: there is no child to reap.
  [[nodiscard]] virtual std::optional<ChildExit> reap_child() = 0;

  /// The memory that the keeper shares with its node.
  [[nodiscard]] virtual os::Liveness& liveness() = 0;

  /// Sends a message to the node, if it is still reading.
  virtual void notify(const FromKeeper& message) = 0;
  virtual void kill_node() = 0;

  /// Writes one sentence to the log.
  virtual void log_error(const std::string& message) = 0;
  /// Logs one of the keeper's state changes.
  virtual void trace(const Transition& /*transition*/) {}

  /// Stores the proof of the node's death until it is needed. Returns the number of voters that it
  /// can be sent to.
  virtual std::size_t set_proof(Proof proof) = 0;
  /// Starts sending the proof to the voters.
  virtual void start_release() = 0;
  /// The progress made in sending the proof since the last call to resume_release().
  struct Progress {
    std::size_t accepted = 0;  ///< The voters that have accepted the proof.
    std::size_t settled = 0;   ///< The voters that have accepted the proof or cannot be reached.
  };
  /// Continues sending the proof as far as possible without blocking.
  [[nodiscard]] virtual Progress resume_release() = 0;

  /// Schedules Keeper::run_once() for this time, or earlier if an event arrives. None: run it only
  /// when an event arrives.
  virtual void wake_at(std::optional<Instant> at) = 0;
};

}  // namespace duckduckgoose::keeper
