#include "os/process/side_process.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <deque>
#include <map>
#include <utility>

#include "os/clock.hpp"
#include "os/diagnostics.hpp"
#include "os/memory.hpp"
#include "os/process/command_line.hpp"
#include "os/process/containment.hpp"
#include "os/process/output_pipe.hpp"

namespace duckduckgoose::os {
namespace {

constexpr std::size_t packet_bytes_max = std::size_t{64} * 1024;
constexpr Duration kill_time = std::chrono::seconds{1};
constexpr int exit_poll_ms = 20;

/// Joins the last few lines into one. The final line alone is not enough: psql ends its errors with
/// a "^" marker, and other programs with "try --help".
std::string last_lines(std::string text) {
  constexpr std::size_t bytes_max = 600;
  const auto is_blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  std::ranges::replace_if(text, is_blank, ' ');
  const auto repeated =
      std::ranges::unique(text, [](char a, char b) { return a == ' ' && b == a; });
  text.erase(repeated.begin(), repeated.end());
  text.erase(text.find_last_not_of(' ') + 1);
  text.erase(0, text.find_first_not_of(' '));
  if (text.size() <= bytes_max) return text;
  // Cut at a word boundary to avoid splitting a multibyte character.
  const std::size_t cut = text.size() - bytes_max;
  const std::size_t word = text.find(' ', cut);
  return "..." + text.substr(word == std::string::npos ? cut : word);
}

/// The helper process's main loop.
class RequestLoop {
 public:
  RequestLoop(const SideProcess& side, Descriptor channel)
      : side_{side}, channel_{std::move(channel)} {}

  void run() {
    auto containment = Containment::choose(ContainLevel::sweep, side_.run_id);
    if (!containment) return report(std::to_string(exit_code::not_executable), containment.error());
    containment_ = &*containment;
    // `systemctl kill` and some platforms signal every process, but the parent needs the helper
    // until it has stopped, for example to renew a lease. Block the signals only after choose(),
    // because programs start with the signal mask that choose() saved.
    sigset_t blocked;
    sigemptyset(&blocked);
    for (const int it : reopen_signals) sigaddset(&blocked, it);
    for (const int it : {SIGINT, SIGTERM}) sigaddset(&blocked, it);
    pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
    if (!side_.on_report) {
      output_.capture(STDOUT_FILENO);
      errors_.capture(STDERR_FILENO);
    }
    while (read_requests()) {
      read_output();
      reap();
      if (side_.spares_leftovers) reap_leftovers();
      while (running_ == 0 && !due_.empty()) {
        start(std::move(due_.front()));
        due_.pop_front();
      }
      if (is_finishing_ && running_ == 0 && leftovers_.empty()) break;
      wait();
    }
    const bool cuts = side_.spares_leftovers && containment_->has_orphans({});
    static_cast<void>(containment_->kill_all(getpid(), 0, kill_time));
    if (cuts) report("cut", "");
  }

 private:
  /// Reads all pending requests. False: the helper must exit immediately.
  bool read_requests() {
    static std::array<char, packet_bytes_max> packet;
    for (;;) {
      const ssize_t got = recv(channel_.get(), packet.data(), packet.size(), MSG_DONTWAIT);
      if (got > 0) {
        queue(split_packet({packet.data(), static_cast<std::size_t>(got)}, packet.size()));
      } else if (got == 0 || errno != EINTR) {
        return got < 0 && errno == EAGAIN;
      }
    }
  }

  void queue(std::vector<std::string> request) {
    is_finishing_ = request.front() == SideProcess::last_request;
    if (is_finishing_) return;
    if (!due_.empty() && due_.size() >= side_.backlog_max) {
      due_.pop_front();
      if (side_.backlog_max > 0) report("dropped", "");
    }
    due_.push_back(std::move(request));
  }

  void start(std::vector<std::string> request) {
    number_ = request.front();
    request.erase(request.begin());
    Program program = side_.make_program(request);
    program.keeps_descriptors = false;
    if (side_.merges_output) program.output_fd = STDOUT_FILENO;
    const auto started = containment_->start(program);
    if (!started) return report(std::to_string(exit_code::not_executable), started.error());
    running_ = *started;
    ended_ = open_process(running_);
    until_ = side_.timeout ? now() + *side_.timeout : Instant::max();
  }

