#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/types.hpp"
#include "names/runner_protocol.hpp"
#include "net/local.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::runner {

/// The node of this machine, at the other end of a local socket. A runner outlives many starts of
/// its node. So when the line breaks, this looks for the next start until it answers.
class LocalNode {
 public:
  struct Listener {
    /// The node has come. From now on it can be asked.
    std::function<void(const names::NodeHello& hello)> on_hello;
    std::function<void(const names::RunnerResponse& told)> on_answer;
    std::function<void()> on_call;
    /// There is no node, or it has gone. Not called again before on_hello.
    std::function<void()> on_lost;
  };
  /// `paths`: where the node may listen (net::local_paths()).
  LocalNode(net::Loop& loop, std::vector<std::string> paths, const names::RunnerHello& hello,
            Listener listener);

  /// Begins to look for the node. The listener is called from the loop only.
  void connect_soon();

  /// Closes the line, and looks for the node again after `delay`.
  void leave_for(Duration delay);

  /// The node has said hello, and the line has not ended since.
  [[nodiscard]] bool is_here() const { return is_here_; }

  /// False: there is no line.
  bool ask(const names::RunnerRequest& ask);
  bool report(const names::Report& report);

  /// Whoever has a name must find the next start of the node before its time is over.
  void hurry(bool is_in_hurry);

  /// Where the node may listen, as connect(2) takes it.
  [[nodiscard]] std::vector<std::string> places() const;

  static constexpr Duration delay_in_hurry = std::chrono::milliseconds{10};
  static constexpr Duration backoff_min = std::chrono::milliseconds{50};
  static constexpr Duration backoff_max = std::chrono::seconds{1};
  /// Another program may listen at a path of the node. If it says no hello, the next path is tried.
  static constexpr Duration hello_time = std::chrono::seconds{2};

 private:
  void connect();
  void connect_after(Duration delay);
  void on_line(std::string_view text);
  void lose();

  net::Loop& loop_;
  std::vector<std::string> paths_;
  std::string hello_;  ///< The first line, as bytes.
  Listener listener_;
  std::unique_ptr<net::LocalConnection> line_;
  std::size_t next_path_ = 0;  ///< The first one to try.
  bool is_here_ = false;
  bool is_known_lost_ = false;  ///< The listener was told that there is no node.
  bool is_in_hurry_ = false;
  Duration backoff_ = backoff_min;
  net::Timer timer_;
};

}  // namespace duckduckgoose::runner
