#pragma once

#include <string>

#include "store/error.hpp"
#include "store/files.hpp"

namespace duckduckgoose::store {

/// The absolute path without "." and "..", and without a "/" at its end.
[[nodiscard]] std::string absolute(const std::string& path);

/// Opens the directory `path`. A missing directory is created with its parents. Each new directory
/// is synced before the next one is created inside it.
[[nodiscard]] Expected<OpenFile> open_or_make(Files& files, const std::string& path);

/// Locks the open directory and its lock file, and writes the process id into the file. The lock on
/// the directory lasts while the directory is open. The lock on the file lasts while the returned
/// file is open. Errors: `in_use`, whose message names the process that holds the lock; `disk`.
[[nodiscard]] Expected<OpenFile> take_lock(Files& files, Handle directory, const std::string& path);

}  // namespace duckduckgoose::store
