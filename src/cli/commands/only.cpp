#include "cli/commands/commands.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "cli/client/client.hpp"
#include "cli/client/name_status.hpp"
#include "config/node_files.hpp"
#include "config/workload.hpp"
#include "net/address.hpp"
#include "net/loop.hpp"
#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/memory.hpp"
#include "os/ports.hpp"
#include "os/process/containment.hpp"
#include "os/process/controlling_terminal.hpp"
#include "os/process/priority.hpp"
#include "os/process/watchdog_process.hpp"
#include "supervise/keeper_core/keeper_core.hpp"
#include "wire/address.hpp"
#include "wire/error.hpp"
#include "wire/request.hpp"

namespace duckduckgoose::cli {
namespace {

using namespace std::chrono_literals;

constexpr Duration first_query_timeout = 5s;
constexpr Duration renew_retry_delay = 20ms;
/// An upper bound on the clock skew between machines, and therefore on the difference between the
/// start times of their cron jobs.
constexpr Duration cron_skew_max = 1s;

/// True if a retry cannot help, because the caller is not allowed to request a hold or has
/// contacted the wrong node.
bool is_final(unsigned http_status) { return http_status == 403 || http_status == 421; }

/// A hold on the contacted node's leadership: no other node can become the goose before `until`.
/// With a name, the hold applies to that service instead: no other machine can get it.
class Hold {
 public:
  Hold(TargetNode node, std::string name) : node_{std::move(node)}, name_{std::move(name)} {}

  /// Requests the first hold, which is timed from before the request was sent. Returns false if the
  /// node is a duck. Fails if the node does not respond, has no contact with a goose, or is the
  /// goose but grants no hold; the program might then not run anywhere. Does not wait for a goose,
  /// because by the time the program started here, it might already have run on another machine.
  Expected<bool> acquire() {
    const auto not_run = [&](const std::string& why) {
      return refuse(exit_code::try_again, "did not run the command: {}", why);
    };
    const auto first = fetch_status(node_, name_);
    if (!first && !name_.empty() && first.error().exit_code == exit_code::no) {
      return not_run(why_not_a_service(node_, name_)
                         .value_or("no machine is running " + name_ + " or waiting to run it"));
    }
    if (!first) return std::unexpected(first.error());
    status_ = first->status;
    if (!status_.goose && status_.disabled) return not_run(name_ + " is disabled");
    if (!status_.goose) {
      const std::string why = status_.cause.empty() ? "" : " (" + status_.cause + ")";
      return not_run((name_.empty() ? status_.address + " sees no goose"
                                    : name_ + " is not active on any machine") +
                     why);
    }
    if (status_.mode != wire::Mode::goose || !status_.token) {
      const auto* const goose = status_.find(status_.goose->id);
      const bool is_lost = goose != nullptr && !goose->connected;
      if (is_lost) return not_run(status_.address + " has no contact with the goose");
      warn_of_change();
      return false;
    }
    if (status_.promise_ms.value_or(0) == 0) {
      return std::unexpected(malformed_response(node_, "the status has no promise_ms field"));
    }
    const bool is_held = renew(node_.timeout);
    if (final_error_) return std::unexpected(*final_error_);
    if (!is_held) {
      return not_run(status_.address + (name_.empty()
                                            ? " is the goose but might be about to hand over"
                                            : " is the active machine for " + name_ +
                                                  ", but the service might be about to move"));
    }
    return true;
  }

