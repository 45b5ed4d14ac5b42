#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "fake/connection.hpp"
#include "net/link.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::net {

/// A link over a fake connection.
struct Link::Impl final : fake::Connection::User, std::enable_shared_from_this<Link::Impl> {
  Impl(Loop& on, std::shared_ptr<fake::Connection> connection, fake::Connection::Side mine,
       const LinkLimits& with);

  void take(const fake::Packet& packet) override;
  void lose(const std::string& why) override;
  void end(LinkEnd why, std::string text);
  void look_whether_idle();
  void cut();

  Loop& loop;
  LinkLimits limits;
  std::shared_ptr<fake::Connection> connection;
  fake::Connection::Side side;
  bool owned = true;   ///< A Link still owns this object, so callbacks are allowed.
  bool ended = false;  ///< Nothing more is sent or reported, except on_closed.
  bool closing = false;
  std::uint16_t close_code = 0;  ///< The code in the peer's close frame.
  Instant last_heard_at = Loop::now();
  TimerId timer;  ///< The timeout for the reply to the close frame.
  TimerId idle_timer;
  OnFrame on_frame;
  OnClosed on_closed;
};

}  // namespace duckduckgoose::net
