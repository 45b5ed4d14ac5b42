#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "log/log.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::supervise {

/// Tells a system outside of this program that clients are to come to this machine. It is no part
/// of the work: no start waits for it, and no release.
class EndpointPublisher {
 public:
  virtual ~EndpointPublisher() = default;

  /// The job of this machine while it is started.
  struct Turn {
    Token token{};       ///< The fencing token of the lease.
    bool is_up = false;  ///< The job runs, and its health check has succeeded.
  };
  /// To be called after each step of the supervisor. None: the job is not started here.
  virtual void follow(const std::optional<Turn>& turn) = 0;

  /// Stops sending clients to this machine, unless another machine has published itself since. Call
  /// it once, just before the process exits. This is best effort: `done` is called within a few
  /// seconds whatever the outcome, possibly before this function returns.
  virtual void withdraw(std::function<void()> done) = 0;

  /// Why clients may not reach this machine in its turn, as a sentence. Empty: no reason is known.
  [[nodiscard]] virtual std::string trouble() const = 0;
};

/// Makes an EndpointPublisher, which calls `on_change` whenever its trouble() has changed.
using MakePublisher = std::function<std::unique_ptr<EndpointPublisher>(
    net::Loop& loop, Log& log, std::function<void()> on_change)>;

}  // namespace duckduckgoose::supervise
