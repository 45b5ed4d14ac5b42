#include "supervise/keeper/system_host.hpp"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "os/clock.hpp"
#include "os/descriptor.hpp"
#include "os/diagnostics.hpp"
#include "os/memory.hpp"
#include "os/process/controlling_terminal.hpp"
#include "os/process/memory_holder.hpp"
#include "os/process/processes.hpp"
#include "os/process/program.hpp"
#include "os/shared_memory.hpp"
#include "supervise/keeper/death_notice.hpp"
#include "supervise/keeper/host.hpp"
#include "supervise/keeper/keeper.hpp"
#include "supervise/keeper_core/messages.hpp"

namespace duckduckgoose::keeper {
namespace {

/// The signals that this process reads from a signalfd, so that they interrupt nothing.
sigset_t own_signals(bool has_command, bool ignores) {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGCHLD, SIGTERM}) sigaddset(&set, signal);
  for (const int signal : {SIGINT, SIGHUP, SIGQUIT}) os::add_unless_ignored(signal, set);
  if (ignores) {
    for (const int signal : os::reopen_signals) os::add_unless_ignored(signal, set);
  }
  if (!has_command) return set;
  for (const int signal : Keeper::command_signals) os::add_unless_ignored(signal, set);
  return set;
}

using Ignore = std::function<void(int signal)>;

/// The Host that makes real system calls.
class SystemHost final : public Host {
 public:
  SystemHost(pid_t node, Log& log, const Ignore& ignore, os::Liveness& liveness,
             Descriptor keeper_end, Descriptor signals, Descriptor clock)
      : node_{node},
        log_{log},
        ignore_{ignore},
        liveness_{liveness},
        socket_{std::move(keeper_end)},
        signals_{std::move(signals)},
        clock_{std::move(clock)} {}

  /// Lets a foreground command use the terminal, if there is one.
  void share_terminal() {
    if (!terminal_.emplace().exists()) terminal_.reset();
  }

  void forward_interrupt() const {
    if (terminal_) terminal_->forward_interrupt();
  }

  /// Blocks until an event arrives, or until the time last passed to wake_at().
  void wait() {
    set_clock();
    waits_.clear();
    for (const Descriptor* it : {&socket_, &signals_, &clock_}) {
      if (it->is_open()) waits_.push_back({.fd = it->get(), .events = POLLIN, .revents = 0});
    }
    death_notice_.add_poll_fds(waits_);
    // No signal tells a background process that the shell has brought it to the foreground.
    const bool awaits_terminal = terminal_ && terminal_->lend();
    const int timeout_ms = pipeline_.resume() || awaits_terminal ? 100 : -1;
    poll(waits_.data(), waits_.size(), timeout_ms);  // EINTR just causes a pass with no event
    std::uint64_t expirations = 0;
    // The timer can fire slightly early, in which case it must be rearmed for the same time.
    if (is_ready(clock_) && read(clock_.get(), &expirations, sizeof expirations) > 0) {
      armed_.reset();
    }
  }

  [[nodiscard]] Instant now() const override { return os::now(); }
  [[nodiscard]] pid_t id() const override { return getpid(); }

  [[nodiscard]] std::optional<int> next_signal() override {
    signalfd_siginfo signal{};
    while (is_ready(signals_) && read(signals_.get(), &signal, sizeof signal) == sizeof signal) {
      const int number = static_cast<int>(signal.ssi_signo);
      if (number == SIGCHLD) {
        has_dead_child_ = true;
        continue;
      }
      if (number == SIGTSTP) {
        if (terminal_) pipeline_.on_suspend();
        continue;
      }
      if (number == SIGINT && terminal_) terminal_->on_interrupt();
      const bool is_ignored =
          ignore_ && std::ranges::find(os::reopen_signals, number) != os::reopen_signals.end();
      if (!is_ignored) return number;
      ignore_(number);
    }
    return std::nullopt;
  }

