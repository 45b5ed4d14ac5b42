#include "datadir/reading.hpp"

#include <chrono>
#include <thread>
#include <utility>

#include "datadir/directory.hpp"
#include "datadir/format.hpp"
#include "datadir/layout.hpp"
#include "datadir/opening.hpp"
#include "datadir/version.hpp"

namespace duckduckgoose::datadir {
namespace {

std::string over_again(const std::string& path) {
  return "run `duckduckgoose reset --data " + path +
         "` to set any old state aside and let this node rejoin as a new node";
}

/// The error for an unreadable record. The node must not continue with a suspect record, because it
/// might then vote twice.
Error unreadable(const FormatError& why, const std::string& path) {
  const std::string file = path + "/" + record_name;
  if (why.kind == FormatError::Kind::damaged) {
    return {
        .kind = ErrorKind::damaged,
        .message = "the state file " + file + " is corrupt: " + why.detail +
                   "; the node cannot start safely; check the disk, then " + over_again(path) +
                   " (do not restore the state file from a backup: an old copy would be rejected)"};
  }
  return {.kind = ErrorKind::unknown_format,
          .message = "cannot read the state file " + file + ": " + why.detail +
                     ", but this version (" + std::string{program_version} +
                     ") only reads formats 1 to " + std::to_string(record_format) +
                     "; use the version that wrote the file, or " + over_again(path)};
}

/// A record can look corrupt while a node is overwriting its hot part. That is rare and takes
/// microseconds, so a few retries are enough.
constexpr int rereads_max = 5;
constexpr std::chrono::milliseconds poll_again_after{10};

bool is_damaged(const Expected<LoadResult>& loaded) {
  return !loaded && loaded.error().kind == ErrorKind::damaged;
}

}  // namespace

Expected<bool> exists(Files& files, Handle directory, const std::string& path,
                      const std::string& name) {
  const auto opened = files.open(directory, name, Mode::read);
  if (opened) {
    (void)files.close(*opened);
    return true;
  }
  if (is_missing(opened.error())) return false;
  return syscall_error(load_phrase, path + "/" + name, "open", opened.error());
}

Expected<LoadResult> load_from(Files& files, Handle directory, const std::string& path) {
  const std::string file_path = path + "/" + record_name;
  const auto has_held_marker = exists(files, directory, path, held_marker_name);
  if (!has_held_marker) return std::unexpected(has_held_marker.error());
  const auto opened = files.open(directory, record_name, Mode::read);
  if (!opened && is_missing(opened.error())) {
    if (!*has_held_marker) return LoadResult{};
    return std::unexpected(Error{
        .kind = ErrorKind::vanished,
        .message = "the state file " + file_path +
                   " is missing, and the node cannot start safely without it (the marker file " +
                   path + "/" + held_marker_name +
                   " shows that it used to exist); if you moved the state file, move it back; "
                   "otherwise, " +
                   over_again(path)});
  }
  if (!opened) return syscall_error(load_phrase, file_path, "open", opened.error());
  const OpenFile file(files, *opened);
  auto text = read_all(files, file.handle(), record_bytes_max);
  if (!text) return syscall_error(load_phrase, file_path, "read", text.error());
  auto record = from_text(*text);
  if (!record) return std::unexpected(unreadable(record.error(), path));
  return LoadResult{
      .record = std::move(*record), .text = std::move(*text), .has_held_marker = *has_held_marker};
}

Expected<LoadResult> read_record(Files& files, const std::string& path) {
  const std::string whole = absolute(path);
  const auto opened = files.open_directory(whole);
  if (!opened) {
    if (is_missing(opened.error())) return LoadResult{};
    return syscall_error(load_phrase, whole, "open", opened.error());
  }
  const OpenFile directory(files, *opened);
  auto loaded = load_from(files, directory.handle(), whole);
  for (int again = 0; again < rereads_max && is_damaged(loaded); ++again) {
    std::this_thread::sleep_for(poll_again_after);
    loaded = load_from(files, directory.handle(), whole);
  }
  return loaded;
}

}  // namespace duckduckgoose::datadir
