#include "node/notices.hpp"

namespace duckduckgoose::node {

void Notices::send(const Message& notice) {
  const auto& body = std::get<Notice>(notice.body);
  waiting_.reset();
  if (body.leader || body.cause.code != CauseCode::handover) {
    return peers_.send_to_others(notice, engine_.raft().heartbeat_targets());
  }
  waiting_ = notice;
  timer_ = loop_.timer_at(net::Loop::now() + no_goose_delay, [this] { send_delayed(); });
}

void Notices::send_delayed() {
  if (waiting_) peers_.send_to_others(*waiting_, engine_.raft().heartbeat_targets());
  waiting_.reset();
}

}  // namespace duckduckgoose::node
