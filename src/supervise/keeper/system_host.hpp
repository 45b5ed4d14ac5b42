#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "log/log.hpp"
#include "os/liveness.hpp"
#include "os/workload.hpp"
#include "supervise/keeper/keeper.hpp"

/// The process that watches a node. KeeperCore makes the decisions, Keeper performs its effects,
/// and run_keeper() makes the system calls. The keeper is single-threaded, resolves no host names
/// and implements no protocol. See docs/internals/safety.md.
namespace duckduckgoose::keeper {

/// The main function of the child process. `socket` is its end of the socketpair to the keeper.
using NodeMain = std::function<int(int socket, os::SharedLiveness liveness)>;

/// Starts a node in a child process and becomes its keeper. The child calls `node_main` with its
/// end of the socketpair, and exits with the result. The parent returns once the node and
/// everything that the goose started are dead, and the voters have been told. It returns the node's
/// exit code, or 128 plus the number of the signal that killed it.
///
/// `workload` defines the programs that the node can start while it is the goose. If it has a
/// command, the keeper forwards SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 and SIGWINCH to that command.
///
/// `log` must neither start a thread nor block on its reader.
///
/// SIGINT and SIGTERM stop the node, and so do SIGHUP and SIGQUIT if there is no command. A SIGINT
/// during a stop kills the node. If `ignore` is set, SIGHUP and SIGUSR1 call that function and have
/// no other effect.
///
/// Call this before starting any thread. If a process or descriptor cannot be created, it prints
/// the reason to standard error and returns 71.
[[nodiscard]] int run_keeper(std::optional<os::Workload> workload, Log& log,
                             const NodeMain& node_main,
                             const std::function<void(int signal)>& ignore = {},
                             LogPhrases phrases = {});

}  // namespace duckduckgoose::keeper
