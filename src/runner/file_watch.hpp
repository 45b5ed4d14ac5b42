#pragma once

#include <functional>
#include <memory>

#include "log/log.hpp"
#include "net/loop.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::runner {

/// Calls Settings::check_file at startup and then once a minute. It does so in another thread, so
/// that a hung mount costs no lease.
class FileWatch {
 public:
  /// Does nothing if `check` is empty. `on_change` is called from the loop when problems() changes.
  FileWatch(net::Loop& loop, Log& log, std::function<FileProblems()> check,
            std::function<void()> on_change);

  /// The result of the last check that has finished.
  [[nodiscard]] const FileProblems& problems() const { return problems_; }
  /// Until this time, other machines should be preferred because the program is missing here.
  [[nodiscard]] Instant unfit_until() const {
    return problems_.lacks_program ? Instant::max() : Instant{};
  }

 private:
  struct Result;
  void begin_check();
  void collect_result();

  net::Loop& loop_;
  Log& log_;
  std::function<FileProblems()> check_;
  std::function<void()> on_change_;
  std::shared_ptr<Result>
      pending_;  ///< The result that a thread fills in. Null: there is no thread.
  FileProblems problems_;
  bool had_program_ = false;  ///< The previous check found the program.
  net::Timer timer_;
};

}  // namespace duckduckgoose::runner
