#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "raft/record.hpp"
#include "store/error.hpp"
#include "store/files.hpp"

namespace duckduckgoose::store {

/// The data directory of one node, open and locked. The directory holds the node's record: its
/// durable state, such as its term and its vote. Safety depends on no other file there.
///
/// load() returns the record that was saved last. If the node died during a save, load() returns
/// the old or the new record. If it can read neither, it returns an error, and never guesses. Once
/// a save has returned, load() never reports the directory as empty. docs/record.md has the files
/// and their bytes, and says why this holds after each crash.
class Directory {
 public:
  /// Opens the directory `path`, and locks it until this object dies. A missing directory is made
  /// with its parents (0700).
  ///
  /// New directories are synced into their parents. Otherwise a power cut could lose the directory
  /// with all that was saved in it.
  /// Errors: `in_use`, whose message names the process that holds the lock; `disk`.
  /// `files` must outlive the result.
  [[nodiscard]] static std::expected<Directory, StoreError> open(Files& files,
                                                                 const std::string& path);

  /// Reads the record. None: this directory never had one, because no save has returned yet, or
  /// none since a reset.
  ///
  /// Errors: `damaged`, `unknown_format`, `vanished` (a save has returned, and the record is gone);
  /// `disk`.
  [[nodiscard]] std::expected<std::optional<Record>, StoreError> load();

  /// Replaces the record on the disk atomically, and returns when the new record survives a power
  /// cut. load() must have returned before, and `record.saves` must be higher than in the record on
  /// the disk. Otherwise the caller has a bug, and the program aborts.
  ///
  /// How:    write record.new, fsync it, rename it over record, fsync the directory; then make
  ///         another record.new, so that the next save finds room on a full disk. The very first
  ///         save also creates the file `record.held`, so that load() notices if the record
  ///         vanishes. A hot save is shorter: if only the first sector (the hot part) differs
  ///         from this object's last save, that sector is overwritten in place and synced.
  /// Cost:   two fsyncs, or one fdatasync for a hot save; called only when the term, the vote,
  ///         the longest promise or the configuration changes.
  /// Errors: `disk` with the call that failed. The disk then has the old or the new record, and
  ///         the caller must stop. There is no retry, and every later call gets `must_stop`,
  ///         because after a failed fsync the page cache may differ from the disk.
  /// Source: thesis 3.8; fsync(2), fdatasync(2), rename(2); Rebello and others: Can Applications
  ///         Recover from fsync Failures? (USENIX ATC 2020).
  [[nodiscard]] std::expected<void, StoreError> save(const Record& record);

  /// Record::saves of the record on the disk. 0: there is no record.
  [[nodiscard]] std::uint64_t saves() const { return saves_.value_or(0); }

  /// True if `record` differs from the last saved record only in the first `hot_bytes` bytes. A
  /// save then overwrites that one sector in place.
  [[nodiscard]] bool is_hot(const Record& record) const;

  /// Saves changes of the record that safety does not depend on, for example new addresses. Call it
  /// while the node is idle. The next save(), for which messages have to wait, is then faster,
  /// because it may need to overwrite only one sector (see is_hot()).
  ///
  /// This object must have done a save() before. `record.saves` and the fields of Vitals
  /// (raft/record.hpp) must be unchanged since that save. No message may depend on this call.
  ///
  /// Errors: as save(), except for `full`. After `full` the record on the disk is unchanged, and
  /// the caller may continue.
  [[nodiscard]] std::expected<void, StoreError> refresh(const Record& record);

  /// Starts over: moves the record, damaged or not, to record.reset-1, -2 and so on. The next
  /// load() finds none. Returns the new path of the old record; none if there was no record.
  ///
  /// Errors: as save(). The directory then has the old record, or none.
  [[nodiscard]] std::expected<std::optional<std::string>, StoreError> reset();

  /// The content of the file `run`, which the previous process in this directory has written. The
  /// text says how to find the child processes that the previous process has left running (see
  /// os::RunMarker). Empty: there is no such text. The file must survive a crash of the process,
  /// but need not survive a reboot.
  [[nodiscard]] std::expected<std::string, StoreError> run_marker() const;
  [[nodiscard]] std::expected<void, StoreError> write_run_marker(std::string_view text) const;

  /// True if the marker `unstopped` exists: a runner's service may still run. A marker that cannot
  /// be read counts as there.
  [[nodiscard]] bool owes_stop() const;
  /// Makes or removes the marker `unstopped`, which need not survive a power cut.
  [[nodiscard]] std::expected<void, StoreError> set_owes_stop(bool owes_stop) const;

  /// True if an operator has cordoned this host, so that it must not lead. The cordon outlives the
  /// record and its node id: a new node in this directory is cordoned, too.
  [[nodiscard]] bool is_cordoned() const { return is_cordoned_; }
  /// Saves whether this host is cordoned, and returns when the change survives a power cut. After
  /// an error is_cordoned() has the new value, but the next process may see the old one.
  [[nodiscard]] std::expected<void, StoreError> set_cordoned(bool is_cordoned);

  /// The absolute path.
  [[nodiscard]] const std::string& path() const { return path_; }

  /// The maximum number of old records, record.reset-N, in the directory. If that many exist,
  /// reset() fails.
  static constexpr int resets_max = 100;

 private:
  Directory(Files& files, std::string path, OpenFile directory, OpenFile lock);

  /// The file of the record, if this process has written it. It stays open for hot saves.
  struct Written {
    OpenFile file;
    std::string cold;  ///< The cold part of the file: all text after the first `hot_bytes` bytes.
    Record record;     ///< The record that the file holds now.
  };

  [[nodiscard]] Expected<void> put(const Record& record);
  [[nodiscard]] bool can_be_read(std::string_view text, const Record& record) const;
  [[nodiscard]] Expected<void> write_over_or_replace(std::string_view text, const Record& record);
  [[nodiscard]] Expected<bool> rewrite(std::string_view hot);
  [[nodiscard]] Expected<bool> is_in_place() const;
  [[nodiscard]] Expected<void> replace(std::string_view text, const Record& record);
  [[nodiscard]] Expected<void> mark();
  void keep_room(std::string_view text);
  [[nodiscard]] Expected<OpenFile> write(const char* name, std::string_view text);
  [[nodiscard]] Expected<void> sync_names(std::string_view what);
  [[nodiscard]] Expected<void> cordon_noted();
  [[nodiscard]] Expected<std::optional<std::string>> move_aside();
  [[nodiscard]] Expected<std::string> free_name();
  [[nodiscard]] std::string path_of(std::string_view name) const;
  [[nodiscard]] StoreError must_stop() const;

  Files* files_;
  std::string path_;
  OpenFile directory_;
  OpenFile lock_;
  std::optional<Written> written_;  ///< The file of the last save. None before the first save.
  /// Record::saves of the record on the disk. None before load() has returned.
  std::optional<std::uint64_t> saves_;
  /// True if the file `record.held` exists. That file proves that a save has returned.
  bool marked_ = false;
  /// True if this host is cordoned, so that the file `cordoned` should exist.
  bool is_cordoned_ = false;
  /// True if the file `cordoned` on the disk agrees with `is_cordoned_`.
  bool is_cordon_noted_ = true;
  /// The error of the first save or reset that failed. None: none has failed.
  std::optional<StoreError> failed_;
};

}  // namespace duckduckgoose::store
