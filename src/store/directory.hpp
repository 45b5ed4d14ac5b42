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

/// The data directory of one node, open and locked. It holds the node's record; nothing else in it
/// is of value.
///
/// load() returns the record that was saved last. If the node died during a save, it may be the
/// record of that save. If load() cannot read either, it refuses, and never guesses. Once a save
/// has returned, load() never takes the directory for empty. docs/record.md has the files and their
/// bytes, and says why this holds after each crash.
class Directory {
 public:
  /// Opens the directory `path`, and locks it until this object dies. A missing directory is made
  /// with its parents (0700).
  ///
  /// New directories are synced into their parents. Otherwise a power cut could lose the directory
  /// with all that was saved in it.
  /// Errors: `in_use` with the process that has it; `disk`.
  /// `files` must outlive the result.
  [[nodiscard]] static std::expected<Directory, StoreError> open(Files& files,
                                                                 const std::string& path);

  /// Reads the record. None: this directory never had one, because no save has returned yet, or
  /// none since a reset.
  ///
  /// Errors: `damaged`, `unknown_format`, `vanished` (a save has returned, and the record is gone);
  /// `disk`.
  [[nodiscard]] std::expected<std::optional<Record>, StoreError> load();

  /// Replaces the record on the disk, all or nothing, and returns when the new one survives a power
  /// cut. load() must have returned before, and `saves` must be higher than in the record that is
  /// there. Otherwise the caller has a bug, and the program ends.
  ///
  /// How:    write record.new, fsync it, rename it over record, fsync the directory; then make
  ///         another record.new, so that the next save finds room on a full disk. The first save of
  ///         all also leaves the mark `record.held`, so that a record that vanishes is missed. If
  ///         only the hot part differs from what this object has saved last, that sector is written
  ///         over in place and synced.
  /// Cost:   two fsyncs, or one fdatasync for a hot save; called only when term, vote, promise
  ///         bound or configuration changes.
  /// Errors: `disk` with the call that failed; then the record on the disk is the old one or this
  ///         one, and the caller must stop. Nothing is tried again, and every later call gets
  ///         `must_stop`: after a failed fsync the page cache may lie about what is saved.
  /// Source: thesis 3.8; fsync(2), fdatasync(2), rename(2); Rebello and others: Can Applications
  ///         Recover from fsync Failures? (USENIX ATC 2020).
  [[nodiscard]] std::expected<void, StoreError> save(const Record& record);

  /// Record::saves of the record on the disk. 0: there is no record.
  [[nodiscard]] std::uint64_t saves() const { return saves_.value_or(0); }

  /// True if `record` differs from the last saved record only in the first `hot_bytes` bytes. A
  /// save then overwrites that one sector in place.
  [[nodiscard]] bool is_hot(const Record& record) const;

  /// Saves the parts of the record that do not bind the node, for example addresses. Call it while
  /// no message waits for the disk: then the next save(), for which messages do wait, can be hot.
  /// It needs an earlier save() of this object, and `saves` and the vitals (raft/record.hpp) must
  /// be as they were then. No message may depend on this call.
  ///
  /// Errors: as save(), but after `full` the record is as before, and the caller may go on.
  [[nodiscard]] std::expected<void, StoreError> refresh(const Record& record);

  /// Starts over: moves the record, damaged or not, to record.reset-1, -2 and so on. The next
  /// load() finds none. Returns the new path of the old record; none if there was no record.
  ///
  /// Errors: as save(). The directory then has the old record, or none.
  [[nodiscard]] std::expected<std::optional<std::string>, StoreError> reset();

  /// The text of the os::RunMarker that the last process in this directory has left. Empty: there
  /// is none. The marker tells how to find the processes that the run has left behind. So it has to
  /// survive a crash of the process, but not one of the machine.
  [[nodiscard]] std::expected<std::string, StoreError> run_marker() const;
  [[nodiscard]] std::expected<void, StoreError> write_run_marker(std::string_view text) const;

  /// True if an operator has said that this host must not lead. This outlives the record and its
  /// id: the next node in this directory is cordoned, too.
  [[nodiscard]] bool is_cordoned() const { return is_cordoned_; }
  /// Saves the mark, and returns when it survives a power cut. After an error is_cordoned() has the
  /// new value, but the next process may see the old one.
  [[nodiscard]] std::expected<void, StoreError> set_cordoned(bool is_cordoned);

  /// The absolute path.
  [[nodiscard]] const std::string& path() const { return path_; }

  static constexpr int resets_max = 100;  ///< The most old records that reset() keeps aside.

 private:
  Directory(Files& files, std::string path, OpenFile directory, OpenFile lock);

  /// The file of the record, if this process has written it. It stays open for hot saves.
  struct Written {
    OpenFile file;
    std::string cold;  ///< The text behind the hot part.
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
  bool marked_ = false;               ///< `record.held` is on the disk.
  bool is_cordoned_ = false;          ///< The file `cordoned` should be on the disk.
  bool is_cordon_noted_ = true;       ///< The disk agrees with `is_cordoned_`.
  std::optional<StoreError> failed_;  ///< The first save or reset that failed.
};

}  // namespace duckduckgoose::store
