#include "supervise/keeper/workload_processes.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "os/process/check_command.hpp"
#include "os/process/command_line.hpp"
#include "os/process/process_tree.hpp"
#include "os/process/program.hpp"

namespace duckduckgoose::keeper {
namespace {

/// Signals the command's group, and the descendants that have left it, as timeout(1) does. A
/// stopped process would never act on the signal, so they are all resumed too.
void interrupt(pid_t command, int number) {
  constexpr os::WalkLimits limits{.processes = 1024, .other_threads = 1024};
  std::vector<pid_t> tree = os::with_descendants({command}, limits);
  std::erase_if(tree, [command](pid_t it) { return getpgid(it) == command; });
  for (const int signal : {number, SIGCONT}) {
    os::Containment::signal(command, signal);
    for (const pid_t it : tree) kill(it, signal);
  }
}

}  // namespace

std::vector<std::string> WorkloadProcesses::argv_of(ProgramKind kind) const {
  switch (kind) {
    case ProgramKind::on_goose:
      return os::shell_argv(workload_.on_goose);
    case ProgramKind::command:
      return workload_.command;
    case ProgramKind::on_duck:
      return os::shell_argv(workload_.on_duck);
    case ProgramKind::health:
      return os::check_command(workload_.health_check);
  }
  std::unreachable();
}

std::expected<void, std::string> WorkloadProcesses::start(ProgramKind kind) {
  if (process(kind) != 0) return {};
  const bool is_captured = kind == ProgramKind::health && workload_.health_output;
  const std::function detect_ctrl_c = [this](pid_t group) {
    workload_.containment.spare(detector_.emplace(group, workload_.main_args).id());
  };
  const auto started = workload_.containment.start(
      {.argv = argv_of(kind),
       .environment = os::environment_with(environment_),
       .keeps_input = workload_.is_foreground,
       .takes_terminal = workload_.is_foreground && os::has_terminal_to_itself(),
       .kill_mode = kind == ProgramKind::command ? workload_.kill_mode : os::KillMode::group,
       .terminates_other_groups = kind == ProgramKind::command && terminates_other_groups(),
       .output_fd = is_captured ? workload_.health_output->write_end() : -1,
       .main_args = workload_.main_args},
      workload_.main_args.empty() ? nullptr : detect_ctrl_c);
  if (!started) return std::unexpected{started.error()};
  process(kind) = *started;
  if (kind == ProgramKind::command) last_command_ = *started;
  was_cancelled_ = false;
  return {};
}

std::expected<void, std::string> WorkloadProcesses::start_standby(
    std::vector<std::string> environment) {
  kills_standby_ = false;
  std::swap(environment, environment_);
  auto started = start(ProgramKind::command);
  std::swap(environment, environment_);
  return started;
}

void WorkloadProcesses::terminate(pid_t program) {
  const bool is_command = program == process(ProgramKind::command);
  if (is_command && workload_.kill_mode == os::KillMode::mixed) return signal(SIGTERM);
  if (is_command && terminates_other_groups())
    return workload_.containment.terminate_groups(program);
  os::Containment::signal(program, SIGTERM);
}

Duration WorkloadProcesses::stop_standby() {
  terminate(process(ProgramKind::command));
  return *workload_.warm_stop_timeout;
}

void WorkloadProcesses::kill_program(ProgramKind kind) const {
  const pid_t running = process(kind);
  if (running != 0) os::Containment::kill_tree(running);
}

void WorkloadProcesses::terminate_all() {
  for (const pid_t it : processes_) {
    if (it != 0 && it != spared_pid()) terminate(it);
  }
}

void WorkloadProcesses::signal(int number) const {
  const pid_t command = process(ProgramKind::command);
  if (command != 0) kill(command, number);
}

bool WorkloadProcesses::forward_signal(int number) {
  const pid_t command = process(ProgramKind::command);
  if (number == SIGTERM) return false;
  if (command == 0) return number != SIGINT && number != SIGHUP && number != SIGQUIT;
  if (number == SIGINT) was_cancelled_ = true;
  if (number == SIGINT || number == SIGQUIT) {
    interrupt(command, number);
  } else {
    signal(number);
  }
  return true;
}

std::optional<ProgramKind> WorkloadProcesses::on_reaped(pid_t child) {
  const auto found = std::ranges::find(processes_, child);
  if (child == 0 || found == processes_.end()) return std::nullopt;
  last_reaped_ = std::exchange(*found, 0);
  if (detector_ && detector_->finish()) was_cancelled_ = true;
  detector_.reset();
  return static_cast<ProgramKind>(found - processes_.begin());
}

bool WorkloadProcesses::is_any_running() const {
  return std::ranges::any_of(processes_,
                             [this](pid_t it) { return it != 0 && it != spared_pid(); });
}

bool WorkloadProcesses::has_command_group() const {
  return last_command_ != 0 && process(ProgramKind::command) == 0 &&
         os::Containment::has_group(last_command_);
}

bool WorkloadProcesses::drain(pid_t node) {
  if (workload_.kill_mode == os::KillMode::group && has_command_group()) return true;
  return terminates_other_groups() && workload_.containment.terminate_orphans(known_children(node));
}

std::vector<pid_t> WorkloadProcesses::known_children(pid_t node) const {
  std::vector<pid_t> known{processes_.begin(), processes_.end()};
  known.push_back(node);
  return known;
}

bool WorkloadProcesses::has_orphans(pid_t node) const {
  return workload_.containment.has_orphans(known_children(node)) ||
         workload_.containment.left_orphans(last_reaped_);
}

bool WorkloadProcesses::has_draining_orphans(pid_t node) const {
  if (!workload_.is_foreground || workload_.containment.level() == os::ContainLevel::pidns)
    return false;
  return has_orphans(node);
}

bool WorkloadProcesses::kill_group(pid_t node) const {
  const bool has_rest = os::Containment::has_group(last_reaped_) && has_orphans(node);
  if (has_rest) os::Containment::signal(last_reaped_, SIGKILL);
  return has_rest || workload_.containment.left_orphans(last_reaped_);
}

bool WorkloadProcesses::kill_all(pid_t node) {
  // Start with the process groups: one call kills every process that has stayed in its group.
  for (const pid_t it : processes_) {
    if (it != 0 && it != spared_pid()) os::Containment::signal(it, SIGKILL);
  }
  if (has_command_group()) {
    os::Containment::signal(last_command_, SIGKILL);
  } else if (process(ProgramKind::command) == 0) {
    // The kernel can reuse the ID, even while another process survives SIGKILL for hours.
    last_command_ = 0;
  }
  // Other children of this process might belong to the standby.
  return (spared_pid() != 0 || !workload_.containment.kill(getpid(), node)) && !is_any_running();
}

}  // namespace duckduckgoose::keeper
