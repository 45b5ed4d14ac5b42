#pragma once

#include <functional>
#include <memory>
#include <string>

#include "log/log.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::runner {

/// Calls Settings::check_file once a minute in another thread, so that a hung mount costs no lease.
class FileWatch {
 public:
  /// Does nothing if `check` is empty. `on_change` is called from the loop when warning() changes.
  FileWatch(net::Loop& loop, Log& log, std::function<std::string()> check,
            std::function<void()> on_change);

  /// The result of the last check that has finished.
  [[nodiscard]] const std::string& warning() const { return warning_; }

 private:
  struct Result;
  void begin_check();
  void collect_result();

  net::Loop& loop_;
  Log& log_;
  std::function<std::string()> check_;
  std::function<void()> on_change_;
  std::shared_ptr<Result>
      pending_;  ///< The result that a thread fills in. Null: there is no thread.
  std::string warning_;
  net::Timer timer_;
};

}  // namespace duckduckgoose::runner
