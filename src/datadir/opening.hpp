#pragma once

#include <string>

#include "datadir/error.hpp"
#include "datadir/files.hpp"

namespace duckduckgoose::datadir {

/// Returns the absolute path, without ".", ".." or a trailing slash.
[[nodiscard]] std::string absolute(const std::string& path);

/// Opens the directory `path`. A missing directory is created with its parents. Each new directory
/// is synced before the next one is created inside it.
[[nodiscard]] Expected<OpenFile> open_or_create(Files& files, const std::string& path);

/// Locks both the directory and its lock file, and writes our PID to the file. Each lock is held
/// for as long as the corresponding handle stays open.
/// Errors: `in_use`, whose message names the process that holds the lock; `disk`.
[[nodiscard]] Expected<OpenFile> take_lock(Files& files, Handle directory, const std::string& path);

}  // namespace duckduckgoose::datadir
