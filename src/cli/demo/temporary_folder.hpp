#pragma once

#include <sys/types.h>

#include <expected>
#include <string>

#include "os/descriptor.hpp"

namespace duckduckgoose::cli::demo {

/// A temporary folder that is removed with this object. If this process is killed, a second
/// process, the janitor, removes it.
class TemporaryFolder {
 public:
  /// Makes the folder and forks the janitor, so call this before any thread is started. The error
  /// names the system call that failed, and why.
  [[nodiscard]] static std::expected<TemporaryFolder, std::string> make();

  TemporaryFolder(TemporaryFolder&& other) noexcept;
  TemporaryFolder& operator=(TemporaryFolder&&) = delete;
  ~TemporaryFolder();  ///< Returns when the folder is gone.

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  TemporaryFolder(std::string path, pid_t janitor, Descriptor lifeline);

  std::string path_;
  pid_t janitor_ = 0;  ///< The process id of the janitor. 0: this object was moved from.
  /// The writing end of a pipe. The janitor reads the other end, and so sees when this process
  /// ends.
  Descriptor lifeline_;
};

}  // namespace duckduckgoose::cli::demo
