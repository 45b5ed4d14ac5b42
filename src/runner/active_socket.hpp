#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "net/local.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::runner {

/// The socket by which a runner learns whether all units of UNIT= are active. The command of the
/// runner follows the units, and stays connected for as long as all are active. So the state
/// cannot outlive that command.
class ActiveSocket {
 public:
  ActiveSocket(net::Loop& loop, std::string path, std::function<void()> on_change)
      : loop_{loop}, path_{std::move(path)}, on_change_{std::move(on_change)} {}

  /// Begins to listen. Returns the error as a sentence, or an empty string.
  [[nodiscard]] std::string listen();
  [[nodiscard]] bool is_active() const { return connection_ != nullptr; }

 private:
  net::Loop& loop_;
  std::string path_;
  std::function<void()> on_change_;
  std::unique_ptr<net::LocalServer> server_;
  std::unique_ptr<net::LocalConnection> connection_;  ///< Null: the unit is not active.
};

/// Tells the runner at `path` that its unit is active, until the result is closed. The result is
/// not open if no runner listens there.
[[nodiscard]] Descriptor announce_active(const std::string& path);

}  // namespace duckduckgoose::runner
