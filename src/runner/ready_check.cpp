#include "runner/ready_check.hpp"

#include <chrono>
#include <utility>

#include "os/process/side_process.hpp"
#include "supervise/supervisor/health_check.hpp"

namespace duckduckgoose::runner {

namespace {

/// The time that the side process gets to kill a slow check, and to report that.
constexpr Duration report_timeout = std::chrono::seconds{2};

}  // namespace

ReadyCheck::ReadyCheck(net::Loop& loop, const ReadySettings& settings, Listener listener)
    : loop_{loop},
      timeout_{settings.timeout},
      listener_{std::move(listener)},
      channel_{loop,
               settings.channel,
               {.on_packet = [this](std::string_view packet) { on_report(packet); },
                .on_end = [this] { listener_.on_dead(); }}} {}

void ReadyCheck::start() {
  if (!std::exchange(is_started_, true)) run();
}

void ReadyCheck::stop() {
  is_started_ = false;
  ++number_;
  verdict_.reset();
  timer_.cancel();
}

void ReadyCheck::run() {
  const Instant now = net::Loop::now();
  next_at_ = now + supervise::HealthCheck::interval;
  static_cast<void>(channel_.send(os::request_of(std::to_string(++number_), {})));
  timer_ = loop_.timer_at(now + timeout_ + report_timeout, [this] {
    run();
    set_verdict("its process does not answer");
  });
}

void ReadyCheck::on_report(std::string_view packet) {
  const os::ProgramReport report = os::parse_report(packet);
  if (report.number != std::to_string(number_)) return;
  timer_ = loop_.timer_at(next_at_, [this] { run(); });
  if (report.exit_code == "late") return set_verdict(supervise::too_slow_text(timeout_));
  set_verdict(report.exit_code == "0" ? "" : os::how_ended(std::stoi(report.exit_code)));
}

void ReadyCheck::set_verdict(const std::string& verdict) {
  const auto before = std::exchange(verdict_, verdict);
  if (before != verdict) listener_.on_change(before && !before->empty());
}

}  // namespace duckduckgoose::runner
