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
/// replace the system with a fake. Starting programs is not part of it: os::Containment does that.
/// No call blocks.
class Host {
 public:
  virtual ~Host() = default;

  [[nodiscard]] virtual Instant now() const = 0;
  /// The process id of the keeper.
  [[nodiscard]] virtual pid_t id() const = 0;

  /// The next signal that this process has got. None: no signal is pending.
  [[nodiscard]] virtual std::optional<int> next_signal() = 0;

  /// The next message of the node, which is valid until the next call. None: no message waits.
  [[nodiscard]] virtual std::optional<std::string_view> next_message() = 0;

  /// A child of this process that has ended: its node, or a program of the goose.
  struct Death {
    pid_t process = 0;
    int exit_code = 0;            ///< After a signal the code is 128 plus the signal's number.
    std::optional<int> signal{};  ///< The signal that killed the child. None: the child exited.
  };
  /// Reaps a child, and so proves its death. None: no other child has ended.
  [[nodiscard]] virtual std::optional<Death> next_death() = 0;

  /// The memory that the keeper shares with its node.
  [[nodiscard]] virtual os::Liveness& liveness() = 0;

  /// Sends a message to the node, if the node still reads.
  virtual void tell(const FromKeeper& message) = 0;
  virtual void kill_node() = 0;

  /// Writes one sentence to the log.
  virtual void say(const std::string& message) = 0;
  /// Logs a change of state in the keeper.
  virtual void trace(const Transition& /*transition*/) {}

  /// Keeps the proof of the node's death until it is needed. Returns the number of voters to which
  /// the proof can be sent.
  virtual std::size_t prepare(Proof proof) = 0;
  /// Begins to send the proof to the voters.
  virtual void release() = 0;
  /// The progress of sending the proof of the node's death, since the last call of told().
  struct Told {
    std::size_t taken = 0;    ///< The voters that have accepted the proof.
    std::size_t settled = 0;  ///< The voters that have accepted the proof or cannot be reached.
  };
  /// Goes on sending the proof, as far as that is possible without waiting.
  [[nodiscard]] virtual Told told() = 0;

  /// Keeper::run_once() is to be called at this time, or earlier if something happens. None: only
  /// if something happens.
  virtual void wake_at(std::optional<Instant> at) = 0;
};

}  // namespace duckduckgoose::keeper
