#pragma once

#include <optional>
#include <string>

#include "os/run_directory.hpp"
#include "systemd/unit_report.hpp"

namespace duckduckgoose::systemd {

/// Stores the OneshotState of a oneshot unit below /run. The guard sets it when it permits a start,
/// and the recorder clears it when the stop has succeeded.
///
/// systemd's `failed` state cannot replace this marker, because the unit might have failed before
/// it belonged to a service, or only because its daemon exits with 143 on SIGTERM.
///
/// The file is named ID.started or ID.stopped. It changes state by being renamed, which works even
/// if /run is full. If a second file, ID.starting, exists, `started` is read as `in_doubt`.
class OneshotMarker {
 public:
  /// The marker of the unit with this `id`, such as "compose.service", in the service `name`.
  OneshotMarker(const std::string& name, const std::string& id);

  /// The marker of the unit that this process runs in. None: that is not a oneshot unit of the
  /// service `name`.
  [[nodiscard]] static std::optional<OneshotMarker> for_own_unit(const std::string& name);

  /// Creates the file unless it exists.
  [[nodiscard]] os::RunDirectory::Result create() const;
  [[nodiscard]] bool exists() const;
  [[nodiscard]] os::RunDirectory::Result remove() const;

  [[nodiscard]] OneshotState read() const;
  /// False: the record could not be changed, and the reason was printed.
  bool write(OneshotState record) const;
  /// The file that an operator must remove to lift a block while the record is `in_doubt`.
  [[nodiscard]] std::string doubt_file_path() const { return directory_.path(doubt_file_); }

 private:
  os::RunDirectory directory_;
  std::string started_file_;
  std::string stopped_file_;
  std::string doubt_file_;
};

}  // namespace duckduckgoose::systemd
