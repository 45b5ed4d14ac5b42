#include "runner/file_watch.hpp"

#include <atomic>
#include <chrono>
#include <utility>

namespace duckduckgoose::runner {

constexpr Duration file_check_interval = std::chrono::minutes{1};
/// While the program is missing, so that a repair shows soon.
constexpr Duration program_check_interval = std::chrono::seconds{5};
/// The thread cannot wake the loop, which might be gone by then, so the loop polls for the result.
constexpr Duration file_result_interval = std::chrono::seconds{1};

struct FileWatch::Result {
  FileProblems problems;
  std::atomic<bool> is_ready = false;
};

FileWatch::FileWatch(net::Loop& loop, Log& log, std::function<FileProblems()> check,
                     std::function<void()> on_change)
    : loop_{loop}, log_{log}, check_{std::move(check)}, on_change_{std::move(on_change)} {
  if (check_) timer_ = loop_.timer_at(net::Loop::now(), [this] { begin_check(); });
}

void FileWatch::begin_check() {
  pending_ = std::make_shared<Result>();
  const bool has_thread = net::Loop::run_detached([result = pending_, check = check_] {
    result->problems = check();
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
  const auto result = std::exchange(pending_, nullptr);
  FileProblems found = result ? result->problems : problems_;
  const Duration interval = found.lacks_program ? program_check_interval : file_check_interval;
  timer_ = loop_.timer_at(net::Loop::now() + interval, [this] { begin_check(); });
  // A deployment can remove the program for a moment, so that takes a second check.
  if (std::exchange(had_program_, !found.lacks_program)) found.lacks_program = false;
  if (found == problems_) return;
  if (!found.warning.empty() && found.warning != problems_.warning)
    log_.warn("setting", found.warning);
  problems_ = std::move(found);
  on_change_();
}

}  // namespace duckduckgoose::runner
