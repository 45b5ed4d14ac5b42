#include "runner/job_messages.hpp"

#include <fmt/format.h>

#include "wire/duration.hpp"

namespace duckduckgoose::runner {

std::string joined_run_message(const std::string& name, const jobs::JobResponse& run) {
  std::string state = "has finished";
  if (run.verdict != jobs::JobVerdict::finished) state = "is in progress";
  if (run.exit_code)
    state =
        run.exit_code == 0 ? "succeeded" : fmt::format("failed with exit code {}", *run.exit_code);
  return fmt::format("the run of job {} that began {} {} on {}", name,
                     run.age ? wire::format_duration(*run.age) + " ago" : "earlier", state,
                     run.address.empty() ? "another machine" : run.address);
}

std::string interruption_message(const std::string& name, const std::string& cause) {
  return fmt::format(
      "job {} was interrupted {}; any work that it started outside its own processes (with "
      "systemctl, docker exec or ssh) might still be running",
      name, cause);
}

std::string early_run_message(const std::string& name, Duration period) {
  return fmt::format(
      "starting another run of job {}, because this machine invoked it twice within {}; every "
      "machine that does so runs it again; give each crontab line its own job name, set --every to "
      "the shortest gap between runs, and use --now to retry by hand",
      name, wire::format_duration(jobs::join_window(period)));
}

}  // namespace duckduckgoose::runner
