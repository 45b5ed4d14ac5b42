#include "runner/file_watch.hpp"

#include <atomic>
#include <chrono>
#include <utility>

namespace duckduckgoose::runner {

constexpr Duration file_check_interval = std::chrono::minutes{1};
/// The thread cannot wake the loop, which might be gone by then, so the loop polls for the result.
constexpr Duration file_result_interval = std::chrono::seconds{1};

struct FileWatch::Result {
  std::string warning;
  std::atomic<bool> is_ready = false;
};

FileWatch::FileWatch(net::Loop& loop, Log& log, std::function<std::string()> check,
                     std::function<void()> on_change)
    : loop_{loop}, log_{log}, check_{std::move(check)}, on_change_{std::move(on_change)} {
  if (check_)
    timer_ = loop_.timer_at(net::Loop::now() + file_check_interval, [this] { begin_check(); });
}

void FileWatch::begin_check() {
  pending_ = std::make_shared<Result>();
  const bool has_thread = net::Loop::run_detached([result = pending_, check = check_] {
    result->warning = check();
    result->is_ready = true;
  });
  if (!has_thread) pending_.reset();
  collect_result();
}

void FileWatch::collect_result() {
  if (pending_ && !pending_->is_ready) {
    timer_ = loop_.timer_at(net::Loop::now() + file_result_interval, [this] { collect_result(); });
    return;
  }
  timer_ = loop_.timer_at(net::Loop::now() + file_check_interval, [this] { begin_check(); });
  const auto result = std::exchange(pending_, nullptr);
  if (!result || result->warning == warning_) return;
  warning_ = result->warning;
  if (!warning_.empty()) log_.warn("setting", warning_);
  on_change_();
}

}  // namespace duckduckgoose::runner
