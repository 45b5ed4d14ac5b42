#include "net/url_probe.hpp"

#include <fmt/format.h>

#include <array>
#include <boost/asio/write.hpp>
#include <optional>
#include <utility>

#include "net/connect.hpp"
#include "net/probe_response.hpp"
#include "net/stream.hpp"

namespace duckduckgoose::net {
namespace {

/// One run of probe_url(), on a loop of its own.
class UrlProbe {
 public:
  UrlProbe(const wire::CheckUrl& url, Duration limit, std::function<void(unsigned)> on_status)
      : url_{url}, address_{wire::to_text(url.address)}, on_status_{std::move(on_status)} {
    DialOptions options;
    options.lookup_timeout = options.connect_timeout = options.link.handshake_timeout = limit;
    if (url.scheme == wire::CheckUrl::Scheme::https) {
      options.credentials = trust::Credentials::unverified(url.server_name);
    }
    timer_ = loop_.timer_at(Loop::now() + limit, [this] {
      if (response_.status()) return loop_.stop();
      fail(stream_ ? no_response : no_connection, "did not respond in time");
    });
    connect_.emplace(loop_, address_, options,
                     [this](std::expected<TcpConnection, DialError> made) {
                       if (made) {
                         send(std::move(made->stream));
                       } else {
                         fail(no_connection, made.error().reason);
                       }
                     });
  }

  std::expected<void, ProbeError> run() {
    loop_.run();
    return result_;
  }

 private:
  using enum wire::ProbeFailure;

  /// How long to wait for the server to close the connection once the probe has read enough. If the
  /// probe closed it with unread data, the kernel would send a reset, which many servers log as an
  /// error.
  static constexpr Duration drain_time = std::chrono::milliseconds{50};

  void send(Stream stream) {
    stream_.emplace(std::move(stream));
    if (url_.scheme == wire::CheckUrl::Scheme::tcp) return loop_.stop();
    request_ = fmt::format(
        "GET {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: duckduckgoose\r\nAccept: */*\r\n"
        "Connection: close\r\n\r\n",
        url_.target, url_.authority);
    asio::async_write(*stream_, asio::buffer(request_),
                      [this](const Stream::Error& /*error*/, std::size_t /*bytes*/) { receive(); });
  }

  void receive() {
    stream_->async_read_some(asio::buffer(buffer_), [this](const Stream::Error& error,
                                                           std::size_t bytes) {
      if (!read({buffer_.data(), bytes})) return fail(no_response, "sent an invalid HTTP response");
      if (!error) return receive();
      if (response_.status()) return loop_.stop();
      const std::string& tls_error = stream_->tls_error();
      fail(no_response, tls_error.empty() ? "closed the connection without a response" : tls_error);
    });
  }

  /// Parses the next bytes of the response. Returns false if the server does not speak HTTP.
  bool read(std::string_view bytes) {
    if (response_.is_done()) return true;
    const bool had_status = response_.status().has_value();
    if (!response_.feed(bytes)) return false;
    if (const auto status = response_.status(); status && !had_status) judge(*status);
    if (response_.is_done())
      timer_ = loop_.timer_at(Loop::now() + drain_time, [this] { loop_.stop(); });
    return true;
  }

  void judge(unsigned status) {
    on_status_(status);
    if (wire::exit_code_for_status(status) == 0) return;
    result_ = std::unexpected{
        ProbeError{bad_status, fmt::format("{} responded with HTTP status {}", address_, status)}};
  }

  void fail(wire::ProbeFailure kind, const std::string& reason) {
    result_ = std::unexpected{ProbeError{kind, address_ + " " + reason}};
    loop_.stop();
  }

  Loop loop_;
  const wire::CheckUrl& url_;
  std::string address_;
  std::function<void(unsigned)> on_status_;
  std::string request_;
  std::array<char, 16'384> buffer_{};
  ProbeResponse response_;
  std::expected<void, ProbeError> result_;
  Timer timer_;
  std::optional<ConnectAttempt> connect_;
  std::optional<Stream> stream_;
};

}  // namespace

std::expected<void, ProbeError> probe_url(const wire::CheckUrl& url, Duration limit,
                                          std::function<void(unsigned status)> on_status) {
  return UrlProbe{url, limit, std::move(on_status)}.run();
}

}  // namespace duckduckgoose::net
