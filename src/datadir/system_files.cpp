#include "datadir/system_files.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <tuple>

namespace duckduckgoose::datadir {
namespace {

std::unexpected<std::error_code> last_error() {
  return std::unexpected(std::error_code(errno, std::generic_category()));
}

/// Retries a call on EINTR.
template <class Call>
auto uninterrupted(Call call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

Result<void> done(int result) {
  if (result < 0) return last_error();
  return {};
}

/// The number of bytes transferred, or the error.
Result<std::size_t> moved(ssize_t result) {
  if (result < 0) return last_error();
  return static_cast<std::size_t>(result);
}

int number(Handle handle) { return static_cast<int>(handle); }

Result<Status> status_of(int result, const struct stat& found) {
  if (result < 0) return last_error();
  return Status{.device = found.st_dev,
                .inode = found.st_ino,
                .links = found.st_nlink,
                .bytes = static_cast<std::uint64_t>(found.st_size)};
}

int flags_of(Mode mode) {
  switch (mode) {
    case Mode::read:
      return O_RDONLY;
    case Mode::replace:
      return O_WRONLY | O_CREAT | O_TRUNC;
    case Mode::preserve:
      return O_WRONLY | O_CREAT;
  }
  std::unreachable();
}

/// When running as root, gives the file to the directory's owner. The node might run as that user,
/// and must be able to read what root wrote with `duckduckgoose recover`. Some file systems do not
/// allow this, in which case root keeps the file.
void give_to_owner(int directory, int file) {
  struct stat found{};
  if (::geteuid() != 0 || ::fstat(directory, &found) != 0) return;
  std::ignore = ::fchown(file, found.st_uid, found.st_gid);
}

/// Root must not follow a symlink placed by the directory's owner. The goose's command runs as that
/// user, and could trick root into writing to any file.
int flags_for_writing(int directory) {
  struct stat found{};
  const bool is_of_others =
      ::geteuid() == 0 && ::fstat(directory, &found) == 0 && found.st_uid != 0;
  return is_of_others ? O_NOFOLLOW : 0;
}

}  // namespace

Result<Handle> SystemFiles::open_directory(const std::string& path) {
  const int opened =
      uninterrupted([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
  if (opened < 0) return last_error();
  return Handle{opened};
}

Result<void> SystemFiles::make_directory(const std::string& path) {
  return done(::mkdir(path.c_str(), S_IRWXU));
}

Result<void> SystemFiles::remove_directory(const std::string& path) {
  return done(::rmdir(path.c_str()));
}

Result<Handle> SystemFiles::open(Handle directory, const std::string& name, Mode mode) {
  const int flags = flags_of(mode) | O_CLOEXEC | O_NOCTTY | O_NONBLOCK |
                    (mode == Mode::read ? 0 : flags_for_writing(number(directory)));
  const int opened = uninterrupted(
      [&] { return ::openat(number(directory), name.c_str(), flags, S_IRUSR | S_IWUSR); });
  if (opened < 0) return last_error();
  if (mode != Mode::read) give_to_owner(number(directory), opened);
  return Handle{opened};
}

Result<bool> SystemFiles::lock(Handle handle) {
  if (uninterrupted([&] { return ::flock(number(handle), LOCK_EX | LOCK_NB); }) == 0) return true;
  if (errno == EWOULDBLOCK) return false;
  return last_error();
}

Result<std::size_t> SystemFiles::read(Handle file, std::span<char> into) {
  return moved(uninterrupted([&] { return ::read(number(file), into.data(), into.size()); }));
}

Result<std::size_t> SystemFiles::write(Handle file, std::string_view text) {
  return moved(uninterrupted([&] { return ::write(number(file), text.data(), text.size()); }));
}

Result<std::size_t> SystemFiles::write_at(Handle file, std::size_t offset, std::string_view text) {
  return moved(uninterrupted([&] {
    return ::pwrite(number(file), text.data(), text.size(), static_cast<off_t>(offset));
  }));
}

Result<void> SystemFiles::truncate(Handle file, std::size_t bytes) {
  return done(uninterrupted([&] { return ::ftruncate(number(file), static_cast<off_t>(bytes)); }));
}

Result<void> SystemFiles::sync(Handle handle) { return done(::fsync(number(handle))); }

Result<void> SystemFiles::sync_data(Handle file) { return done(::fdatasync(number(file))); }

Result<void> SystemFiles::write_back(Handle file) {
  constexpr unsigned flags =
      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  if (::sync_file_range(number(file), 0, 0, flags) == 0) return {};
  // The kernel reports a write error only once, so the next sync() would not repeat it.
  const bool is_unsupported =
      errno == ENOSYS || errno == EOPNOTSUPP || errno == EINVAL || errno == EPERM;
  if (is_unsupported) return {};
  return last_error();
}

Result<Status> SystemFiles::status(Handle file) {
  struct stat found{};
  const int result = ::fstat(number(file), &found);
  return status_of(result, found);
}

Result<Status> SystemFiles::status(Handle directory, const std::string& name) {
  struct stat found{};
  const int result = ::fstatat(number(directory), name.c_str(), &found, AT_SYMLINK_NOFOLLOW);
  return status_of(result, found);
}

Result<void> SystemFiles::close(Handle handle) { return done(::close(number(handle))); }

Result<void> SystemFiles::rename(Handle directory, const std::string& from, const std::string& to) {
  return done(::renameat(number(directory), from.c_str(), number(directory), to.c_str()));
}

Result<void> SystemFiles::remove(Handle directory, const std::string& name) {
  return done(::unlinkat(number(directory), name.c_str(), 0));
}

}  // namespace duckduckgoose::datadir
