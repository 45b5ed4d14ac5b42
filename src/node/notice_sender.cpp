#include "node/notice_sender.hpp"

namespace duckduckgoose::node {

void NoticeSender::send(const Message& notice) {
  const auto& body = std::get<Notice>(notice.body);
  delayed_.reset();
  if (body.leader || body.cause.code != CauseCode::handover) {
    return peers_.send_to_others(notice, engine_.raft().heartbeat_targets());
  }
  delayed_ = notice;
  timer_ = loop_.timer_at(net::Loop::now() + no_goose_delay, [this] { send_delayed(); });
}

void NoticeSender::send_delayed() {
  if (delayed_) peers_.send_to_others(*delayed_, engine_.raft().heartbeat_targets());
  delayed_.reset();
}

}  // namespace duckduckgoose::node
