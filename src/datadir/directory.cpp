#include "datadir/directory.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "datadir/format.hpp"
#include "datadir/layout.hpp"
#include "datadir/opening.hpp"
#include "datadir/reading.hpp"
#include "datadir/version.hpp"

namespace duckduckgoose::datadir {
namespace {

constexpr std::string_view held_text =
    "This directory should contain the node's state file, `record`. If that file is missing,\n"
    "run `duckduckgoose reset` so that this node can rejoin as a new node.\n";
constexpr std::string_view cordon_text =
    "This node is cordoned: it cannot be the goose until you run `duckduckgoose uncordon`.\n";

}  // namespace

Directory::Directory(Files& files, std::string path, OpenFile directory, OpenFile lock)
    : files_(&files),
      path_(std::move(path)),
      directory_(std::move(directory)),
      lock_(std::move(lock)) {}

Expected<Directory> Directory::open(Files& files, const std::string& path) {
  std::string whole = absolute(path);
  auto directory = open_or_create(files, whole);
  if (!directory) return std::unexpected(std::move(directory.error()));
  auto lock = take_lock(files, directory->handle(), whole);
  if (!lock) return std::unexpected(std::move(lock.error()));
  const auto is_cordoned = exists(files, directory->handle(), whole, cordon_name);
  if (!is_cordoned) return std::unexpected(is_cordoned.error());
  Directory opened(files, std::move(whole), std::move(*directory), std::move(*lock));
  opened.is_cordoned_ = *is_cordoned;
  return opened;
}

Expected<std::optional<Record>> Directory::load() {
  if (failure_) return std::unexpected(must_stop_error());
  auto loaded = load_from(*files_, directory_.handle(), path_);
  if (!loaded) return std::unexpected(std::move(loaded.error()));
  has_held_marker_ = loaded->has_held_marker;
  saves_ = loaded->record ? loaded->record->saves : 0;
  return std::move(loaded->record);
}

Expected<void> Directory::save(const Record& record) {
  if (failure_) return std::unexpected(must_stop_error());
  ensure(saves_.has_value());
  ensure(record.saves > *saves_);
  auto done = write_record(record);
  const bool is_full = !done && done.error().kind == ErrorKind::full;
  if (!is_full || !saved_file_ || can_save_in_place(record)) return done;
  // The disk is too full for a new file that includes what this node has learned about other nodes,
  // but the fields that safety depends on might still fit in the old file.
  Record bound = record;
  bound.seen = saved_file_->record.seen;
  bound.slot = saved_file_->record.slot;
  bound.addresses = saved_file_->record.addresses;
  if (!can_save_in_place(bound)) return done;
  failure_.reset();
  return write_record(bound);
}

Expected<void> Directory::refresh(const Record& record) {
  if (failure_) return std::unexpected(must_stop_error());
  ensure(saved_file_.has_value());
  ensure(record.saves == saves_);
  auto done = write_record(record);
  // There was no room for the new file, but the old one is intact.
  if (!done && done.error().kind == ErrorKind::full && saved_file_) failure_.reset();
  return done;
}

bool Directory::can_save_in_place(const Record& record) const {
  return saved_file_ &&
         saved_file_->cold == std::string_view(to_text(record, program_version)).substr(hot_bytes);
}

Expected<void> Directory::write_record(const Record& record) {
  const std::string text = to_text(record, program_version);
  ensure(round_trips(text, record));  // never write a record that cannot be read back
  auto done = overwrite_or_replace(text, record);
  if (done) {
    saves_ = record.saves;
  } else {
    failure_ = done.error();
  }
  return done;
}

bool Directory::round_trips(std::string_view text, const Record& record) const {
  const bool can_save_in_place = saved_file_ && saved_file_->cold == text.substr(hot_bytes);
  return (can_save_in_place ? from_hot_part(text, saved_file_->record) : from_text(text)) == record;
}

Expected<void> Directory::overwrite_or_replace(std::string_view text, const Record& record) {
  if (saved_file_ && saved_file_->cold == text.substr(hot_bytes)) {
    const auto rewritten = overwrite_hot(text.substr(0, hot_bytes));
    if (!rewritten) return std::unexpected(rewritten.error());
    if (*rewritten) {
      saved_file_->record = record;
      return {};
    }
  }
  return replace(text, record);
}

/// Returns false if the caller must fall back to replacing the file, because the write was short or
/// the open file is no longer the state file.
Expected<bool> Directory::overwrite_hot(std::string_view hot) {
  if (auto before = is_in_place(); !before || !*before) return before;
  const auto wrote = files_->write_at(saved_file_->file.handle(), 0, hot);
  if (!wrote) {
    auto why = syscall_error(save_phrase, path_of(record_name), "pwrite", wrote.error());
    // If the disk is full, the old sector is intact.
    if (is_full(wrote.error())) why.error().kind = ErrorKind::full;
    return why;
  }
  if (*wrote != hot.size()) return false;
  if (const auto synced = files_->sync_data(saved_file_->file.handle()); !synced) {
    return syscall_error(save_phrase, path_of(record_name), "fdatasync", synced.error());
  }
  return is_in_place();  // if the file is moved after this check, it has the new record
}

/// True if the open file is still the state file, with no other hard link and its original size.
Expected<bool> Directory::is_in_place() const {
  const auto mine = files_->status(saved_file_->file.handle());
  if (!mine) return syscall_error(save_phrase, path_of(record_name), "fstat", mine.error());
  const auto there = files_->status(directory_.handle(), record_name);
  if (!there && is_missing(there.error())) return false;
  if (!there) return syscall_error(save_phrase, path_of(record_name), "fstatat", there.error());
  return *mine == *there && mine->links == 1 && mine->bytes == hot_bytes + saved_file_->cold.size();
}

Expected<void> Directory::replace(std::string_view text, const Record& record) {
  auto file = write(new_record_name, text);
  if (!file) return std::unexpected(std::move(file.error()));  // `full`: the old file is intact
  auto before = std::exchange(saved_file_, std::nullopt);      // closed after the rename
  if (const auto renamed = files_->rename(directory_.handle(), new_record_name, record_name);
      !renamed) {
    return syscall_error(save_phrase, path_of(new_record_name), "rename", renamed.error());
  }
  if (auto synced = sync_entries(save_phrase); !synced) return synced;
  saved_file_.emplace(std::move(*file), std::string(text.substr(hot_bytes)), record);
  before.reset();  // closing the old file frees its blocks
  reserve_space(text);
  return has_held_marker_ ? Expected<void>{} : write_held_marker();
}

/// Reserves disk space for the next full save, so that a node can start even on a full disk. The
/// file's contents are irrelevant, and this is best effort.
void Directory::reserve_space(std::string_view text) {
  const auto opened = files_->open(directory_.handle(), new_record_name, Mode::preserve);
  if (!opened) return;
  const OpenFile file(*files_, *opened);
  static_cast<void>(write_all(*files_, file.handle(), text));
}

/// The marker is written after the record. Otherwise a crash in between would look like a lost
/// record.
Expected<void> Directory::write_held_marker() {
  Expected<void> marked;
  if (const auto file = write(held_marker_name, held_text); !file) {
    marked = std::unexpected(Error{ErrorKind::disk, file.error().message});
  } else {
    marked = sync_entries(save_phrase);
  }
  has_held_marker_ = marked.has_value();
  // The marker might not be durable, so the next process must not rely on it.
  if (!has_held_marker_) (void)files_->remove(directory_.handle(), held_marker_name);
  return marked;
}

/// Writes and syncs the file and returns it still open; closing it later cannot lose data. Reuses
/// the file's existing blocks, because no new blocks can be allocated on a full disk.
Expected<OpenFile> Directory::write(const char* name, std::string_view text) {
  const auto failed = [&](std::string_view call, std::error_code error) {
    auto why = syscall_error(save_phrase, path_of(name), call, error);
    if (is_full(error)) why.error().kind = ErrorKind::full;
    return why;
  };
  const auto opened = files_->open(directory_.handle(), name, Mode::preserve);
  if (!opened) return failed("open", opened.error());
  OpenFile file(*files_, *opened);
  if (const auto wrote = write_all(*files_, file.handle(), text); !wrote) {
    return failed("write", wrote.error());
  }
  if (const auto cut = files_->truncate(file.handle(), text.size()); !cut) {
    return failed("ftruncate", cut.error());
  }
  if (const auto synced = files_->sync(file.handle()); !synced) {
    return syscall_error(save_phrase, path_of(name), "fsync", synced.error());
  }
  return file;
}

Expected<void> Directory::sync_entries(std::string_view what) {
  if (const auto synced = files_->sync(directory_.handle()); !synced) {
    return syscall_error(what, path_, "fsync", synced.error());
  }
  return {};
}

Expected<std::string> Directory::run_marker() const {
  constexpr std::size_t bytes_max = 4096;
  const auto opened = files_->open(directory_.handle(), run_marker_name, Mode::read);
  if (!opened && is_missing(opened.error())) return std::string{};
  if (!opened)
    return syscall_error(marker_phrase, path_of(run_marker_name), "open", opened.error());
  const OpenFile file(*files_, *opened);
  auto text = read_all(*files_, file.handle(), bytes_max);
  if (text) return *std::move(text);
  return syscall_error(marker_phrase, path_of(run_marker_name), "read", text.error());
}

Expected<void> Directory::write_run_marker(std::string_view text) const {
  const auto opened = files_->open(directory_.handle(), run_marker_name, Mode::preserve);
  if (!opened)
    return syscall_error(marker_phrase, path_of(run_marker_name), "open", opened.error());
  const OpenFile file(*files_, *opened);
  auto wrote = write_all(*files_, file.handle(), text);
  if (wrote) wrote = files_->truncate(file.handle(), text.size());
  if (wrote) return {};
  return syscall_error(marker_phrase, path_of(run_marker_name), "write", wrote.error());
}

bool Directory::has_unconfirmed_stop() const {
  return exists(*files_, directory_.handle(), path_, unstopped_name).value_or(true);
}

Expected<void> Directory::set_unconfirmed_stop(bool has_unconfirmed_stop) const {
  const std::string path = path_of(unstopped_name);
  if (!has_unconfirmed_stop) {
    const auto removed = files_->remove(directory_.handle(), unstopped_name);
    if (removed || is_missing(removed.error())) return {};
    return syscall_error(marker_phrase, path, "unlink", removed.error());
  }
  const auto opened = files_->open(directory_.handle(), unstopped_name, Mode::replace);
  if (!opened) return syscall_error(marker_phrase, path, "open", opened.error());
  const OpenFile closes(*files_, *opened);
  return {};
}

Expected<void> Directory::set_cordoned(bool is_cordoned) {
  if (std::exchange(is_cordoned_, is_cordoned) == is_cordoned && is_cordon_synced_) return {};
  is_cordon_synced_ = false;  // if this fails, the next call tries again
  const auto failed = [&](std::string_view call, std::error_code error) {
    return syscall_error(cordon_phrase, path_of(cordon_name), call, error);
  };
  if (!is_cordoned) {
    const auto removed = files_->remove(directory_.handle(), cordon_name);
    if (!removed && !is_missing(removed.error())) return failed("unlink", removed.error());
    return sync_cordon();
  }
  const auto opened = files_->open(directory_.handle(), cordon_name, Mode::replace);
  if (!opened) return failed("open", opened.error());
  const OpenFile file(*files_, *opened);
  const auto wrote = write_all(*files_, file.handle(), cordon_text);
  if (!wrote) return failed("write", wrote.error());
  return sync_cordon();
}

/// Syncs only the directory, because all that matters is whether the file exists.
Expected<void> Directory::sync_cordon() {
  auto synced = sync_entries(cordon_phrase);
  is_cordon_synced_ = synced.has_value();
  return synced;
}

Expected<std::optional<std::string>> Directory::reset() {
  if (failure_) return std::unexpected(must_stop_error());
  saves_.reset();
  saved_file_.reset();
  auto kept = move_aside();
  if (!kept) failure_ = kept.error();
  return kept;
}

Expected<std::optional<std::string>> Directory::move_aside() {
  const auto marked = exists(*files_, directory_.handle(), path_, held_marker_name);
  if (!marked) return std::unexpected(marked.error());
  if (*marked) {
    // The marker's removal must be durable before the record is moved. Otherwise a crash in between
    // would look like a lost record.
    if (const auto removed = files_->remove(directory_.handle(), held_marker_name); !removed) {
      return syscall_error(reset_phrase, path_of(held_marker_name), "unlink", removed.error());
    }
    if (auto synced = sync_entries(reset_phrase); !synced) return std::unexpected(synced.error());
  }
  const auto present = exists(*files_, directory_.handle(), path_, record_name);
  if (!present) return std::unexpected(present.error());
  if (!*present) return std::nullopt;
  const auto name = unused_reset_name();
  if (!name) return std::unexpected(name.error());
  if (const auto renamed = files_->rename(directory_.handle(), record_name, *name); !renamed) {
    return syscall_error(reset_phrase, path_of(record_name), "rename", renamed.error());
  }
  if (auto synced = sync_entries(reset_phrase); !synced) return std::unexpected(synced.error());
  return path_of(*name);
}

Expected<std::string> Directory::unused_reset_name() {
  for (int number = 1; number <= resets_max; ++number) {
    std::string name = reset_prefix + std::to_string(number);
    const auto taken = exists(*files_, directory_.handle(), path_, name);
    if (!taken) return std::unexpected(taken.error());
    if (!*taken) return name;
  }
  return std::unexpected(Error{
      .kind = ErrorKind::disk,
      .message = "cannot reset the data directory: " + path_ + " already contains " +
                 std::to_string(resets_max) + " state files from earlier resets; delete any " +
                 path_of(reset_prefix) + "* files that you no longer need"});
}

std::string Directory::path_of(std::string_view name) const {
  return path_ + "/" + std::string(name);
}

Error Directory::must_stop_error() const {
  return {
      .kind = ErrorKind::must_stop,
      .message = "this process must stop because an earlier write to its data directory failed: " +
                 failure_->message};
}

}  // namespace duckduckgoose::datadir
