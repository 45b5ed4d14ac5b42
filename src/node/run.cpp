#include <algorithm>
#include <csignal>
#include <span>
#include <string>

#include "log/log.hpp"
#include "net/server.hpp"
#include "node/node.hpp"
#include "node/peers/peers.hpp"
#include "os/memory.hpp"
#include "os/open_files.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::node {

ProcessExit run(const Settings& settings) {
  os::raise_open_files_max(Peers::links_max + net::ServerLimits{}.connections_max +
                           net::files_reserved);
  if (const auto kept = os::lock_memory(settings.secret_file.has_value()); !kept) {
    Log{settings.log}.info(
        "memory",
        "cannot lock the binary in memory, so the node might stall under memory pressure: " +
            kept.error());
  }
  if (const auto warning = os::swap_warning()) Log{settings.log}.info("memory", *warning);
  net::Loop loop;
  ProcessExit ended;
  const auto end = [&](ProcessExit failure) {
    ended = std::move(failure);
    loop.stop();
  };
  auto node = Node::start(loop, settings);
  if (!node) return node.error();
  node->on_end(end);
  int signals = 0;
  // If there is a keeper, it ignores these signals for both processes.
  std::span<const int> ignored;
  if (settings.ignore && !settings.keeper) ignored = os::reopen_signals;
  const auto on_signal = [&](int signal) {
    if (std::ranges::find(ignored, signal) != ignored.end()) return settings.ignore(signal);
    // A keeper receives the signals too, and kills the node on the second signal.
    if (++signals == 1 || settings.keeper) return node->stop();
    const std::string name = signal == SIGINT ? "SIGINT" : "SIGTERM";
    end({exit_code::signalled + signal,
         "received a second signal (" + name + "); exiting immediately"});
  };
  loop.on_signal(on_signal, ignored);
  loop.run();
  return ended;
}

}  // namespace duckduckgoose::node
