#include "net/exchange.hpp"

#include <fmt/format.h>

#include <boost/asio/write.hpp>
#include <optional>
#include <utility>

#include "net/connect.hpp"
#include "net/http_parser.hpp"
#include "net/stream.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::net {
namespace {

using Error = boost::system::error_code;

constexpr std::size_t reply_bytes_first = 4096;

/// TCP retransmits a lost SYN after 1, 3, 7 and 15 s, so it is slow to notice a recovered server.
constexpr Duration connect_interval = std::chrono::seconds{1};

std::string request_text(const ClientRequest& call) {
  std::string text =
      fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n", call.method, call.target, call.address);
  if (!call.keep_alive) text += "Connection: close\r\n";
  if (!call.token.empty()) {
    text += fmt::format("User-Agent: duckduckgoose\r\nAuthorization: Bearer {}\r\n", call.token);
  }
  if (call.method == "POST" || !call.body.empty()) {
    text += fmt::format("Content-Type: {}\r\nContent-Length: {}\r\n", call.content_type,
                        call.body.size());
  }
  text += "\r\n";
  text += call.body;
  return text;
}

DialOptions dial_options(const ClientRequest& call, Duration limit) {
  DialOptions options;
  if (call.credentials != nullptr) options.credentials = *call.credentials;
  options.lookup_timeout = options.connect_timeout = call.connect_timeout.value_or(limit);
  options.link.handshake_timeout = limit;
  if (call.keep_alive) options.retry_interval = connect_interval;
  return options;
}

}  // namespace

/// One request and its response. Pending socket operations share ownership, because Asio completes
/// them even after the HttpClient has been destroyed.
class HttpClient::Exchange : public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(Loop& loop, const ClientRequest& call, Duration limit, OnResult on_result)
      : loop_{loop},
        address_{call.address},
        options_{dial_options(call, limit)},
        limit_{limit},
        keeps_connection_{call.keep_alive},
        may_repeat_{call.method == "GET"},
        on_part_{call.on_part},
        on_result_{std::move(on_result)},
        request_{request_text(call)} {}

  /// Sends the request, reusing the connection of `previous` if it was kept alive.
  void start(Exchange* previous) {
    set_timeout();
    if (previous == nullptr || !previous->is_reusable_) return connect();
    send(*std::exchange(previous->stream_, std::nullopt));
  }

  void cancel() {
    is_over_ = true;
    timer_.cancel();
    connect_.reset();
    if (stream_) stream_->close();
  }

 private:
  void set_timeout() {
    timer_ = loop_.timer_at(Loop::now() + limit_, [this] {
      fail(DialError::Kind::timeout, fmt::format("did not send a complete response within {} ms",
                                                 limit_ / std::chrono::milliseconds{1}));
    });
  }

  void connect() {
    may_repeat_ = false;
    connect_.emplace(loop_, address_, options_,
                     [this](std::expected<TcpConnection, DialError> made) {
                       if (is_over_) return;
                       if (made) return send(std::move(made->stream));
                       finish(std::unexpected{std::move(made.error())});
                     });
  }

  void send(Stream stream) {
    stream_.emplace(std::move(stream));
    // A node can reject a request before reading all of it. The write then fails, but the response
    // is still valid.
    asio::async_write(*stream_, asio::buffer(request_),
                      [self = shared_from_this()](const Error&, std::size_t) {
                        if (!self->is_over_) self->receive();
                      });
  }

  void receive() {
    if (in_.size() - end_ < reply_bytes_first) in_.resize(in_.size() + reply_bytes_first);
    stream_->async_read_some(asio::buffer(in_.data() + end_, in_.size() - end_),
                             [self = shared_from_this()](const Error& error, std::size_t bytes) {
                               if (!self->is_over_) self->received(error, bytes);
                             });
  }

  void received(const Error& error, std::size_t bytes) {
    if (error && may_repeat_) return connect();
    may_repeat_ = false;
    end_ += bytes;
    if (!stream_->tls_error().empty()) {
      return fail(stream_->is_cut_off() ? DialError::Kind::cut_off : DialError::Kind::not_a_peer,
                  stream_->tls_error());
    }
    if (error) {
      const auto complete = parser_.feed_eof();
      if (complete) return succeed();
      return fail(DialError::Kind::cut_off,
                  "did not send a complete HTTP response: " + complete.error());
    }
    const auto taken = parser_.feed({in_.data(), end_});
    if (!taken)
      return fail(DialError::Kind::not_a_peer, "sent an invalid HTTP response: " + taken.error());
    in_.erase(0, *taken);
    end_ -= *taken;
    if (on_part_ && parser_.status() == 200 && !parser_.body().empty()) {
      set_timeout();
      on_part_(std::exchange(parser_.body(), {}));
    }
    if (is_over_) return;
    if (parser_.done()) {
      succeed();
    } else {
      receive();
    }
  }

  void succeed() {
    is_reusable_ = keeps_connection_ && parser_.keep_alive() && end_ == 0;
    Error ignored;  // On error, the address is left unspecified.
    finish(ClientResponse{
        .status = parser_.status(),
        .body = std::move(parser_.body()),
        .local_address = stream_->socket().local_endpoint(ignored).address().to_string()});
  }

  void fail(DialError::Kind kind, std::string_view reason) {
    const bool has_other_secret = stream_ && stream_->has_other_secret();
    const Duration tcp_time = connect_ ? connect_->tcp_time() : Duration{0};
    finish(std::unexpected{
        DialError{kind, address_, std::string{reason}, has_other_secret, tcp_time}});
  }

  /// Defers the callback to the loop, because the callback might start the next request, which
  /// destroys this object and its ConnectAttempt.
  void finish(Result result) {
    is_over_ = true;
    if (stream_ && !is_reusable_) stream_->close();
    timer_ = loop_.timer_at(Loop::now(), [this, result = std::move(result)]() mutable {
      connect_.reset();
      std::exchange(on_result_, nullptr)(std::move(result));
    });
  }

  Loop& loop_;
  std::string address_;
  DialOptions options_;
  Duration limit_;
  bool keeps_connection_;
  /// True if the request is read-only, was sent on a reused connection, and no response bytes have
  /// arrived yet. If the connection closes in this state, the server considered it idle, so the
  /// request is retried.
  bool may_repeat_;
  bool is_over_ = false;      ///< The result is known, or the request was cancelled.
  bool is_reusable_ = false;  ///< The response is complete, and `stream_` can be reused.
  std::function<void(std::string_view)> on_part_;
  OnResult on_result_;
  std::string request_;
  ResponseParser parser_{wire::response_bytes_max};
  Timer timer_;  ///< Enforces the timeout, and later calls `on_result_`.
  std::optional<ConnectAttempt> connect_;
  std::optional<Stream> stream_;
  std::string in_;
  std::size_t end_ = 0;  ///< The number of valid bytes in `in_`.
};

HttpClient::~HttpClient() { disconnect(); }

void HttpClient::disconnect() {
  if (last_) std::exchange(last_, nullptr)->cancel();
}

void HttpClient::send(const ClientRequest& call, Duration limit, OnResult on_result) {
  const auto previous =
      std::exchange(last_, std::make_shared<Exchange>(loop_, call, limit, std::move(on_result)));
  last_->start(previous.get());
  if (previous) previous->cancel();
}

HttpClient::Result exchange(const ClientRequest& call, Duration limit) {
  Loop loop;
  HttpClient client{loop};
  HttpClient::Result result;
  client.send(call, limit, [&](HttpClient::Result it) {
    result = std::move(it);
    loop.stop();
  });
  loop.run();
  return result;
}

}  // namespace duckduckgoose::net
