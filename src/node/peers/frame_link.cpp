#include "node/peers/frame_link.hpp"

#include <variant>

namespace duckduckgoose::node {

FrameLink::FrameLink(net::Loop& loop, net::Link link, const wire::Hello& mine, LinkCounts& counts,
                     Listener listener)
    : loop_{loop}, link_{std::move(link)}, counts_{counts}, listener_{std::move(listener)} {
  link_.start([this](std::string_view text) { on_text(text); },
              [this](net::LinkEnd why, std::string_view text) { end(why, text); });
  link_.send(wire::encode(mine));
  timer_ = loop_.timer_at(net::Loop::now() + hello_timeout, [this] {
    close(CloseCode::protocol_error, "the handshake timed out: no hello message within 5 s");
  });
}

void FrameLink::close(CloseCode why, std::string_view reason) {
  if (!close_reason_) close_reason_.emplace(why, reason);
  timer_.cancel();
  link_.close(static_cast<std::uint16_t>(why), reason);
}

void FrameLink::on_text(std::string_view text) {
  auto frame = wire::decode_frame(text);
  if (!frame) {
    ++counts_.malformed_frames;
    return close(CloseCode::bad_frame, frame.error().reason);
  }
  if (!peer_hello_) return on_first_frame(*frame);
  if (std::holds_alternative<wire::Hello>(*frame)) {
    return close(CloseCode::protocol_error, "unexpected second hello");
  }
  if (const auto* unknown = std::get_if<wire::UnknownFrame>(&*frame)) {
    ++counts_.unknown_frames;
    link_.send(wire::encode(wire::Unsupported{unknown->type}));
    return;
  }
  listener_.on_frame(std::move(*frame));
}

void FrameLink::on_first_frame(const wire::Frame& frame) {
  const auto* hello = std::get_if<wire::Hello>(&frame);
  if (hello == nullptr) {
    ++counts_.malformed_frames;
    return close(CloseCode::protocol_error, "the first frame must be a hello");
  }
  timer_.cancel();
  peer_hello_ = *hello;
  listener_.on_hello(*hello);
}

void FrameLink::end(net::LinkEnd why, std::string_view text) {
  timer_.cancel();
  listener_.on_end(why, close_reason_ ? std::string_view{close_reason_->second} : text);
}

bool FrameLink::was_closed_with(CloseCode code) const {
  return close_reason_ ? close_reason_->first == code
                       : link_.close_code() == std::to_underlying(code);
}

void read_hello_only(net::Link& link, std::string reason,
                     std::function<void(const wire::Hello&)> on_hello) {
  link.start(
      [&link, reason = std::move(reason), on_hello = std::move(on_hello)](std::string_view text) {
        link.close(std::to_underlying(CloseCode::normal), reason);
        const auto frame = wire::decode_frame(text);
        const auto* const hello = frame ? std::get_if<wire::Hello>(&*frame) : nullptr;
        if (hello != nullptr) on_hello(*hello);
      },
      [](net::LinkEnd, std::string_view) {});
}

}  // namespace duckduckgoose::node
