#pragma once

#include <functional>
#include <memory>
#include <string>

#include "net/dialer.hpp"
#include "node/peers/frame_link.hpp"
#include "node/peers/greeting.hpp"

/// A link for a single request to a node.
namespace duckduckgoose::node {

/// A short reason for a failed dial, for a list of nodes: "connection refused", "no response".
[[nodiscard]] std::string short_id(const net::DialError& error);

/// Dials an address once, to query or invite the node there. Never carries cluster messages.
class TemporaryLink {
 public:
  struct Listener {
    std::function<void(TemporaryLink&, const wire::Hello&)> on_hello;
    std::function<void(TemporaryLink&, wire::Frame)> on_frame;
    /// The final callback, called once if the link fails, but never after finish(). `why` is
    /// "connection refused", "no response" or a sentence.
    std::function<void(const std::string& why)> on_failed;
  };

  /// Callbacks must not destroy this object. `hello` is what this node sends. The link is closed
  /// after `limit` at the latest, even if `options` allow longer.
  TemporaryLink(net::Loop& loop, const std::string& address, net::DialOptions options,
                wire::Hello hello, LinkCounts& counts, Duration limit, Listener listener);
  TemporaryLink(const TemporaryLink&) = delete;
  TemporaryLink& operator=(const TemporaryLink&) = delete;

  bool send(std::string frame) { return link_ && link_->send(std::move(frame)); }

  /// Closes the link. No further callbacks are invoked.
  void finish();
  /// Closes the link and calls on_failed().
  void fail(const std::string& why);

  [[nodiscard]] bool is_over() const { return is_over_; }
  /// True if the dial failed because the two machines have different secrets.
  [[nodiscard]] bool has_other_secret() const { return has_other_secret_; }
  /// True if the peer is on another machine.
  [[nodiscard]] bool is_remote() const { return link_ && !is_loopback_address(link_->remote()); }

 private:
  void on_connected(net::Link link);

  net::Loop& loop_;
  LinkCounts& counts_;
  wire::Hello hello_;
  Listener listener_;
  net::DialAttempt dial_;
  std::unique_ptr<FrameLink> link_;
  net::Timer timer_;
  bool is_over_ = false;
  bool has_other_secret_ = false;
};

}  // namespace duckduckgoose::node
