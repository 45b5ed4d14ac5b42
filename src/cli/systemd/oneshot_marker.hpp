#pragma once

#include <optional>
#include <string>

namespace duckduckgoose::cli {

/// A file below /run that says whether a oneshot unit may have work on this machine. The work may
/// exist from the moment at which a start is permitted, until the unit is seen to have stopped.
///
/// The state `failed` of systemd does not tell that. A unit may have failed yesterday, before it
/// belonged to a service. And each start ends that state, also a start that the guard refuses.
///
/// The file is ID.started or ID.stopped. A change is a rename, so it works also if /run is full.
class OneshotMarker {
 public:
  /// The marker of the unit with this `id`, such as "compose.service", in the service `name`.
  OneshotMarker(const std::string& name, const std::string& id);

  /// The marker of the unit in whose control group this process runs. None: that unit is no oneshot
  /// unit of the service `name`.
  [[nodiscard]] static std::optional<OneshotMarker> of_own_unit(const std::string& name);
  /// The folder with all markers of a service.
  [[nodiscard]] static std::string folder_of(const std::string& name);

  /// Makes the file if there is none. False: it could not be made, and errno says why.
  [[nodiscard]] bool create() const;
  void remove() const;

  [[nodiscard]] bool is_started() const;
  void set_started() const;
  void set_stopped() const;

  /// True if a start or a reload was seen, but not its end. If the unit is inactive then, somebody
  /// has stopped it in the meantime, and systemd has skipped ExecStop=.
  [[nodiscard]] bool is_start_unfinished() const;
  void set_start_unfinished(bool is_unfinished) const;

 private:
  std::string started_;   ///< The path of the file while the unit may have work.
  std::string stopped_;   ///< The path of the file while the unit has no work.
  std::string starting_;  ///< The path of a second file, for is_start_unfinished().
};

}  // namespace duckduckgoose::cli
