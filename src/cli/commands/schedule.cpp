#include "cli/commands/schedule.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <string>

#include "config/ignored_settings.hpp"
#include "datadir/fresh.hpp"
#include "jobs/job_table.hpp"
#include "os/process/standard_input.hpp"
#include "os/run_directory.hpp"
#include "os/text_file.hpp"
#include "os/thread.hpp"
#include "systemd/systemd.hpp"
#include "wire/duration.hpp"
#include "wire/input.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::cli {
namespace {

void inform(const std::string& message) {
  if (config::is_terminal(STDERR_FILENO)) print_error(message);
}

/// Unlike other durations, a period can be given in weeks.
Expected<Duration> period_of_job(const Values& values) {
  const auto value = values.find(Opt::every);
  if (!value)
    return refuse(exit_code::usage,
                  "--job requires --every, the time between runs, as in --every 1d");
  const std::string number = value->text.substr(0, value->text.find_first_not_of("0123456789. "));
  const std::string unit = value->text.substr(number.size());
  const bool is_weeks =
      std::ranges::any_of(std::array{"w", "week", "weeks"},
                          [&unit](const char* it) { return wire::iequals(unit, it); });
  const auto parsed =
      wire::parse_duration(is_weeks && !number.empty() ? number + "d" : value->text);
  if (!parsed)
    return config::invalid_value_error(*value,
                                       parsed.error().reason + "; for a weekly job, write 1w");
  const Duration period = *parsed * (is_weeks ? 7 : 1);
  if (period < jobs::period_min || period > wire::duration_max) {
    return config::quoted_value_error(*value, "the minimum is " + wire::to_text(jobs::period_min) +
                                                  ", and the maximum is 366 days");
  }
  if (unit == "M")
    inform("--every " + value->text +
           " counts minutes, not months; for a monthly job, write --every 28d");
  return period;
}

/// Cron does not pass on the variables in the configuration file.
bool uses_external_store(const Values& values) {
  const std::string file =
      os::read_or_empty(std::string{config::settings_file}, os::settings_bytes_max);
  const Environment configured{config::variables_in_environment_file(file)};
  return std::ranges::any_of(std::array{&values.environment(), &configured}, [](const auto* it) {
    return !it->find("DUCK_ELECTOR").value_or("").empty();
  });
}

/// Asks whether systemd is stopping. It asks in a thread, because systemd might be slow while the
/// runner has to renew its lease.
class ShutdownQuery {
 public:
  /// None: the response is still pending. The call after a response asks again.
  std::optional<bool> poll() {
    if (!thread_.joinable()) {
      auto thread = os::make_thread([this](const std::stop_token&) {
        is_stopping_ = ask();
        has_response_ = true;
      });
      if (!thread) return ask();
      thread_ = *std::move(thread);
    }
    if (!has_response_.exchange(false)) return std::nullopt;
    thread_.join();
    return is_stopping_;
  }

 private:
  static bool ask() {
    return systemd::systemctl({"is-system-running"}, systemd::reply_timeout_seconds,
                              systemd::ErrorOutput::discarded)
               .output == "stopping\n";
  }

  bool is_stopping_ = false;
  std::atomic<bool> has_response_ = false;
  std::jthread thread_;
};

}  // namespace

Expected<runner::Schedule> read_schedule(const Values& values, int exit_code_elsewhere) {
  const auto period = period_of_job(values);
  if (!period) return std::unexpected(period.error());
  const auto service = values.name();
  if (!service) return std::unexpected(service.error());
  if (*service == values.find(Opt::job).value_or(config::SettingValue{}).text) {
    return refuse(
        exit_code::usage,
        "--job and --name must differ, because a job and a service cannot have the same name");
  }
  const auto invocation = datadir::random_bits();
  if (!invocation) return refuse(exit_code::system, invocation.error().message);
  runner::Schedule schedule{
      .period = *period,
      .invocation = *invocation & wire::integer_max,
      .exit_code_elsewhere = exit_code_elsewhere,
      .warn = [](const std::string& message) { print_error(message); },
      .inform = inform,
      .runs_now = values.has_flag(Opt::now),
      .service = service->value_or(""),
      .expects_node = !uses_external_store(values),
      .rewind_input = [input = std::make_shared<os::StandardInput>()] { return input->rewind(); },
      .is_shutting_down = [query = std::make_shared<ShutdownQuery>()] { return query->poll(); }};
  if (*service && os::RunDirectory{**service}.has(os::RunDirectory::cgroups_file)) {
    schedule.usual_service_lag = schedule.service_lag;
    schedule.service_lag += systemd::unit_poll_interval;
  }
  return schedule;
}

}  // namespace duckduckgoose::cli
