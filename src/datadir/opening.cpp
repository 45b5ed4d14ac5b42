#include "datadir/opening.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "datadir/layout.hpp"

namespace duckduckgoose::datadir {
namespace {

/// True if we cannot open or sync the directory, for example because it belongs to another user.
/// That user is then responsible for making its entries durable.
bool is_foreign(std::error_code error) {
  return error == std::errc::permission_denied || error == std::errc::read_only_file_system ||
         error == std::errc::invalid_argument || error == std::errc::operation_not_supported;
}

/// Syncs `path`, the parent of an existing directory, in case the process that created that
/// directory died before syncing the parent.
Expected<void> sync_parent(Files& files, const std::string& path) {
  auto opened = files.open_directory(path);
  if (!opened) {
    if (is_foreign(opened.error())) return {};
    return syscall_error(open_phrase, path, "open", opened.error());
  }
  const OpenFile parent(files, *opened);
  if (const auto synced = files.sync(parent.handle()); !synced && !is_foreign(synced.error())) {
    return syscall_error(open_phrase, path, "fsync", synced.error());
  }
  return {};
}

/// The lock's holder, according to the lock file.
std::string holder(Files& files, Handle directory) {
  const auto opened = files.open(directory, lock_name, Mode::read);
  if (!opened) return "another process";
  const OpenFile file(files, *opened);
  const auto text = read_all(files, file.handle(), 32).value_or("");
  const std::string pid = text.substr(0, text.find_first_not_of("0123456789"));
  return pid.empty() ? "another process" : "process " + pid;
}

}  // namespace

std::string absolute(const std::string& path) {
  std::string whole = std::filesystem::absolute(path).lexically_normal().string();
  if (whole.size() > 1 && whole.ends_with('/')) whole.pop_back();
  return whole;
}

Expected<OpenFile> open_or_create(Files& files, const std::string& path) {
  auto opened = files.open_directory(path);
  if (opened) {
    OpenFile directory(files, *opened);
    // "/.." gives the real parent, whereas stripping the last component might give the parent of a
    // symlink.
    if (auto synced = sync_parent(files, path + "/.."); !synced) {
      return std::unexpected(std::move(synced.error()));
    }
    return directory;
  }
  const std::string parent_path = std::filesystem::path(path).parent_path().string();
  if (!is_missing(opened.error()) || parent_path == path) {
    return syscall_error(open_phrase, path, "open", opened.error());
  }
  auto parent = open_or_create(files, parent_path);
  if (!parent) return parent;
  if (const auto made = files.make_directory(path);
      !made && made.error() != std::errc::file_exists) {
    return syscall_error(open_phrase, path, "mkdir", made.error());
  }
  if (const auto synced = files.sync(parent->handle()); !synced) {
    // Remove the directory, or the next process would find it and assume that it is durable.
    (void)files.remove_directory(path);
    return syscall_error(open_phrase, parent_path, "fsync", synced.error());
  }
  opened = files.open_directory(path);
  if (!opened) return syscall_error(open_phrase, path, "open", opened.error());
  return OpenFile(files, *opened);
}

Expected<OpenFile> take_lock(Files& files, Handle directory, const std::string& path) {
  const auto take = [&](Handle handle, const std::string& name) -> Expected<void> {
    const auto taken = files.lock(handle);
    if (!taken) return syscall_error(open_phrase, name, "flock", taken.error());
    if (*taken) return {};
    return std::unexpected(Error{
        .kind = ErrorKind::in_use,
        .message = "the data directory " + path + " is in use by " + holder(files, directory) +
                   "; stop the other node, or choose a "
                   "different directory with --data (removing the lock file does not help)"});
  };
  // Take two locks. The directory lock survives deletion of the lock file, and the file lock can be
  // visible to other machines on a network file system.
  if (auto taken = take(directory, path); !taken) return std::unexpected(std::move(taken.error()));
  const std::string lock_path = path + "/" + lock_name;
  const auto opened = files.open(directory, lock_name, Mode::preserve);
  if (!opened) return syscall_error(open_phrase, lock_path, "open", opened.error());
  OpenFile lock(files, *opened);
  if (auto taken = take(lock.handle(), lock_path); !taken) {
    return std::unexpected(std::move(taken.error()));
  }
  std::string pid = std::to_string(getpid());
  pid.resize(std::max<std::size_t>(pid.size(), 10),
             ' ');  // long enough to overwrite any previous PID
  if (const auto wrote = write_all(files, lock.handle(), pid + "\n"); !wrote) {
    return syscall_error(open_phrase, lock_path, "write", wrote.error());
  }
  return lock;
}

}  // namespace duckduckgoose::datadir
