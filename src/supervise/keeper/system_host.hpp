#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "log/log.hpp"
#include "os/job.hpp"
#include "os/liveness.hpp"
#include "supervise/keeper/keeper.hpp"

/// The process that watches a node. KeeperCore decides, Keeper carries out its effects, and
/// keep() makes the system calls. The keeper has no threads, resolves no names and speaks no
/// protocol. See docs/safety.md.
namespace duckduckgoose::keeper {

/// The main function of the child process. `socket` is its end of the socketpair to the keeper.
using BeNode = std::function<int(int socket, os::SharedLiveness liveness)>;

/// Starts a node in a child process, and becomes its keeper. The child calls `be_node` with its end
/// of the socket to the keeper, and exits with the code that `be_node` returns. The parent returns
/// when the node is dead, all that the goose has started is dead, and the voters have been told. It
/// returns the exit code of the node, or 128 and the number of the signal that killed it.
///
/// `job` has the programs that the node may start while it is the goose. If the job has a command,
/// the keeper forwards SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 and SIGWINCH to the command.
///
/// `log` must not start a thread, and must not wait for its reader.
///
/// SIGINT and SIGTERM stop the node, and so do SIGHUP and SIGQUIT if there is no command. A SIGINT
/// during a stop kills the node. If `ignore` is set, SIGHUP and SIGUSR1 only call `ignore`.
///
/// Call this before any thread is started. If the operating system refuses a process or a
/// descriptor, the result is 71, and one sentence on standard error says why.
[[nodiscard]] int keep(std::optional<os::Job> job, Log& log, const BeNode& be_node,
                       const std::function<void(int signal)>& ignore = {}, LogNames words = {});

}  // namespace duckduckgoose::keeper
