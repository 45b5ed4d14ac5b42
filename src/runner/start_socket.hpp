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

/// Whether a unit is allowed to start. `disabled` means no, because the service is disabled.
enum class StartResponse : std::uint8_t { yes, no, disabled };

/// The socket on which a unit's ExecCondition= asks the runner for permission to start. The runner
/// responds to each connection with one line: "yes", "no" or "disabled".
///
/// A "yes" cannot start the unit too late, because the asking process is in the unit's control
/// group. When the lease ends, that group is killed and frozen, so nothing that systemd starts in
/// it afterwards can run.
class StartSocket {
 public:
  StartSocket(net::Loop& loop, std::string path, std::function<StartResponse()> on_request)
      : loop_{loop}, path_{std::move(path)}, on_request_{std::move(on_request)} {}

  /// Returns an error message, or an empty string on success.
  [[nodiscard]] std::string listen();

 private:
  net::Loop& loop_;
  std::string path_;
  std::function<StartResponse()> on_request_;
  std::unique_ptr<net::LocalServer> server_;
};

/// Asks the runner at `path` whether its unit can start. No response within 5 s is treated as `no`.
/// None: no runner owned by this user is listening there.
[[nodiscard]] std::optional<StartResponse> request_start(const std::string& path);

}  // namespace duckduckgoose::runner