  /// Extends the hold. Returns false if the node granted none; the previous hold remains valid.
  bool renew(Duration timeout) {
    const Instant sent = net::Loop::now();
    const std::uint64_t wanted = *status_.promise_ms;
    const auto response = send_request({node_.address, timeout, node_.credentials}, "POST",
                                       with_node_check(node_, wire::service_path(name_, "/hold")),
                                       wire::to_json(wire::HoldRequest{wanted}));
    if (response && is_final(response->status)) final_error_ = response_error(node_, *response);
    const auto held = response ? wire::parse_name_status(name_, response->body)
                               : std::unexpected(wire::WireError{});
    const bool had_full_hold = std::exchange(has_full_hold_, false);
    if (held && proves_takeover(*held)) {
      const Duration stop_time = keeper::grace_default(promise_) + keeper::kill_margin(promise_);
      until_ = std::min(until_, net::Loop::now() + stop_time);
      is_superseded_ = true;
    }
    if (!held || held->token != status_.token || held->held_for_ms.value_or(0) == 0) {
      is_leaving_ = is_leaving_ || (held && is_planned(*held, had_full_hold));
      return false;
    }
    is_leaving_ = false;
    has_full_hold_ = *held->held_for_ms >= wanted;
    // If the node's promise has increased, the new value takes effect with the next hold, because
    // this hold was requested with the old value.
    promise_ = std::chrono::milliseconds{std::min(wanted, held->promise_ms.value_or(wanted))};
    status_.promise_ms = held->promise_ms.value_or(wanted);
    until_ = std::max(until_, sent + std::chrono::milliseconds{*held->held_for_ms});
    return true;
  }

  /// Why the hold ended, as a clause.
  [[nodiscard]] std::string why_lost() const {
    if (is_superseded_) return "another machine has already taken over";
    if (!is_leaving_) {
      return "this machine's lease could not be renewed, so another machine might take over";
    }
    if (name_.empty()) {
      return status_.address +
             " is handing over to another node, for example because of `cordon`, `handover` or a "
             "shutdown";
    }
    return name_ + " is stopping on " + status_.address +
           ", for example because of `cordon`, `handover` or `disable`";
  }

  [[nodiscard]] Instant until() const { return until_; }
  /// The promise with which the last hold was requested, or the node's promise if that is shorter.
  [[nodiscard]] Duration promise() const { return promise_; }
  [[nodiscard]] std::vector<std::string> variables() const {
    std::vector<std::string> variables = wire::environment_of(status_);
    if (!name_.empty()) variables.push_back("DUCK_NAME=" + name_);
    if (!name_.empty()) variables.push_back(os::beside_variable(name_));
    return variables;
  }

 private:
  /// True if another machine has a later token. During a hold, that is possible only if this
  /// machine's clock has stopped, as in a paused VM (docs/protocol.md, rule N16).
  [[nodiscard]] bool proves_takeover(const wire::NameStatus& status) const {
    return status.mode != wire::Mode::goose && status.goose &&
           status.cluster_id == status_.cluster_id && status.token > status_.token;
  }

  /// True if the node declined a hold although its lease is not about to expire. A service might
  /// have stopped already and so report no lease. For a service, this therefore checks whether the
  /// previous hold was granted in full.
  [[nodiscard]] bool is_planned(const wire::NameStatus& status, bool had_full_hold) const {
    if (!name_.empty()) return had_full_hold;
    return status.token == status_.token &&
           3 * status.lease_ms.value_or(0) > 2 * status.promise_ms.value_or(0);
  }

  /// Warns if the job might not run anywhere. Suppose that cron starts it on n1 and n2 at the same
  /// time. If n1 has already stepped down but n2 is still a duck, neither machine runs the program.
  /// Only n1 can detect this.
  void warn_of_change() const {
    const auto ago = status_.was_goose_ms;
    if (!ago || std::chrono::milliseconds{*ago} >= cron_skew_max) return;
    const std::string what = name_.empty() ? "was the goose" : "was running " + name_;
    print_error(fmt::format(
        "the command might not have run on any machine: {} {} until {} ms ago, and {} might have "
        "skipped the command just before taking over",
        status_.address, what, *ago, status_.goose->address.value_or("the next goose")));
  }

