#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/local.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::runner {

/// The socket at which the ExecCondition= of a unit asks its runner whether the unit may start. The
/// runner answers each connection with one line, "yes" or "no".
///
/// A "yes" needs no time limit, because the caller is in the control group of the unit. When the
/// lease ends, the caller is killed with that group, and the next step of the unit's start is
/// frozen in the group.
class StartSocket {
 public:
  StartSocket(net::Loop& loop, std::string path, std::function<bool()> may_start)
      : loop_{loop}, path_{std::move(path)}, may_start_{std::move(may_start)} {}

  /// Begins to listen. Returns the error as a sentence, or an empty string.
  [[nodiscard]] std::string listen();

 private:
  net::Loop& loop_;
  std::string path_;
  std::function<bool()> may_start_;
  std::unique_ptr<net::LocalServer> server_;
};

/// Asks the runner at `path` whether its unit may start. A runner that is silent for 5 s has said
/// no. None: no runner listens there.
[[nodiscard]] std::optional<bool> ask_for_start(const std::string& path);

}  // namespace duckduckgoose::runner