  void read_output() {
    const bool keeps_tail = side_.merges_output;
    output_.read(keeps_tail ? OutputPipe::tail_bytes : ProgramReport::output_bytes_max + 1,
                 keeps_tail);
    errors_.read(packet_bytes_max / 2, true);
    if (running_ != 0 && !side_.timeout && !output_.take().empty()) report("", "");
  }

  /// Reaps the program and, by default, kills any processes that it left behind.
  void reap() {
    int status = 0;
    if (running_ == 0) return;
    const bool has_ended = waitpid(running_, &status, WNOHANG) != 0;
    if (!has_ended && now() < until_) return;
    if (!has_ended || !side_.spares_leftovers)
      static_cast<void>(containment_->kill_all(getpid(), 0, kill_time));
    read_output();
    running_ = 0;
    ended_.close();
    const std::string error = last_lines(errors_.take());
    report(has_ended ? std::to_string(exit_code_of(status)) : "late", error);
  }

  /// An orphan gets the deadline of the latest program when it is adopted. That is never earlier
  /// than the deadline of the program that it came from.
  void reap_leftovers() {
    const auto known = std::exchange(leftovers_, {});
    for (const pid_t child : children_of(getpid())) {
      if (child != running_) leftovers_[child] = known.contains(child) ? known.at(child) : until_;
    }
    for (auto& [child, until] : leftovers_) {
      if (waitpid(child, nullptr, WNOHANG) != 0 || now() < until || !is_alive(child)) continue;
      if (const pid_t group = getpgid(child); group > 1) kill(-group, SIGKILL);
      until = Instant::max();
      report("left", "");
    }
  }

  void report(const std::string& exit_code, const std::string& error) {
    if (side_.on_report) return side_.on_report({number_, exit_code, error, {}});
    const std::string packet = encode_request(number_, {exit_code, error, output_.take()});
    static_cast<void>(
        send(channel_.get(), packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
  }

  void wait() const {
    using std::chrono::milliseconds;
    std::array<pollfd, 3> events{{{.fd = channel_.get(), .events = POLLIN, .revents = 0},
                                  {.fd = output_.read_end(), .events = POLLIN, .revents = 0},
                                  {.fd = errors_.read_end(), .events = POLLIN, .revents = 0}}};
    const bool has_limit = running_ != 0 && side_.timeout;
    auto left = has_limit ? std::max(until_ - now(), Duration{0}) / milliseconds{1} + 1 : -1;
    if (!leftovers_.empty()) left = exit_poll_ms;  // No descriptor signals a leftover's exit.
    await_exit(ended_, static_cast<int>(left), events);
  }

  const SideProcess& side_;
  Descriptor channel_;
  Containment* containment_ = nullptr;
  OutputPipe output_;
  OutputPipe errors_;
  std::deque<std::vector<std::string>> due_;  ///< Requests that have not been started yet.
  bool is_finishing_ = false;                 ///< No more requests will arrive.
  std::string number_;                        ///< The number of the last request started.
  pid_t running_ = 0;                         ///< 0: no program is running.
  Descriptor ended_;                          ///< The program, from open_process().
  std::map<pid_t, Instant> leftovers_;        ///< When to kill each adopted process.
  Instant until_;
};

}  // namespace

std::expected<Descriptor, std::string> start(const SideProcess& side, int other) {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return std::unexpected{last_error("socketpair")};
  }
  Descriptor child_end{ends[0]};
  Descriptor channel{ends[1]};
  const pid_t child = fork();
  if (child < 0) return std::unexpected{last_error("fork")};
  if (child > 0) return channel;
  channel.close();
  if (other >= 0) close(other);
  setpgid(0, 0);             // must survive Ctrl-C, because the parent might still need it
  signal(SIGTTOU, SIG_IGN);  // with `stty tostop`, writing a log line would stop it
  signal(SIGCHLD, SIG_DFL);  // if SIGCHLD were ignored, the exit codes would be lost
  set_title(side.name, side.main_args);
  lock_used_memory();
  adopt_orphans();
  RequestLoop{side, std::move(child_end)}.run();
  _exit(0);
}

}  // namespace duckduckgoose::os
