#pragma once

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace duckduckgoose::datadir {

template <class T>
using Result = std::expected<T, std::error_code>;

/// Identifies a file or directory opened through Files, like a file descriptor.
enum class Handle : int {};

/// The access mode for Files::open().
enum class Mode {
  read,      ///< Read-only. The file must exist.
  replace,   ///< Write-only. Creates the file, or truncates an existing one.
  preserve,  ///< Write-only. Creates the file, or keeps an existing one's contents.
};

/// The result of stat(2): the identity of a file, its number of hard links, and its size.
struct Status {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::uint64_t links = 0;
  std::uint64_t bytes = 0;
  bool operator==(const Status&) const = default;
};

/// The system calls that Directory needs, one function each. Tests substitute a fake disk that
/// loses unsynced data and fails on demand. Names are relative to a directory handle, so a save
/// goes to the locked directory even if another directory has been moved to its path.
/// Errors: those of the system call. Calls are retried on EINTR, except for `sync`, `sync_data` and
/// `close`.
/// Source: open(2), mkdir(2), flock(2), read(2), write(2), pwrite(2), truncate(2), fsync(2),
/// fdatasync(2), stat(2), close(2), rename(2), unlink(2).
class Files {
 public:
  virtual ~Files() = default;

  [[nodiscard]] virtual Result<Handle> open_directory(const std::string& path) = 0;

  /// Creates a directory with mode 0700.
  [[nodiscard]] virtual Result<void> make_directory(const std::string& path) = 0;
  [[nodiscard]] virtual Result<void> remove_directory(const std::string& path) = 0;

  /// Opens a file; a new one gets mode 0600. Never blocks: a FIFO either fails or appears empty.
  [[nodiscard]] virtual Result<Handle> open(Handle directory, const std::string& name,
                                            Mode mode) = 0;

  /// Takes an exclusive flock(2), which lasts until the handle is closed. False if another process
  /// holds the lock.
  [[nodiscard]] virtual Result<bool> lock(Handle handle) = 0;

  /// Returns the number of bytes read, 0 at the end of the file.
  [[nodiscard]] virtual Result<std::size_t> read(Handle file, std::span<char> into) = 0;

  /// Returns the number of bytes written, which can be short.
  [[nodiscard]] virtual Result<std::size_t> write(Handle file, std::string_view text) = 0;

  /// Overwrites the file at `offset`. Returns the number of bytes written, which can be short.
  [[nodiscard]] virtual Result<std::size_t> write_at(Handle file, std::size_t offset,
                                                     std::string_view text) = 0;

  [[nodiscard]] virtual Result<void> truncate(Handle file, std::size_t bytes) = 0;

  /// Calls fsync(2), which returns once the file or the directory's entries are durable. After an
  /// error the state of the disk is unknown, and a retry can report success even though the data is
  /// lost.
  [[nodiscard]] virtual Result<void> sync(Handle handle) = 0;

  /// Calls fdatasync(2), which skips metadata that is not needed to read the file. It costs a
  /// single disk write if no block was allocated.
  [[nodiscard]] virtual Result<void> sync_data(Handle file) = 0;

  [[nodiscard]] virtual Result<Status> status(Handle file) = 0;

  /// The status of the file `name` in `directory`. A symbolic link is not followed.
  [[nodiscard]] virtual Result<Status> status(Handle directory, const std::string& name) = 0;

  /// Closes the handle, even if the result is an error.
  [[nodiscard]] virtual Result<void> close(Handle handle) = 0;

  /// Renames `from` to `to`, atomically replacing any existing file.
  [[nodiscard]] virtual Result<void> rename(Handle directory, const std::string& from,
                                            const std::string& to) = 0;
  [[nodiscard]] virtual Result<void> remove(Handle directory, const std::string& name) = 0;
};

/// A handle that is closed when it goes out of scope. `files` must outlive it.
class OpenFile {
 public:
  OpenFile(Files& files, Handle handle) : files_(&files), handle_(handle) {}
  OpenFile(OpenFile&& other) noexcept
      : files_(std::exchange(other.files_, nullptr)), handle_(other.handle_) {}
  OpenFile& operator=(OpenFile&& other) noexcept {
    std::swap(files_, other.files_);
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~OpenFile() {
    if (files_ != nullptr) (void)files_->close(handle_);
  }

  [[nodiscard]] Handle handle() const { return handle_; }

 private:
  Files* files_;
  Handle handle_;
};

/// Writes all of `text`, retrying after short writes.
[[nodiscard]] Result<void> write_all(Files& files, Handle file, std::string_view text);

/// Reads the rest of the file, but stops once it has more than `bytes_max` bytes. A result longer
/// than `bytes_max` means that the file is too large; such a result might be incomplete.
[[nodiscard]] Result<std::string> read_all(Files& files, Handle file, std::size_t bytes_max);

/// True if the disk or the quota is full.
[[nodiscard]] inline bool is_full(std::error_code error) {
  return error == std::errc::no_space_on_device || error.value() == EDQUOT;
}

/// True for a possibly temporary shortage of disk space, file descriptors or memory. Any other
/// error is considered a disk failure.
[[nodiscard]] inline bool is_shortage(std::error_code error) {
  return is_full(error) || error == std::errc::too_many_files_open ||
         error == std::errc::too_many_files_open_in_system ||
         error == std::errc::not_enough_memory || error == std::errc::no_buffer_space;
}

[[nodiscard]] inline bool is_missing(std::error_code error) {
  return error == std::errc::no_such_file_or_directory;
}

}  // namespace duckduckgoose::datadir
