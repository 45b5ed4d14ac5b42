#pragma once

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"
#include "os/liveness.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {

/// The system as a keeper sees it. Here are all calls of a Keeper that a simulator must answer in
/// another way, except those for the programs of the goose, which os::Containment starts. No call
/// waits.
class Host {
 public:
  virtual ~Host() = default;

  [[nodiscard]] virtual Instant now() const = 0;
  /// Of this process.
  [[nodiscard]] virtual pid_t id() const = 0;

  /// The next signal that this process has got. None: there is no other one.
  [[nodiscard]] virtual std::optional<int> next_signal() = 0;

  /// The next message of the node, until the next call. None: there is no other one.
  [[nodiscard]] virtual std::optional<std::string_view> next_message() = 0;

  /// A child of this process that has ended: its node, or a program of the goose.
  struct Death {
    pid_t process = 0;
    int exit_code = 0;            ///< As in a shell.
    std::optional<int> signal{};  ///< The signal that killed it.
  };
  /// Reaps a child, and so proves its death. None: no other child has ended.
  [[nodiscard]] virtual std::optional<Death> next_death() = 0;

  [[nodiscard]] virtual os::Liveness& liveness() = 0;

  /// Sends a message to the node, if the node still reads.
  virtual void tell(const keeper::FromKeeper& message) = 0;
  virtual void kill_node() = 0;

  /// Writes one sentence to the log.
  virtual void say(const std::string& message) = 0;

  /// Keeps the proof of the node's death until it is needed. Returns how many voters can be told.
  virtual std::size_t prepare(keeper::Proof proof) = 0;
  /// Begins to send the proof to these voters.
  virtual void release() = 0;
  /// The voters that are done since the last call.
  struct Told {
    std::size_t taken = 0;
    std::size_t settled = 0;  ///< They have taken the proof, or cannot be reached.
  };
  [[nodiscard]] virtual Told told() = 0;

  /// The keeper wants its next turn at this time, or earlier if something happens. None: only if
  /// something happens.
  virtual void wake_at(std::optional<Instant> at) = 0;
};

}  // namespace duckduckgoose::keeper