  TargetNode node_;
  std::string name_;  ///< Empty: the hold is on the cluster's leadership.
  wire::NameStatus status_;
  Duration promise_{0};
  Instant until_;
  bool has_full_hold_ = false;  ///< The last request got a full-length hold.
  bool is_leaving_ = false;     ///< The node declined a hold although it had a lease.
  bool is_superseded_ = false;  ///< A response has proved that another machine has taken over.
  std::optional<CommandError> final_error_;  ///< Set if a retry cannot help.
};

/// The program that `only` runs, from its start until all its processes are dead. If this process
/// is killed or stopped, a watchdog process kills them when the hold expires.
class Run {
 public:
  Run(os::Containment containment, Descriptor signals, const Hold& hold,
      std::span<char* const> main_args)
      : containment_{std::move(containment)},
        signals_{std::move(signals)},
        watchdog_{containment_, watchdog_deadline(hold), main_args} {}
  ~Run() { containment_.remove(); }
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

  [[nodiscard]] bool start(const os::Program& program) {
    const auto started = containment_.start(program);
    if (started) process_ = *started;
    return started.has_value();
  }

  /// Call this after each renewal of the hold.
  void extend_watchdog(const Hold& hold) const { watchdog_.postpone(watchdog_deadline(hold)); }

  /// True if the watchdog killed the program because this process was late.
  [[nodiscard]] bool was_late(const Hold& hold) const {
    return exit_code_ == exit_code::signalled + SIGKILL &&
           net::Loop::now() >= watchdog_deadline(hold);
  }

  /// Waits until the program exits or `time` is reached, forwarding signals in the meantime.
  /// Returns true if it exited.
  bool ends_before(Instant time) {
    for (;;) {
      read_signals();
      static_cast<void>(pipeline_.resume());  // Each renewal of the hold leads here again.
      reap();
      const Duration left = time - net::Loop::now();
      if (has_ended() || left <= 0us) return has_ended();
      pollfd wait{.fd = signals_.get(), .events = POLLIN, .revents = 0};
      // poll(2)'s clock can be up to 8% slower than ours (docs/internals/decisions.md, "One
      // clock").
      const auto part = std::chrono::ceil<std::chrono::milliseconds>(left * 9 / 10);
      poll(&wait, 1, static_cast<int>(part.count()));
    }
  }

  void end() {
    is_terminating_ = true;
    os::Containment::signal(process_, SIGTERM);
  }
  /// Names the processes that the program left running when it exited on its own. Empty: none.
  [[nodiscard]] std::string leftovers() const {
    const bool has_any = !is_terminating_ && (containment_.has_orphans({watchdog_.id()}) ||
                                              containment_.left_orphans(process_));
    return has_any ? containment_.orphan_names({watchdog_.id()}) : "";
  }
  /// Kills all of the program's processes and waits for them to die, if the kernel can kill them.
  void kill_all() {
    if (!exit_code_ || os::Containment::has_group(process_)) {
      os::Containment::signal(process_, SIGKILL);
    }
    static_cast<void>(containment_.kill_all(getpid(), 0, keeper::kill_timeout));
    reap();
  }
  [[nodiscard]] std::optional<int> exit_code() const { return exit_code_; }
  /// The signal that an operator sent to stop the program. The program must then exit before the
  /// hold expires.
  [[nodiscard]] std::optional<int> stop_signal() const { return stop_signal_; }

 private:
  /// The time at which the watchdog kills the program. It is slightly later than this process's own
  /// deadline.
  [[nodiscard]] static Instant watchdog_deadline(const Hold& hold) {
    return keeper::KillDeadlines{hold.until(), hold.promise()}.watchdog_thread;
  }

  /// A shell dies immediately on SIGTERM, but its children still need time to finish.
  [[nodiscard]] bool has_ended() const {
    return exit_code_ && !(is_terminating_ && os::Containment::has_group(process_));
  }
  void read_signals() {
    signalfd_siginfo signal{};
    while (read(signals_.get(), &signal, sizeof signal) == sizeof signal) {
      const int number = static_cast<int>(signal.ssi_signo);
      if (number == SIGTERM || number == SIGINT) {
        stop_signal_ = stop_signal_.value_or(number);
        end();
      } else if (number == SIGTSTP) {
        if (signal.ssi_code == SI_KERNEL) pipeline_.on_suspend();
      } else if (number != SIGCHLD) {
        kill(process_, number);
      }
    }
  }