  [[nodiscard]] std::optional<std::string_view> next_message() override {
    static std::array<char, message_bytes_max> bytes;
    while (socket_.is_open()) {
      const ssize_t got = recv(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
      if (got > 0) return std::string_view{bytes.data(), static_cast<std::size_t>(got)};
      // If the node dies without reading all of the keeper's messages, recv() reports ECONNRESET
      // once, before it returns the node's final messages.
      if (got < 0 && (errno == ECONNRESET || errno == EINTR)) continue;
      if (got < 0 && errno == EAGAIN) break;
      socket_.close();
    }
    return std::nullopt;
  }

  [[nodiscard]] std::optional<ChildExit> reap_child() override {
    const int options = WEXITED | WNOHANG | (terminal_ ? WSTOPPED : 0);
    // SIGCHLD is not queued, so one signal can cover several children.
    for (siginfo_t how{};
         has_dead_child_ && waitid(P_ALL, 0, &how, options) == 0 && how.si_pid != 0; how = {}) {
      if (how.si_code == CLD_STOPPED) {
        if (terminal_ && how.si_pid != node_) terminal_->on_child_stopped(how.si_pid);
        continue;
      }
      if (terminal_)
        terminal_->on_child_exited(how.si_pid, how.si_code == CLD_EXITED ? 0 : how.si_status);
      if (how.si_code == CLD_EXITED) return ChildExit{how.si_pid, how.si_status, std::nullopt};
      return ChildExit{how.si_pid, exit_code::signalled + how.si_status, how.si_status};
    }
    has_dead_child_ = false;
    return std::nullopt;
  }

  [[nodiscard]] os::Liveness& liveness() override { return liveness_; }

  void notify(const FromKeeper& message) override {
    const std::string bytes = encode(message);
    static_cast<void>(send(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
  }

  void kill_node() override { kill(node_, SIGKILL); }
  /// Each message is its own topic, because no timer here could write a postponed line.
  void log_error(const std::string& message) override {
    log_.repeat(LogLevel::error, "keeper", message, message, now());
  }
  void trace(const Transition& transition) override { log_.transition(transition); }

  std::size_t set_proof(Proof proof) override {
    death_notice_.set(std::move(proof));
    return death_notice_.size();
  }
  void start_release() override { death_notice_.send(); }
  [[nodiscard]] Progress resume_release() override { return death_notice_.resume(); }

  void wake_at(std::optional<Instant> at) override {
    if (const auto next = death_notice_.wake_at()) at = std::min(at.value_or(*next), *next);
    wake_at_ = at;
  }

 private:
  void set_clock() {
    if (wake_at_ == armed_) return;
    armed_ = wake_at_;
    const itimerspec when = armed_ ? os::to_itimerspec(*armed_) : itimerspec{};
    timerfd_settime(clock_.get(), TFD_TIMER_ABSTIME, &when, nullptr);
  }

  /// True if the last wait() found this descriptor readable.
  [[nodiscard]] bool is_ready(const Descriptor& it) const {
    return std::ranges::any_of(
        waits_, [&it](const pollfd& wait) { return wait.fd == it.get() && wait.revents != 0; });
  }

  pid_t node_;
  Log& log_;
  const Ignore& ignore_;
  os::Liveness& liveness_;
  Descriptor socket_;
  Descriptor signals_;
  Descriptor clock_;
  DeathNotice death_notice_;
  std::optional<os::ControllingTerminal> terminal_;  ///< None: no command can use a terminal.
  os::PipelineResumer pipeline_;
  std::vector<pollfd> waits_;
  std::optional<Instant> wake_at_;
  std::optional<Instant> armed_;  ///< When `clock_` fires. None: it is disarmed.
  bool has_dead_child_ = false;
};

/// A pipe through which the kernel sends SIGCONT to the keeper when the node dies. Otherwise a
/// suspended keeper would leave the command running while another machine takes over.
class ResumePipe {
 public:
  /// Call this in the keeper, before the fork. Returns false and sets errno on failure.
  [[nodiscard]] bool open() {
    std::array<int, 2> ends{};
    if (pipe2(ends.data(), O_CLOEXEC) != 0) return false;
    reader_ = Descriptor{ends[0]};
    writer_ = Descriptor{ends[1]};
    // A sandbox that refuses these calls loses only this protection.
    if (fcntl(ends[0], F_SETOWN, getpid()) == 0 && fcntl(ends[0], F_SETSIG, SIGCONT) == 0)
      fcntl(ends[0], F_SETFL, O_ASYNC);
    return true;
  }
  void use_in_keeper() { writer_.close(); }
  /// The signal comes when the last writer is gone, so the node's side processes must not keep one.
  void use_in_node() {
    static int writer = -1;
    reader_.close();
    writer = writer_.release();
    pthread_atfork(nullptr, nullptr, [] {
      if (writer >= 0) close(std::exchange(writer, -1));
    });
  }

 private:
  Descriptor reader_;
  Descriptor writer_;
};

int refused(Log& log, const char* call) {
  log.error("keeper", os::last_error(call));
  return exit_code::system;
}

}  // namespace

int run_keeper(std::optional<os::Workload> workload, Log& log, const NodeMain& node_main,
               const Ignore& ignore, LogPhrases phrases) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return refused(log, "socketpair");
  }
  const auto liveness = os::make_shared_memory<os::Liveness>();
  if (!liveness) return refused(log, "mmap");
  Descriptor keeper_end{ends[0]};
  Descriptor node_end{ends[1]};
  // If SIGCHLD was ignored when this process was started, the kernel would reap the node itself,
  // and this keeper could not prove the node's death.
  signal(SIGCHLD, SIG_DFL);
  const bool is_foreground = workload && workload->is_foreground;
  sigset_t signals = own_signals(workload && !workload->command.empty(), ignore != nullptr);
  if (is_foreground) sigaddset(&signals, SIGTSTP);  // Blocked signals arrive even if ignored.
  sigset_t before;
  pthread_sigmask(SIG_BLOCK, &signals, &before);
  Descriptor signal_fd{signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC)};
  Descriptor clock{timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC)};
  if (!signal_fd.is_open() || !clock.is_open()) return refused(log, "signalfd or timerfd_create");
  ResumePipe resume_pipe;
  if (!resume_pipe.open()) return refused(log, "pipe");

  if (workload) os::adopt_orphans();
  const pid_t node = fork();
  if (node < 0) return refused(log, "fork");
  if (node == 0) {
    keeper_end.close();
    signal_fd.close();
    clock.close();
    resume_pipe.use_in_node();
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    setpgid(0, 0);             // so that Ctrl-C reaches only the keeper
    signal(SIGTTOU, SIG_IGN);  // with `stty tostop`, its first log line would stop it
    // The kernel sends SIGHUP, and then SIGCONT, if the keeper dies while this process is stopped.
    // `systemctl kill` sends a signal to all processes of the service.
    for (const int it : os::reopen_signals) signal(it, SIG_IGN);
    // The holder outlives the keeper, so a job's caller would see it as a leftover process.
    if (!is_foreground) os::start_memory_holder();
    const int exit_code = node_main(node_end.release(), liveness);
    std::exit(exit_code);  // NOLINT(concurrency-mt-unsafe): there is one thread
  }
  node_end.close();
  resume_pipe.use_in_keeper();
  static_cast<void>(os::lock_memory(false));  // the node reports it if this fails
  signal(SIGTSTP, SIG_IGN);                   // a stopped keeper is as bad as none
  SystemHost system{
      node, log, ignore, *liveness, std::move(keeper_end), std::move(signal_fd), std::move(clock)};
  if (is_foreground) system.share_terminal();
  Keeper keeper{system, node, std::move(workload), std::move(phrases)};
  while (!keeper.has_ended()) {
    system.wait();
    keeper.run_once();
  }
  const int exit_code = keeper.finish();
  if (exit_code > exit_code::signalled) system.forward_interrupt();
  return exit_code;
}

}  // namespace duckduckgoose::keeper
