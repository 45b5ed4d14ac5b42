#pragma once

#include <string>

#include "jobs/job_table.hpp"

/// The sentences with which `only --job` explains a run. `name` is the job's name.
namespace duckduckgoose::runner {

/// Describes the run that an invocation has joined, if it is running or has finished elsewhere.
[[nodiscard]] std::string joined_run_message(const std::string& name, const jobs::JobResponse& run);
/// `cause` is a phrase such as "by SIGTERM".
[[nodiscard]] std::string interruption_message(const std::string& name, const std::string& cause);
/// The warning for JobResponse::early.
[[nodiscard]] std::string early_run_message(const std::string& name, Duration period);

}  // namespace duckduckgoose::runner