  void reap() {
    int status = 0;
    for (pid_t dead = 0; (dead = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (dead != process_) continue;
      exit_code_ = os::exit_code_of(status);
    }
  }

  os::Containment containment_;
  Descriptor signals_;
  os::WatchdogProcess watchdog_;
  os::PipelineResumer pipeline_;
  pid_t process_ = 0;
  std::optional<int> exit_code_;
  bool is_terminating_ = false;
  std::optional<int> stop_signal_;
};

enum class End { by_itself, survived_signal, hold_is_over };

/// Renews the hold while the program runs. If renewal fails, stops the program before the hold
/// expires. A program that an operator has already signalled is left to exit on its own.
End run_while_held(Run& run, Hold& hold) {
  for (;;) {
    const Duration grace = keeper::grace_default(hold.promise());
    const Instant ends_at = keeper::sigterm_time(hold.until(), hold.promise(), grace);
    const Instant now = net::Loop::now();
    if (run.ends_before(std::min(ends_at, now + grace / 2))) return End::by_itself;
    if (now >= ends_at) break;
    const Duration left = ends_at - net::Loop::now();
    if (left <= 0us || run.stop_signal()) continue;
    const bool is_renewed = hold.renew(left);
    run.extend_watchdog(hold);
    const Instant next = std::min(ends_at, net::Loop::now() + renew_retry_delay);
    if (!is_renewed && run.ends_before(next)) return End::by_itself;
  }
  const bool is_signalled = run.stop_signal().has_value();
  if (!is_signalled) run.end();
  const bool has_ended =
      run.ends_before(keeper::KillDeadlines{hold.until(), hold.promise()}.keeper);
  if (!is_signalled) return End::hold_is_over;
  return has_ended || run.exit_code() ? End::by_itself : End::survived_signal;
}

/// A node that listens only locally ignores the machine's secret, so it cannot be contacted over
/// TLS. Without TLS, any process could impersonate it while it is down, and the job would run on a
/// machine that is not the goose. The port must therefore belong to root or to this user.
bool ignores_secret(const Values& values, TargetNode node) {
  const auto file = config::find_secret_file(values, false);
  const auto address = wire::parse_address(node.address);
  const bool is_default = file && file->source == "default";
  if (!is_default || !is_on_this_machine(node) || !os::is_trusted_port(address->port)) return false;
  node.credentials.reset();
  const auto known = fetch_status(node);
  return known && !known->status.secure.value_or(false);
}

/// The node to contact. Fails if it could be impersonated.
Expected<TargetNode> trusted_node(const Values& values) {
  auto node = target_node(values, first_query_timeout);
  if (!node) return std::unexpected(node.error());
  const auto is_insecure = values.is_on(Opt::insecure);
  if (!is_insecure) return std::unexpected(is_insecure.error());
  if (!*is_insecure && !ignores_secret(values, *node)) {
    node = with_tls(values, *std::move(node));
  }
  if (!node) return std::unexpected(node.error());
  if (!*is_insecure && !node->credentials && !is_on_this_machine(*node)) {
    const bool is_local_ip = net::is_local_ip(wire::parse_address(node->address)->host);
    return refuse(
        exit_code::unauthorised,
        "cannot verify responses from {} without the shared secret, because {}; "
        "run this command as a user who can read the secret file, or {}; --insecure "
        "skips verification, but is safe only on an isolated test network",
        node->address,
        is_local_ip ? "that is not a loopback address" : "that node is on another machine",
        is_local_ip ? "make the node listen on all addresses (DUCK_LISTEN=::)"
                    : "query the local node instead");
  }
  return node;
}

/// Warns only on a terminal, because cron would mail the warning after every run.
void protect_this_process() {
  os::raise_priority();
  os::check_memory_locking();
  static_cast<void>(os::lock_memory(false));
  if (const auto warning = os::swap_warning(); warning && isatty(STDERR_FILENO) != 0) {
    print_error(*warning);
  }
}

}  // namespace

Expected<int> run_only(const ParsedCommand& call) {
  const auto on_duck =
      call.values.number(Opt::exit_code, 0, 255, 0, "expected a number from 0 to 255");
  if (!on_duck) return std::unexpected(on_duck.error());
  protect_this_process();
  if (call.values.has_flag(Opt::job) || call.values.has_flag(Opt::every) ||
      call.values.has_flag(Opt::now))
    return run_job(call, *on_duck);
  const auto name = call.values.name();
  if (!name) return std::unexpected(name.error());
  if (auto can = config::check_program(call.program.front()); !can)
    return std::unexpected(can.error());
  auto node = trusted_node(call.values);
  if (!node) return std::unexpected(node.error());
  Hold hold{*std::move(node), name->value_or("")};
  const auto is_held = hold.acquire();
  if (!is_held) return std::unexpected(is_held.error());
  if (!*is_held) return refuse(*on_duck, {});

  const auto level = call.values.choice(Opt::contain);
  if (!level) return std::unexpected(level.error());
  auto containment = config::choose_containment(os::parse_level(level->value_or("")));
  if (!containment) return std::unexpected(containment.error());
  os::adopt_orphans();
  std::signal(SIGCHLD, SIG_DFL);
  // If the terminal suspended this process, the program would keep running without a renewed hold.
  std::signal(SIGTSTP, SIG_IGN);
  std::signal(SIGTTOU, SIG_IGN);
  sigset_t set;
  sigemptyset(&set);
  for (const int it : {SIGCHLD, SIGTERM, SIGTSTP}) sigaddset(&set, it);
  for (const int it : os::forwarded_signals) os::add_unless_ignored(it, set);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  Run run{*std::move(containment), Descriptor{signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC)}, hold,
          call.main_args};
  if (net::Loop::now() >= keeper::KillDeadlines{hold.until(), hold.promise()}.keeper) {
    return refuse(exit_code::try_again,
                  "this machine's lease expired before {} could be started; try again",
                  call.program.front());
  }
  // The program runs as a background job, so its first read from a terminal would suspend it.
  if (!run.start({.argv = call.program,
                  .environment = os::environment_with(hold.variables()),
                  .keeps_input = isatty(STDIN_FILENO) == 0,
                  .main_args = call.main_args})) {
    return refuse(exit_code::try_again, os::last_error("starting " + call.program.front()));
  }
  const End end = run_while_held(run, hold);
  const std::string leftovers = end == End::by_itself ? run.leftovers() : "";
  run.kill_all();
  if (!leftovers.empty() && !run.was_late(hold)) {
    print_error(os::leftovers_warning(call.program.front(), leftovers));
  }
  // If this process was late, the watchdog has killed the program that survived the signal.
  const bool was_killed_first = end == End::by_itself && run.stop_signal() && run.was_late(hold);
  if (end == End::survived_signal || was_killed_first) {
    const int number = *run.stop_signal();
    return refuse(exit_code::signalled + number,
                  "killed {}: it received signal {} but did not exit before this machine's "
                  "lease expired",
                  call.program.front(), number);
  }
  if (end == End::hold_is_over || run.was_late(hold)) {
    return refuse(exit_code::try_again,
                  "stopped {} before it finished (with SIGTERM, then SIGKILL if needed): {}",
                  call.program.front(), hold.why_lost());
  }
  if (*run.exit_code() == 0) return exit_code::success;
  return refuse(*run.exit_code(), {});
}

}  // namespace duckduckgoose::cli
