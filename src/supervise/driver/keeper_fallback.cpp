#include "supervise/driver/keeper_fallback.hpp"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <utility>

#include "os/process/command_line.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::supervise {

constexpr Duration poll_interval_max = std::chrono::milliseconds{20};

KeeperFallback::KeeperFallback(net::Loop& loop, Log& log, const WorkloadSettings& workload,
                               std::string owner,
                               std::function<void(const Supervisor::Event&)> on_event)
    : loop_{loop},
      log_{log},
      workload_{workload},
      owner_phrase_{std::move(owner)},
      on_event_{std::move(on_event)},
      watchdog_{workload.programs.containment},
      vip_release_{workload.programs.addresses} {}

void KeeperFallback::disarm() {
  watchdog_.disarm();
  killing_since_.reset();
  timer_.cancel();
}

void KeeperFallback::kill() {
  const Instant now = net::Loop::now();
  const bool are_dead = watchdog_.kill();
  if (are_dead && vip_release_.begin(now)) {
    close_addresses();
    return on_event_(Supervisor::AllKilled{workload_.programs.containment.living_chooser() == 0});
  }
  if (!killing_since_) killing_since_ = now;
  const Duration since = now - *killing_since_;
  if (since >= keeper::kill_timeout) on_event_(keeper::WorkUnkillable{});
  if (since >= std::chrono::seconds{1}) {
    const std::string why = are_dead                    ? "a virtual IP cannot be removed"
                            : watchdog_.has_survivors() ? "a process survived SIGKILL"
                                                        : "its processes are still being killed";
    log_.repeat(LogLevel::warn, "keeper", why,
                "cannot finish cleaning up after " + owner_phrase_ + ": " + why, now);
  }
  timer_ = loop_.timer_at(now + std::clamp<Duration>(since, first_poll_delay, poll_interval_max),
                          [this] { kill(); });
}

/// Connections to the virtual IPs are reset only once another machine has the addresses, so the
/// fallback does not wait for the reset.
void KeeperFallback::close_addresses() {
  const Instant now = net::Loop::now();
  vip_release_.resume(now);
  if (!vip_release_.is_in_progress()) return;
  release_timer_ =
      loop_.timer_at(now + os::VipRelease::poll_interval, [this] { close_addresses(); });
}

void KeeperFallback::run_hook(const std::vector<std::string>& variables) {
  os::adopt_orphans();
  const auto hook =
      workload_.programs.containment.start({.argv = os::shell_argv(workload_.programs.on_duck),
                                            .environment = os::environment_with(variables),
                                            .keeps_descriptors = false});
  if (!hook) return on_hook_exit(hook.error());
  hook_pid_ = *hook;
  on_event_(keeper::LastHookBegan{});
  watch_hook(net::Loop::now() + workload_.stop_timeout);
}

void KeeperFallback::watch_hook(Instant limit) {
  const Instant now = net::Loop::now();
  const auto ended = os::Containment::reap(hook_pid_);
  if (!ended && now < limit) {
    timer_ = loop_.timer_at(now + first_poll_delay, [this, limit] { watch_hook(limit); });
    return;
  }
  clean_up_after_hook(ended, now + keeper::kill_timeout);
}

/// On a busy machine, a killed process can take longer to exit than the event loop can wait.
void KeeperFallback::clean_up_after_hook(std::optional<int> ended, Instant limit) {
  const os::Containment& containment = workload_.programs.containment;
  if (!containment.kill_all(getpid(), 0, poll_interval_max)) {
    const Instant now = net::Loop::now();
    if (now >= limit) return on_hook_exit("it could not be killed");
    timer_ = loop_.timer_at(now + poll_interval_max,
                            [this, ended, limit] { clean_up_after_hook(ended, limit); });
    return;
  }
  const int exit_code = ended.value_or(exit_code::signalled + SIGKILL);
  // If the keeper wakes up, it kills every process in the control group, including this hook.
  const bool by_keeper =
      ended && exit_code == exit_code::signalled + SIGKILL && containment.living_chooser() != 0;
  on_hook_exit(
      to_hook_failure(exit_code, ended ? std::nullopt : std::optional{workload_.stop_timeout}),
      by_keeper);
}

void KeeperFallback::on_hook_exit(const HookFailure& failure, bool was_interrupted) {
  hook_pid_ = 0;
  on_event_(Supervisor::HookExited{
      .failure = failure,
      .was_interrupted = was_interrupted,
      .keeper_is_dead = workload_.programs.containment.living_chooser() == 0});
}

}  // namespace duckduckgoose::supervise
