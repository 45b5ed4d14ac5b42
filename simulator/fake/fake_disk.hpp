#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/prng.hpp"
#include "datadir/files.hpp"

namespace duckduckgoose::datadir {

/// A simulated disk that guarantees no more than a real one. After a power failure, unsynced data
/// can be present, missing or partly written. A failed sync loses the data that it should have
/// saved, and the next sync reports success, as on Linux. The disk is a value, so copies are
/// independent.
class FakeDisk : public Files {
 public:
  /// A fault injected into one call. Calls are numbered from 1.
  struct Fault {
    enum class How {
      power_off,     ///< This call and all later ones do nothing.
      error,         ///< The call fails and has no effect.
      error_behind,  ///< The call takes effect but reports an error.
      short_write,   ///< A write succeeds with half of the data. Other calls are unaffected.
      no_write,      ///< A write returns 0 without writing anything. Other calls are unaffected.
    };
    int call = 0;
    How how = How::error;
    std::errc error = std::errc::io_error;
  };

  FakeDisk();

  void plan(Fault fault) { fault_ = fault; }
  /// Fills the disk. From then on, the only free blocks are those that files release.
  void fill() { free_blocks_ = 0; }
  [[nodiscard]] const std::vector<std::string>& calls() const { return calls_; }
  [[nodiscard]] bool was_hit() const;  ///< True if the planned fault has been reached.

  /// The disk as the next process sees it without a reboot: handles, locks and the fault are gone,
  /// and unsynced data is still unsynced.
  [[nodiscard]] FakeDisk after_kill() const;

  /// Every disk state that a power failure at this point could leave.
  [[nodiscard]] std::vector<FakeDisk> after_power_cut() const;

  /// A random element of after_power_cut().
  [[nodiscard]] FakeDisk after_a_power_cut(Prng& prng) const;

  /// Every disk state that a power failure could leave if sector writes are not atomic, so that a
  /// sector mixes old and new data. Empty if no sector was being written.
  [[nodiscard]] std::vector<FakeDisk> after_torn_sector() const;

  /// True if every file and directory matches the other disk, including unsynced data.
  [[nodiscard]] bool has_same_files(const FakeDisk& other) const { return nodes_ == other.nodes_; }

  /// A file's contents, for tests that corrupt it. The file must exist.
  std::string& text_at(const std::string& path);
  void remove_at(const std::string& path);
  /// Copies a directory that contains only files. The copy is durable immediately.
  void copy_directory(const std::string& from, const std::string& to);
  [[nodiscard]] bool has(const std::string& path) const;

  [[nodiscard]] Result<Handle> open_directory(const std::string& path) override;
  [[nodiscard]] Result<void> make_directory(const std::string& path) override;
  [[nodiscard]] Result<void> remove_directory(const std::string& path) override;
  [[nodiscard]] Result<Handle> open(Handle directory, const std::string& name, Mode mode) override;
  [[nodiscard]] Result<bool> lock(Handle handle) override;
  [[nodiscard]] Result<std::size_t> read(Handle file, std::span<char> into) override;
  [[nodiscard]] Result<std::size_t> write(Handle file, std::string_view text) override;
  [[nodiscard]] Result<std::size_t> write_at(Handle file, std::size_t offset,
                                             std::string_view text) override;
  [[nodiscard]] Result<void> truncate(Handle file, std::size_t bytes) override;
  [[nodiscard]] Result<void> sync(Handle handle) override;
  [[nodiscard]] Result<void> sync_data(Handle file) override;
  [[nodiscard]] Result<Status> status(Handle file) override;
  [[nodiscard]] Result<Status> status(Handle directory, const std::string& name) override;
  [[nodiscard]] Result<void> close(Handle handle) override;
  [[nodiscard]] Result<void> rename(Handle directory, const std::string& from,
                                    const std::string& to) override;
  [[nodiscard]] Result<void> remove(Handle directory, const std::string& name) override;

 private:
  using Names = std::map<std::string, std::size_t>;

  /// One change to a directory: an entry is removed, added or both.
  struct Change {
    std::optional<std::string> gone{};
    std::optional<std::pair<std::string, std::size_t>> come{};
    bool lost = false;  ///< A sync failed after this change, so no later sync will save it.

    void apply(Names& names) const;
    [[nodiscard]] bool touches(const Change& other) const;
    bool operator==(const Change&) const = default;
  };

  struct Node {
    bool directory = false;
    std::string text{};     ///< The content that processes see.
    std::string durable{};  ///< The content that is on the disk.
    bool dirty = false;
    bool rewritten = false;  ///< The only change to the file was a single sector overwrite.
    bool lost = false;
    Names names{};
    Names durable_names{};
    std::vector<Change> pending{};
    bool operator==(const Node&) const = default;
  };

  struct Open {
    std::size_t node = 0;
    std::size_t offset = 0;
    bool locked = false;
  };

  template <class Action>
  auto call(const std::string& name, Action action) -> decltype(action());

  /// True if the current call is the one with the planned fault.
  [[nodiscard]] bool is_faulty_now() const;
  Result<void> synced(const std::string& name, Handle handle);
  [[nodiscard]] Status status_of(std::size_t node) const;
  [[nodiscard]] std::string_view written_part(std::string_view text) const;
  [[nodiscard]] bool make_room(const Node& file, std::size_t bytes);
  void free_if_unused(std::size_t node);
  [[nodiscard]] std::optional<std::size_t> find(const std::string& path) const;
  [[nodiscard]] Handle opened(std::size_t node);
  void change(std::size_t directory, Change change);
  void fail_sync(std::size_t node);
  void finish_sync(std::size_t node);
  [[nodiscard]] bool is_named(std::size_t node) const;
  [[nodiscard]] std::vector<Node> outcomes(const Node& node) const;
  [[nodiscard]] static std::set<std::string> torn(const Node& node);

  std::vector<Node> nodes_;
  std::map<int, Open> open_;
  int last_handle_ = 0;
  std::optional<Fault> fault_;
  bool off_ = false;
  /// The number of free blocks. None: the disk never fills up.
  std::optional<std::size_t> free_blocks_;
  std::vector<std::string> calls_;
};

}  // namespace duckduckgoose::datadir
