#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "log/log.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::supervise {

/// Tells an external system to route clients to this machine. Publishing is not part of the work,
/// so neither a start nor a release waits for it.
class EndpointPublisher {
 public:
  virtual ~EndpointPublisher() = default;

  /// The state of the workload while it is active on this machine.
  struct Turn {
    Token token{};       ///< The fencing token of the lease.
    bool is_up = false;  ///< The workload is running, and its health check has passed.
  };
  /// Call this after each supervisor step. None: the workload is not active here.
  virtual void follow(const std::optional<Turn>& turn) = 0;

  /// Stops sending clients to this machine, unless another machine has published itself since. Call
  /// it once, just before the process exits. This is best effort: `done` is called within a few
  /// seconds whatever the outcome, possibly before this function returns.
  virtual void withdraw(std::function<void()> done) = 0;

  /// Why clients might not reach this machine while it is active, as a sentence. Empty: no known
  /// reason.
  [[nodiscard]] virtual std::string trouble() const = 0;
};

/// Creates an EndpointPublisher, which calls `on_change` whenever its trouble() changes.
using PublisherFactory = std::function<std::unique_ptr<EndpointPublisher>(
    net::Loop& loop, Log& log, std::function<void()> on_change)>;

}  // namespace duckduckgoose::supervise
