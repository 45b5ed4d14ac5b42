#pragma once

#include <string>

#include "store/error.hpp"
#include "store/files.hpp"

namespace duckduckgoose::store {

/// The absolute path without "." and "..", and without a "/" at its end.
[[nodiscard]] std::string absolute(const std::string& path);

/// Opens the directory. If it is missing, it is made with its parents; each one is synced before
/// the next is made in it.
[[nodiscard]] Expected<OpenFile> open_or_make(Files& files, const std::string& path);

/// Locks the open directory and its lock file, and writes the process id into the file. The lock on
/// the directory lasts as long as the directory is open, and the lock on the file as long as the
/// result. Errors: `in_use` with the process that has it; `disk`.
[[nodiscard]] Expected<OpenFile> take_lock(Files& files, Handle directory, const std::string& path);

}  // namespace duckduckgoose::store
