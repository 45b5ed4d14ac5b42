#include "os/process/standard_input.hpp"

#include <poll.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace duckduckgoose::os {
namespace {

bool has_data(int descriptor) {
  int bytes = 0;
  return ioctl(descriptor, FIONREAD, &bytes) == 0 && bytes > 0;
}

}  // namespace

/// The watch starts before the check for data, so that no write goes unnoticed. Cron's pipe is
/// closed and empty, so it needs no watch.
StandardInput::StandardInput() : start_offset_{lseek(STDIN_FILENO, 0, SEEK_CUR)} {
  struct stat input{};
  if (fstat(STDIN_FILENO, &input) != 0 || !(S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode)))
    return;
  pollfd end{.fd = STDIN_FILENO, .events = POLLRDHUP, .revents = 0};
  if (poll(&end, 1, 0) == 0) {
    watch_ = Descriptor{inotify_init1(IN_CLOEXEC)};
    is_reusable_ = S_ISFIFO(input.st_mode) &&
                   inotify_add_watch(watch_.get(), "/proc/self/fd/0", IN_ACCESS | IN_MODIFY) >= 0;
  }
  is_reusable_ = is_reusable_ && !has_data(STDIN_FILENO);
}

bool StandardInput::rewind() const {
  if (start_offset_ >= 0) return lseek(STDIN_FILENO, start_offset_, SEEK_SET) >= 0;
  return is_reusable_ && !has_data(watch_.get());
}

}  // namespace duckduckgoose::os
