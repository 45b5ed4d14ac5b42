#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "base/types.hpp"
#include "os/run_directory.hpp"

namespace duckduckgoose::systemd {

/// A Debian package can stop its unit before it replaces its files. A start at that moment would
/// leave the old program running, so the next `unit follow` waits for dpkg. This class has the
/// files through which the runs of that command and their runner coordinate the wait.
class UpgradeWait {
 public:
  /// The wait ends this long after the stop at the latest.
  static constexpr Duration longest = std::chrono::seconds{60};

  explicit UpgradeWait(const std::string& name) : directory_{name} {}

  /// A clean stop that we did not request.
  struct Stop {
    std::size_t unit = 0;  ///< The index of the unit in its service.
    Instant at{};
  };
  void record(const Stop& stop) const;
  /// The stop that ended the previous run, if that run belonged to the same turn. This also removes
  /// all records of earlier runs.
  [[nodiscard]] std::optional<Stop> take_stop() const;

  /// Tells the runner when the wait will end or has ended.
  void set_end(Instant end) const;
  /// None: the current run of `unit follow` has not waited.
  [[nodiscard]] std::optional<Instant> end() const;

  /// Tests dpkg's locks without taking them.
  [[nodiscard]] static bool is_dpkg_running();

 private:
  os::RunDirectory directory_;
};

}  // namespace duckduckgoose::systemd
