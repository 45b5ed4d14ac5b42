#include "systemd/upgrade_wait.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "config/environment.hpp"
#include "os/descriptor.hpp"
#include "systemd/systemd.hpp"

namespace duckduckgoose::systemd {
namespace {

std::string own_token() {
  return config::Environment::from_process().find("DUCK_TOKEN").value_or("");
}

bool is_locked(const char* path) {
  const Descriptor file{open(path, O_RDONLY | O_CLOEXEC)};
  struct flock lock{};
  lock.l_type = F_WRLCK;
  return file.is_open() && fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace

void UpgradeWait::record(const Stop& stop) const {
  print_if_failed(directory_.write(
      os::RunDirectory::clean_stop,
      fmt::format("{} {} {}", stop.unit, stop.at.time_since_epoch().count(), own_token())));
}

std::optional<UpgradeWait::Stop> UpgradeWait::take_stop() const {
  std::istringstream words{directory_.read(os::RunDirectory::clean_stop)};
  print_if_failed(directory_.remove(os::RunDirectory::clean_stop));
  print_if_failed(directory_.remove(os::RunDirectory::wait_end));
  std::size_t unit = 0;
  Duration::rep at = 0;
  std::string token;
  if (!(words >> unit >> at >> token) || token != own_token()) return std::nullopt;
  return Stop{.unit = unit, .at = Instant{Duration{at}}};
}

void UpgradeWait::set_end(Instant end) const {
  print_if_failed(directory_.write_or_remove(os::RunDirectory::wait_end,
                                             std::to_string(end.time_since_epoch().count())));
}

std::optional<Instant> UpgradeWait::end() const {
  const std::string text = directory_.read(os::RunDirectory::wait_end);
  return text.empty() ? std::nullopt : std::optional{Instant{Duration{leading_number(text)}}};
}

/// apt holds the first lock between its runs of dpkg.
bool UpgradeWait::is_dpkg_running() {
  return std::ranges::any_of(std::array{"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock"},
                             is_locked);
}

}  // namespace duckduckgoose::systemd
