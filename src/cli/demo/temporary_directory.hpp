#pragma once

#include <sys/types.h>

#include <expected>
#include <string>

#include "os/descriptor.hpp"

namespace duckduckgoose::cli::demo {

/// A temporary directory that is removed when this object is destroyed. If this process is killed,
/// a helper process, the janitor, removes it.
class TemporaryDirectory {
 public:
  /// Creates the directory and forks the janitor, so call this before starting any thread. The
  /// error gives the failed system call and the cause.
  [[nodiscard]] static std::expected<TemporaryDirectory, std::string> make();

  TemporaryDirectory(TemporaryDirectory&& other) noexcept;
  TemporaryDirectory& operator=(TemporaryDirectory&&) = delete;
  ~TemporaryDirectory();  ///< Blocks until the directory has been removed.

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  TemporaryDirectory(std::string path, pid_t janitor, Descriptor lifeline);

  std::string path_;
  pid_t janitor_ = 0;  ///< 0: this object was moved from.
  /// The write end of a pipe. The janitor reads the other end to detect when this process exits.
  Descriptor lifeline_;
};

}  // namespace duckduckgoose::cli::demo
