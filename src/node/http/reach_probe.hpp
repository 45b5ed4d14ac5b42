#pragma once

#include <list>
#include <string>

#include "net/dialer.hpp"
#include "node/admin/result.hpp"
#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// Tests whether this node can open a new connection to a voter. An existing link does not prove
/// that, because most firewalls let established connections through.
class ReachProbe {
 public:
  /// Dials the voter at its address and where it was last seen, as this node would after losing the
  /// link. `on_result` is called once, from the loop, and must not destroy this object.
  ReachProbe(const StatusInputs& inputs, const Member& voter, OnResult on_result);
  ReachProbe(const ReachProbe&) = delete;
  ReachProbe& operator=(const ReachProbe&) = delete;

  [[nodiscard]] bool is_over() const { return !on_result_; }

  /// The timeout for looking up a name, and also the timeout for connecting.
  static constexpr Duration step_timeout = std::chrono::seconds{2};
  /// A voter that accepts the connection but has sent no hello by this time might just be busy, so
  /// the probe ends without a verdict.
  static constexpr Duration time_limit = 2 * step_timeout + std::chrono::milliseconds{500};

 private:
  struct Attempt {
    net::DialAttempt dial;
    net::Link link;
    std::string failure;  ///< Empty: the attempt has not failed.
  };
  void dial(const Context& context, const std::string& address);
  void fail(Attempt& attempt, std::string why);
  void finish(Result result);

  NodeId voter_;
  OnResult on_result_;
  std::list<Attempt> attempts_;
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
