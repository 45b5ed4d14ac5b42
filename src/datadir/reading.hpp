#pragma once

#include <optional>
#include <string>

#include "datadir/error.hpp"
#include "datadir/files.hpp"
#include "raft/record.hpp"

namespace duckduckgoose::datadir {

/// The content of a data directory: the record, if there is one, and its text.
struct LoadResult {
  std::optional<Record> record;
  std::string text;
  /// True if `record.held` exists, which proves that a save has completed.
  bool has_held_marker = false;
};

/// Reads the record in an open directory, with the results and errors of Directory::load(). `path`
/// is used only in error messages.
[[nodiscard]] Expected<LoadResult> load_from(Files& files, Handle directory,
                                             const std::string& path);

/// Reads the record in the directory `path`. Takes no lock and changes nothing, so it is safe while
/// a node is using the directory. A concurrent hot save can make the record look corrupt, in which
/// case the read is retried.
/// Errors: `damaged`, `unknown_format`, `vanished`, `disk`.
[[nodiscard]] Expected<LoadResult> read_record(Files& files, const std::string& path);

[[nodiscard]] Expected<bool> exists(Files& files, Handle directory, const std::string& path,
                                    const std::string& name);

}  // namespace duckduckgoose::datadir
