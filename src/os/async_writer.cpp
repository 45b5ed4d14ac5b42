#include "os/async_writer.hpp"

#include <poll.h>

#include <cerrno>
#include <climits>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <utility>

#include "os/thread.hpp"

namespace duckduckgoose::os {
namespace {

/// Returns as many whole lines as a pipe accepts in one atomic write, so that output from other
/// processes cannot interleave with them. Source: pipe(7), PIPE_BUF.
std::string_view next_part(std::string_view lines) {
  const std::size_t end = lines.substr(0, PIPE_BUF).rfind('\n');
  return lines.substr(0, end == std::string_view::npos ? lines.find('\n') : end + 1);
}

/// Blocks until all lines are written. Lines that fail to be written are dropped.
void write_all(int file, std::string_view lines) {
  while (!lines.empty()) {
    std::string_view part = next_part(lines);
    lines.remove_prefix(part.size());
    while (!part.empty()) {
      const ssize_t written = ::write(file, part.data(), part.size());
      if (written > 0) part.remove_prefix(static_cast<std::size_t>(written));
      if (written > 0 || (written < 0 && errno == EINTR)) continue;
      if (written == 0 || errno != EAGAIN) break;
      // Another process that shares the file has made it non-blocking.
      pollfd room{.fd = file, .events = POLLOUT, .revents = 0};
      poll(&room, 1, -1);
    }
  }
}

}  // namespace

struct AsyncWriter::Queue {
  std::mutex mutex;  ///< Guards all members. Held only briefly, and never during write(2).
  std::condition_variable has_news;
  std::condition_variable is_done;
  std::string lines;  ///< The lines that have not been written yet.
  /// The offset of the last line, if that line reports dropped lines.
  std::optional<std::size_t> loss_at;
  std::uint64_t lost = 0;  ///< The number of dropped lines reported at `loss_at`.
  bool is_writing = false;
  bool is_closed = false;  ///< No more lines will be queued.

  void write_to(int file) {
    // `taken` and `lines` swap buffers so that this thread never allocates. Otherwise a process
    // forked during an allocation could inherit a permanently locked allocator.
    std::string taken;
    std::unique_lock lock{mutex};
    for (;;) {
      has_news.wait(lock, [this] { return !lines.empty() || is_closed; });
      if (lines.empty()) return;
      std::swap(taken, lines);
      loss_at.reset();
      lost = 0;
      is_writing = true;
      lock.unlock();
      write_all(file, taken);
      taken.clear();
      lock.lock();
      is_writing = false;
      if (lines.empty()) is_done.notify_all();
    }
  }
};

AsyncWriter::AsyncWriter(int file) : file_{file}, queue_{std::make_shared<Queue>()} {}

AsyncWriter::~AsyncWriter() {
  if (!has_thread_) return;
  std::unique_lock lock{queue_->mutex};
  queue_->is_closed = true;
  queue_->has_news.notify_one();
  queue_->is_done.wait_for(lock, drain_timeout,
                           [this] { return queue_->lines.empty() && !queue_->is_writing; });
}

void AsyncWriter::write(std::string_view line, const LossFormatter& describe_loss) {
  if (!has_thread_) has_thread_ = start_thread([to = queue_, file = file_] { to->write_to(file); });
  if (!has_thread_) return write_all(file_, line);
  const std::scoped_lock lock{queue_->mutex};
  Queue& queue = *queue_;
  if (queue.lines.size() + line.size() <= bytes_max) {
    queue.loss_at.reset();
    queue.lost = 0;
    queue.lines += line;
  } else {
    if (!queue.loss_at) queue.loss_at = queue.lines.size();
    queue.lines.resize(*queue.loss_at);
    queue.lines += describe_loss(++queue.lost);
  }
  queue.has_news.notify_one();
}

}  // namespace duckduckgoose::os
