#include "os/process/inspector.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <string_view>

#include <utility>
#include "os/process/processes.hpp"

namespace duckduckgoose::os {
namespace {

/// Maps a state letter from proc(5) to our enum and a human-readable description.
std::pair<ProcessSample::State, std::string_view> meaning_of(char state) {
  using enum ProcessSample::State;
  if (state == 'R') return {ready, "it was running or waiting for a CPU"};
  if (state == 'D') return {blocked, "it was waiting for disk I/O"};
  if (state == 'T' || state == 't') return {stopped, "it was stopped"};
  return {sleeping, "it was sleeping"};
}

}  // namespace

ProcessInspector::ProcessInspector(pid_t process) : process_{process} {
  if (!is_visible_in_proc() || clock_getcpuclockid(process, &cpu_clock_) != 0) return;
  stat_ = Descriptor{open(proc_path(process, "stat").c_str(), O_RDONLY | O_CLOEXEC)};
}

std::optional<ProcessSample> ProcessInspector::sample() {
  if (!stat_.is_open()) return std::nullopt;
  std::array<char, 1024> text;  // NOLINT(*-member-init): pread() fills it
  const ssize_t length = pread(stat_.get(), text.data(), text.size(), 0);
  timespec cpu_time{};
  if (length <= 0 || clock_gettime(cpu_clock_, &cpu_time) != 0) return std::nullopt;
  const auto stat = parse_stat({text.data(), static_cast<std::size_t>(length)});
  if (!stat) return std::nullopt;
  last_ = {.state = stat->state,
           .cpu_time = std::chrono::seconds{cpu_time.tv_sec} +
                       std::chrono::floor<Duration>(std::chrono::nanoseconds{cpu_time.tv_nsec}),
           .major_faults = stat->major_faults};
  if (std::exchange(is_stale_, false)) baseline_ = last_;
  return ProcessSample{.state = meaning_of(last_.state).first, .cpu_time = last_.cpu_time};
}

std::string ProcessInspector::describe() const {
  if (!stat_.is_open()) return "no details are available in /proc";
  // wchan reads "0" if the process is running or we lack permission to see it.
  const std::string place = read_pseudo_file(proc_path(process_, "wchan"));
  std::string text{meaning_of(last_.state).second};
  text += std::string{" (state "} + last_.state;
  if (!place.empty() && place != "0") text += ", in " + place;
  text += "); since it last responded, it used " +
          std::to_string((last_.cpu_time - baseline_.cpu_time) / std::chrono::milliseconds{1}) +
          " ms of CPU time and read " +
          std::to_string(last_.major_faults - baseline_.major_faults) + " memory pages from disk";
  return text;
}

}  // namespace duckduckgoose::os
