#include "net/dialer.hpp"

#include <optional>
#include <utility>

#include "net/connect.hpp"
#include "net/link_impl.hpp"

namespace duckduckgoose::net {

struct DialAttempt::Impl : std::enable_shared_from_this<DialAttempt::Impl> {
  Impl(Loop& on, std::string_view text, DialOptions with, OnDone then)
      : loop{on}, address{text}, options{std::move(with)}, done{std::move(then)} {}

  void begin() {
    connect.emplace(loop, address, options, [this](std::expected<TcpConnection, DialError> result) {
      connected(std::move(result));
    });
  }

  void connected(std::expected<TcpConnection, DialError> result) {
    if (!result) return fail(std::move(result.error()));
    dial_link(loop, std::move(result->stream), std::move(result->remote), address, options.link,
              [dial = shared_from_this()](std::expected<Link, DialError> link) {
                if (link) return dial->finish(std::move(*link));
                dial->fail(std::move(link.error()));
              });
  }

  void fail(DialError why) {
    const bool may_be_plain = options.allow_plaintext && why.kind == DialError::Kind::not_a_peer;
    if (!done || !may_be_plain || !options.credentials) {
      return finish(std::unexpected{std::move(why)});
    }
    options.credentials.reset();
    begin();
  }

  void finish(std::expected<Link, DialError> result) {
    const auto call = std::exchange(done, nullptr);
    if (call) call(std::move(result));
  }

  Loop& loop;
  std::string address;
  DialOptions options;
  OnDone done;  ///< Empty once it has been called or the dial has been cancelled.
  std::optional<ConnectAttempt> connect;
};

DialAttempt::DialAttempt(Loop& loop, std::string_view address, DialOptions options, OnDone done)
    : impl_{std::make_shared<Impl>(loop, address, std::move(options), std::move(done))} {
  impl_->begin();
}

DialAttempt::DialAttempt() noexcept = default;
DialAttempt::DialAttempt(DialAttempt&&) noexcept = default;

DialAttempt& DialAttempt::operator=(DialAttempt&& other) noexcept {
  DialAttempt old{std::move(*this)};
  impl_ = std::move(other.impl_);
  return *this;
}

DialAttempt::~DialAttempt() {
  if (!impl_) return;
  impl_->done = nullptr;
  impl_->connect.reset();
}

}  // namespace duckduckgoose::net
