#include "runner/ready_check.hpp"

#include <chrono>
#include <utility>

#include "os/process/check_command.hpp"
#include "os/process/side_process.hpp"

namespace duckduckgoose::runner {

namespace {

/// How long the side process has to kill a slow check and report it.
constexpr Duration report_timeout = std::chrono::seconds{2};

}  // namespace

ReadyCheck::ReadyCheck(net::Loop& loop, const ReadySettings& settings, int retries,
                       Listener listener)
    : loop_{loop},
      settings_{settings},
      retries_{retries},
      listener_{std::move(listener)},
      channel_{loop,
               settings.channel,
               {.on_packet = [this](std::string_view packet) { on_report(packet); },
                .on_end = [this] { listener_.on_dead(); }}} {}

void ReadyCheck::start() {
  if (std::exchange(is_started_, true)) return;
  schedule_.reset(net::Loop::now(), settings_.interval);
  run();
}

void ReadyCheck::stop() {
  is_started_ = false;
  ++check_number_;
  verdict_.reset();
  last_line_.clear();
  keeps_failing_ = false;
  timer_.cancel();
}

void ReadyCheck::run() {
  const Instant now = net::Loop::now();
  schedule_.on_attempt_start(now);
  static_cast<void>(channel_.send(os::encode_request(std::to_string(++check_number_), {})));
  timer_ = loop_.timer_at(now + settings_.timeout + report_timeout, [this] {
    run();
    set_verdict("its helper process is not responding", true);
  });
}

void ReadyCheck::on_report(std::string_view packet) {
  const os::ProgramReport report = os::parse_report(packet);
  if (report.request_id != std::to_string(check_number_)) return;
  const auto exit_code =
      report.exit_code == "late" ? std::nullopt : std::optional{std::stoi(report.exit_code)};
  const std::string how =
      supervise::check_verdict(settings_.command, exit_code, report.output, settings_.timeout);
  timer_ =
      loop_.timer_at(schedule_.on_attempt_end(net::Loop::now(), how.empty()), [this] { run(); });
  listener_.on_output(report.output);
  if (how.empty()) return set_verdict("", false);
  const std::string& output = report.output.empty() ? report.error : report.output;
  set_verdict(how, schedule_.failure_streak() >= retries_,
              os::echoes_password(settings_.command) ? "" : supervise::last_line_of(output));
}

void ReadyCheck::set_verdict(const std::string& verdict, bool keeps_failing,
                             const std::string& line) {
  const auto before = std::exchange(verdict_, verdict);
  const bool is_new_line = std::exchange(last_line_, line) != line;
  const bool kept_failing = std::exchange(keeps_failing_, keeps_failing);
  if (before != verdict || is_new_line || kept_failing != keeps_failing)
    listener_.on_change(before && !before->empty());
}

}  // namespace duckduckgoose::runner
