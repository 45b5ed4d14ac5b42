#include "runner/run.hpp"

#include <algorithm>
#include <csignal>
#include <span>

#include "log/log.hpp"
#include "os/memory.hpp"
#include "os/process/program.hpp"
#include "runner/runner_process.hpp"

namespace duckduckgoose::runner {

ProcessExit run(const Settings& settings) {
  // The binary's pages are shared with the keeper and the node. If they had to be paged back in
  // under memory pressure, this process would renew its lease too late.
  static_cast<void>(os::lock_memory(false));
  if (const auto warning = os::swap_warning()) Log{settings.log}.info("memory", *warning);
  net::Loop loop;
  ProcessExit ended;
  RunnerProcess process{loop, settings, [&](ProcessExit why) {
                          ended = std::move(why);
                          loop.stop();
                        }};
  // The keeper receives the signals too, and kills this process on the second signal.
  std::span<const int> ignored;
  if (settings.on_ignored_signal && !settings.keeper) ignored = os::reopen_signals;
  loop.on_signal(
      [&](int signal) {
        if (std::ranges::find(ignored, signal) != ignored.end())
          return settings.on_ignored_signal(signal);
        process.stop();
      },
      ignored);
  process.start();
  loop.run();
  return ended;
}

}  // namespace duckduckgoose::runner
