#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "base/ensure.hpp"
#include "datadir/directory.hpp"
#include "fake/fake_disk.hpp"
#include "samples.hpp"

namespace duckduckgoose::datadir {

using How = FakeDisk::Fault::How;

inline constexpr const char* data_path = "/var/lib/duck";
inline constexpr const char* record_path = "/var/lib/duck/record";

inline std::string make_temporary_directory(const std::string& prefix) {
  std::string path = testing::TempDir() + prefix + "-XXXXXX";
  ensure(mkdtemp(path.data()) != nullptr);
  return path;
}

/// What one process loaded and saved before it exited or failed.
struct NodeInstance {
  std::optional<Error> error;  ///< The first error.
  std::optional<Record> loaded;
  std::optional<Record> saved;    ///< The last save that returned successfully.
  std::vector<Record> attempted;  ///< The saves that were started after that one.
};

/// Simulates one process, which opens the directory, loads the record and saves `saves` times.
inline NodeInstance live(FakeDisk& disk, int saves) {
  NodeInstance life;
  auto directory = Directory::open(disk, data_path);
  if (!directory) {
    life.error = directory.error();
    return life;
  }
  auto loaded = directory->load();
  if (!loaded) {
    life.error = loaded.error();
    return life;
  }
  life.loaded = *loaded;
  std::uint64_t number = *loaded ? (*loaded)->saves : 0;
  for (int save = 0; save < saves; ++save) {
    const Record record = saved_record(++number);
    life.attempted.push_back(record);
    if (const auto done = directory->save(record); !done) {
      life.error = done.error();
      return life;
    }
    life.saved = record;
    life.attempted.clear();
  }
  return life;
}

/// The result of Directory::load() on this disk.
inline Expected<std::optional<Record>> load(FakeDisk disk) {
  auto directory = Directory::open(disk, data_path);
  if (!directory) return std::unexpected(directory.error());
  return directory->load();
}

/// A disk after `saves` saves and a clean shutdown.
inline FakeDisk disk_after(int saves) {
  FakeDisk disk;
  if (saves == 0) return disk;
  const NodeInstance life = live(disk, saves);
  EXPECT_FALSE(life.error);
  for (FakeDisk& left : disk.after_power_cut()) {
    if (const auto loaded = load(left); loaded && *loaded == life.saved) return left;
  }
  ADD_FAILURE() << "expected the last completed save to survive a power cut";
  return disk;
}

/// True if `found` is the record of the last successful save, or of a save that was started after
/// it.
inline bool is_allowed(const std::optional<Record>& found, const NodeInstance& life,
                       const std::optional<Record>& before) {
  if (found == (life.saved ? life.saved : before)) return true;
  return found && std::ranges::find(life.attempted, *found) != life.attempted.end();
}

}  // namespace duckduckgoose::datadir
