#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/local.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::runner {

/// Whether a unit is allowed to start. `disabled` is a `no` with its reason.
enum class StartAnswer : std::uint8_t { yes, no, disabled };

/// The socket at which the ExecCondition= of a unit asks its runner whether the unit may start. The
/// runner answers each connection with one line, "yes", "no" or "disabled".
///
/// A "yes" cannot start the unit too late, because the process that asks is in the unit's control
/// group. When the lease ends, that group is killed and frozen, so nothing that systemd starts in
/// the group afterwards can run.
class StartSocket {
 public:
  StartSocket(net::Loop& loop, std::string path, std::function<StartAnswer()> may_start)
      : loop_{loop}, path_{std::move(path)}, may_start_{std::move(may_start)} {}

  /// Begins to listen. Returns the error as a sentence, or an empty string.
  [[nodiscard]] std::string listen();

 private:
  net::Loop& loop_;
  std::string path_;
  std::function<StartAnswer()> may_start_;
  std::unique_ptr<net::LocalServer> server_;
};

/// Asks the runner at `path` whether its unit may start. `no` even if the runner does not answer
/// within 5 s. None: no runner of this user listens there.
[[nodiscard]] std::optional<StartAnswer> ask_for_start(const std::string& path);

}  // namespace duckduckgoose::runner
