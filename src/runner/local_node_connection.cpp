#include "runner/local_node_connection.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <utility>
#include <variant>

namespace duckduckgoose::runner {

LocalNodeConnection::LocalNodeConnection(net::Loop& loop, std::vector<std::string> paths,
                                         const names::RunnerHello& hello, Listener listener)
    : loop_{loop},
      paths_{std::move(paths)},
      hello_{wire::encode_line(hello)},
      listener_{std::move(listener)} {}

void LocalNodeConnection::disconnect_for(Duration delay) {
  connection_.reset();
  is_connected_ = false;
  connect_after(delay);
}

void LocalNodeConnection::set_fast_reconnect(bool is_fast) {
  const bool was_in_hurry = std::exchange(is_fast_reconnect_, is_fast);
  if (is_fast && !was_in_hurry && !connection_) connect_after(Duration{0});
}

void LocalNodeConnection::connect() {
  for (std::size_t i = std::exchange(next_path_index_, 0); i < paths_.size(); ++i) {
    connection_ =
        net::LocalConnection::connect(loop_, paths_[i],
                                      {.on_line = [this](std::string_view text) { on_line(text); },
                                       .on_end = [this] { on_connection_lost(); }});
    if (!connection_) continue;
    timer_ = loop_.timer_at(net::Loop::now() + hello_timeout, [this, i] {
      next_path_index_ = i + 1;
      on_connection_lost();
    });
    connection_->send(hello_);  // a failure triggers on_end
    return;
  }
  on_connection_lost();
}

void LocalNodeConnection::connect_after(Duration delay) {
  timer_ = loop_.timer_at(net::Loop::now() + delay, [this] { connect(); });
}

/// The node has exited, has not started yet, or has sent an invalid message.
void LocalNodeConnection::on_connection_lost() {
  disconnect_for(is_fast_reconnect_ ? fast_reconnect_delay : backoff_);
  backoff_ = std::min(2 * backoff_, backoff_max);
  if (!std::exchange(has_reported_loss_, true)) listener_.on_disconnected();
}

void LocalNodeConnection::on_line(std::string_view text) {
  const auto message = wire::decode_node_message(text);
  if (!message) return on_connection_lost();
  if (const auto* const hello = std::get_if<names::NodeHello>(&*message)) {
    timer_.cancel();
    is_connected_ = true;
    has_reported_loss_ = false;
    backoff_ = backoff_min;
    listener_.on_hello(*hello);
  } else if (!is_connected_) {
    return;  // the node's version is unknown until its hello
  } else if (const auto* const response = std::get_if<names::RunnerResponse>(&*message)) {
    listener_.on_response(*response);
  } else if (std::holds_alternative<names::RunnerWakeup>(*message)) {
    listener_.on_wakeup();
  } else if (const auto* const job = std::get_if<jobs::JobResponse>(&*message)) {
    listener_.on_job_response(*job);
  } else if (const auto* const notice = std::get_if<names::RunnerNotice>(&*message)) {
    listener_.on_notice(*notice);
  } else if (const auto* const held = std::get_if<names::HoldResponse>(&*message)) {
    listener_.on_hold_response(*held);
  }
}

std::vector<std::string> LocalNodeConnection::addresses() const {
  std::vector<std::string> places;
  for (const std::string& path : paths_) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    if (path.size() >= sizeof address.sun_path) continue;
    std::memcpy(address.sun_path, path.data(), path.size());
    places.emplace_back(reinterpret_cast<const char*>(&address),
                        offsetof(sockaddr_un, sun_path) + path.size() + 1);
  }
  return places;
}

}  // namespace duckduckgoose::runner
