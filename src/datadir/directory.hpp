#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "datadir/error.hpp"
#include "datadir/files.hpp"
#include "raft/record.hpp"

namespace duckduckgoose::datadir {

/// A node's data directory, open and locked. It holds the node's record: its durable state, such as
/// its term and vote. Safety does not depend on any other file in the directory.
///
/// load() returns the most recently saved record, or either the old or the new one if the node died
/// during a save. If load() can read neither, it fails rather than guess. Once a save has returned,
/// load() never reports the directory as empty. docs/internals/state-file.md describes the files
/// and their format, and explains why this holds after any crash.
class Directory {
 public:
  /// Opens the directory `path` and locks it for this object's lifetime. `files` must outlive the
  /// result.
  ///
  /// A missing directory is created along with its parents (0700). Each new directory is synced
  /// into its parent, because otherwise a power failure could lose the directory and everything
  /// saved in it.
  /// Errors: `in_use`, whose message names the process that holds the lock; `disk`.
  [[nodiscard]] static std::expected<Directory, Error> open(Files& files, const std::string& path);

  /// Reads the record. None: no save has completed yet, or none since a reset.
  ///
  /// Errors: `damaged`, `unknown_format`, `vanished` (a save completed, but the record is gone),
  /// `disk`.
  [[nodiscard]] std::expected<std::optional<Record>, Error> load();

  /// Atomically replaces the record on disk, and returns once the new one is durable. Aborts unless
  /// load() has returned and `record.saves` is higher than in the record on disk.
  ///
  /// How:    write record.new, fsync it, rename it over record, fsync the directory; then create
  ///         another record.new, so that the next save has room on a full disk. The very first
  ///         save also creates `record.held`, so that load() notices if the record vanishes.
  ///         If only the first sector (the hot part) differs from this object's last save, a hot
  ///         save just overwrites and syncs that sector.
  /// Cost:   two fsyncs, or one fdatasync for a hot save; called only when the term, the vote,
  ///         the longest promise or the configuration changes.
  /// Errors: `disk`, naming the call that failed. The disk then has either the old or the new
  ///         record, and the caller must stop. There is no retry, and every later call returns
  ///         `must_stop`, because after a failed fsync the page cache can differ from the disk.
  /// Source: thesis 3.8; fsync(2), fdatasync(2), rename(2); Rebello et al.: Can Applications
  ///         Recover from fsync Failures? (USENIX ATC 2020).
  [[nodiscard]] std::expected<void, Error> save(const Record& record);

  /// Record::saves of the record on disk. 0: there is no record.
  [[nodiscard]] std::uint64_t saves() const { return saves_.value_or(0); }

  /// True if `record` differs from the last saved record only in the first `hot_bytes` bytes. A
  /// save then overwrites that one sector in place.
  [[nodiscard]] bool can_save_in_place(const Record& record) const;

  /// Saves changes that safety does not depend on, such as new addresses. Call it while the node is
  /// idle. The next save() might then need to overwrite only one sector (see can_save_in_place()),
  /// which matters because messages have to wait for save().
  ///
  /// save() must have been called on this object, and `record.saves` and the fields of Vitals
  /// (raft/record.hpp) must not have changed since then. No message is allowed to depend on this
  /// call.
  ///
  /// Errors: as for save(), except that after `full` the record on disk is unchanged and the caller
  /// can continue.
  [[nodiscard]] std::expected<void, Error> refresh(const Record& record);

  /// Renames the record, corrupt or not, to record.reset-1, -2 and so on, so that the next load()
  /// finds none. Returns the file's new path, or none if there was no record.
  ///
  /// Errors: as for save(). The directory then has either the old record or none.
  [[nodiscard]] std::expected<std::optional<std::string>, Error> reset();

  /// The contents of the file `run`, which say how to find any children that the previous process
  /// left running (see os::RunMarker). Empty: there is no marker. The file must survive a process
  /// crash, but need not survive a reboot.
  [[nodiscard]] std::expected<std::string, Error> run_marker() const;
  [[nodiscard]] std::expected<void, Error> write_run_marker(std::string_view text) const;

  /// True if the marker `unstopped` exists, meaning that a runner's service might still be running.
  /// An unreadable marker is treated as present.
  [[nodiscard]] bool has_unconfirmed_stop() const;
  /// Creates or removes the marker `unstopped`, which need not survive a power failure.
  [[nodiscard]] std::expected<void, Error> set_unconfirmed_stop(bool has_unconfirmed_stop) const;

  /// True if an operator has cordoned this host, so that it must not lead. The cordon outlives the
  /// record and its node id: a new node in this directory is also cordoned.
  [[nodiscard]] bool is_cordoned() const { return is_cordoned_; }
  /// Saves the cordon state, and returns once it is durable. After an error, is_cordoned() returns
  /// the new value, but the next process might see the old one.
  [[nodiscard]] std::expected<void, Error> set_cordoned(bool is_cordoned);

  /// The absolute path.
  [[nodiscard]] const std::string& path() const { return path_; }

  /// reset() fails once the directory contains this many record.reset-N files.
  static constexpr int resets_max = 100;

 private:
  Directory(Files& files, std::string path, OpenFile directory, OpenFile lock);

  /// The state file as this process last wrote it, kept open for hot saves.
  struct SavedFile {
    OpenFile file;
    std::string cold;  ///< The cold part of the file: all text after the first `hot_bytes` bytes.
    Record record;     ///< The record that the file holds now.
  };

  [[nodiscard]] Expected<void> write_record(const Record& record);
  [[nodiscard]] bool round_trips(std::string_view text, const Record& record) const;
  [[nodiscard]] Expected<void> overwrite_or_replace(std::string_view text, const Record& record);
  [[nodiscard]] Expected<bool> overwrite_hot(std::string_view hot);
  [[nodiscard]] Expected<bool> is_in_place() const;
  [[nodiscard]] Expected<void> replace(std::string_view text, const Record& record);
  [[nodiscard]] Expected<void> write_held_marker();
  void reserve_space(std::string_view text);
  [[nodiscard]] Expected<OpenFile> write(const char* name, std::string_view text);
  [[nodiscard]] Expected<void> sync_entries(std::string_view what);
  [[nodiscard]] Expected<void> sync_cordon();
  [[nodiscard]] Expected<std::optional<std::string>> move_aside();
  [[nodiscard]] Expected<std::string> unused_reset_name();
  [[nodiscard]] std::string path_of(std::string_view name) const;
  [[nodiscard]] Error must_stop_error() const;

  Files* files_;
  std::string path_;
  OpenFile directory_;
  OpenFile lock_;
  std::optional<SavedFile> saved_file_;  ///< None before the first save.
  /// Record::saves of the record on disk. None until load() has returned.
  std::optional<std::uint64_t> saves_;
  /// True if `record.held` exists, which proves that a save has completed.
  bool has_held_marker_ = false;
  /// True if this host is cordoned, so that the file `cordoned` should exist.
  bool is_cordoned_ = false;
  /// True if the file `cordoned` is in sync with `is_cordoned_`.
  bool is_cordon_synced_ = true;
  /// The error from the first save or reset that failed, if any.
  std::optional<Error> failure_;
};

}  // namespace duckduckgoose::datadir
