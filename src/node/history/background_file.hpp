#pragma once

#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "base/types.hpp"
#include "datadir/files.hpp"
#include "node/history/recent_writes.hpp"
#include "wire/duration.hpp"

namespace duckduckgoose::node {

/// A file in the data directory that is written by a background thread. Disks can be slow, and the
/// loop must not block on a file that no lease depends on.
class BackgroundFile {
 public:
  /// Whether a write is complete only once it would survive a power failure.
  enum class Durability : bool { unsynced, synced };
  /// `parent`: the data directory.
  BackgroundFile(std::string parent, std::string name,
                 Durability durability = Durability::unsynced);
  /// Waits up to `final_write_timeout` for the last write to complete.
  ~BackgroundFile();
  BackgroundFile(const BackgroundFile&) = delete;
  BackgroundFile& operator=(const BackgroundFile&) = delete;

  [[nodiscard]] std::string path() const;

  /// The file's contents. None: it does not exist yet. Blocks on the disk.
  [[nodiscard]] datadir::Result<std::optional<std::string>> read() const;

  /// The file's modification time. None: it does not exist. Blocks on the disk.
  [[nodiscard]] std::optional<wire::WallTime> modified_at() const;

  /// Replaces the file atomically in the background. Of several pending texts, only the last is
  /// written.
  void write(std::string text);
  [[nodiscard]] bool is_writing() const;
  /// How long the write in progress has taken so far. None: there is no such write.
  [[nodiscard]] std::optional<Duration> pending_write() const;

  /// The error from the last write. Empty: it succeeded, or is still in progress.
  [[nodiscard]] std::error_code write_error() const;
  /// How long the disk took to sync the latest successful writes. This excludes the transfer of the
  /// text, because a large file is no sign of a slow disk.
  [[nodiscard]] RecentWrites recent_writes() const;

  static constexpr Duration final_write_timeout = std::chrono::seconds{1};

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;  ///< Shared with the thread, which can outlive this object.
};

}  // namespace duckduckgoose::node
