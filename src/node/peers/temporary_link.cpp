#include "node/peers/temporary_link.hpp"

#include <utility>

namespace duckduckgoose::node {

std::string short_id(const net::DialError& error) {
  using Kind = net::DialError::Kind;
  switch (error.kind) {
    case Kind::refused:
      return "connection refused";
    case Kind::unreachable:
      return "host unreachable";
    case Kind::connect_timeout:
      return "no response";
    case Kind::not_resolved:
      return "host name not found";
    case Kind::lookup_timed_out:
      return "DNS lookup timed out";
    case Kind::bad_address:
    case Kind::not_a_peer:
    case Kind::timeout:
    case Kind::cut_off:
      return error.text();
  }
  std::unreachable();
}

TemporaryLink::TemporaryLink(net::Loop& loop, const std::string& address, net::DialOptions options,
                             wire::Hello hello, LinkCounts& counts, Duration limit,
                             Listener listener)
    : loop_{loop}, counts_{counts}, hello_{std::move(hello)}, listener_{std::move(listener)} {
  // Time out before `limit`, so that an unresponsive DNS server always yields the same reason.
  options.lookup_timeout = limit * 3 / 4;
  options.connect_timeout = limit;
  dial_ = net::DialAttempt{loop_, address, std::move(options),
                           [this](std::expected<net::Link, net::DialError> done) {
                             if (is_over_) return;
                             has_other_secret_ = !done && done.error().has_other_secret;
                             if (!done) return fail(short_id(done.error()));
                             on_connected(std::move(*done));
                           }};
  timer_ = loop_.timer_at(net::Loop::now() + limit, [this] { fail("no response"); });
}

void TemporaryLink::on_connected(net::Link link) {
  const auto on_hello = [this](const wire::Hello& theirs) {
    if (!is_over_) listener_.on_hello(*this, theirs);
  };
  const auto on_frame = [this](wire::Frame frame) {
    if (!is_over_) listener_.on_frame(*this, std::move(frame));
  };
  const auto on_end = [this](net::LinkEnd, std::string_view text) { fail(std::string{text}); };
  link_ = std::make_unique<FrameLink>(loop_, std::move(link), hello_, counts_,
                                      FrameLink::Listener{on_hello, on_frame, on_end});
}

void TemporaryLink::finish() {
  if (std::exchange(is_over_, true)) return;
  timer_.cancel();
  if (link_) link_->close(CloseCode::normal, "finished");
}

void TemporaryLink::fail(const std::string& why) {
  if (is_over_) return;
  finish();
  listener_.on_failed(why);
}

}  // namespace duckduckgoose::node
