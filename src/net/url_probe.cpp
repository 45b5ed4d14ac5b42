#include "net/url_probe.hpp"

#include <fmt/format.h>

#include <array>
#include <boost/asio/write.hpp>
#include <charconv>
#include <optional>
#include <utility>

#include "net/address.hpp"
#include "net/connect.hpp"
#include "net/stream.hpp"

namespace duckduckgoose::net {
namespace {

/// One run of probe_url(), on a loop of its own.
class UrlProbe {
 public:
  UrlProbe(const wire::CheckUrl& url, Duration limit)
      : url_{url}, address_{wire::to_text(url.address)} {
    DialOptions options;
    options.lookup_time = options.connect_time = options.link.handshake_time = limit;
    if (url.scheme == wire::CheckUrl::Scheme::https) {
      const std::string& host = url.address.host;
      options.credentials = trust::Credentials::unverified(is_ip_literal(host) ? "" : host);
    }
    timer_ = loop_.timer_at(Loop::now() + limit, [this] {
      fail(stream_ ? no_response : no_connection, "did not respond in time");
    });
    connect_.emplace(loop_, address_, options, [this](std::expected<Connected, DialError> made) {
      made ? send(std::move(made->stream)) : fail(no_connection, made.error().clause);
    });
  }

  std::expected<void, ProbeError> run() {
    loop_.run();
    return result_;
  }

 private:
  using enum wire::ProbeFailure;

  /// The most bytes that may precede the end of the final status line.
  static constexpr std::size_t head_bytes_max = 16'384;
  /// How long the rest of the response is read and discarded. Closing the connection with unread
  /// data would reset it, and many servers log an error for that.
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
    stream_->async_read_some(
        asio::buffer(buffer_), [this](const Stream::Error& error, std::size_t bytes) {
          if (!has_status_) head_.append(buffer_.data(), bytes);
          if (!has_status_ && !read_status())
            return fail(no_response, "sent an invalid HTTP response");
          if (!error) return receive();
          if (has_status_) return loop_.stop();
          const std::string& trouble = stream_->trouble();
          fail(no_response, trouble.empty() ? "closed the connection without a response" : trouble);
        });
  }

  /// Looks for the final status line in `head_`, skipping interim responses such as 103 Early
  /// Hints. False: the server does not speak HTTP.
  bool read_status() {
    constexpr std::size_t status_at = std::string_view{"HTTP/1.1 "}.size();
    constexpr std::size_t status_end = status_at + 3;
    for (std::string_view rest = head_; rest.size() > status_end;) {
      unsigned status = 0;
      const char* const end = rest.data() + status_end;
      const bool is_number = std::from_chars(rest.data() + status_at, end + 1, status).ptr == end;
      if (!rest.starts_with("HTTP/1.") || !is_number) return false;
      if (status / 100 != 1 || status == 101) {
        on_status(status);
        return true;
      }
      const std::size_t blank_line = rest.find("\r\n\r\n");
      if (blank_line == std::string_view::npos) break;
      rest.remove_prefix(blank_line + 4);
    }
    return head_.size() < head_bytes_max;
  }

  void on_status(unsigned status) {
    has_status_ = true;
    timer_ = loop_.timer_at(Loop::now() + drain_time, [this] { loop_.stop(); });
    if (status >= 200 && status < 400) return;
    result_ = std::unexpected{
        ProbeError{bad_status, fmt::format("{} responded with HTTP status {}", address_, status)}};
  }

  void fail(wire::ProbeFailure kind, const std::string& clause) {
    result_ = std::unexpected{ProbeError{kind, address_ + " " + clause}};
    loop_.stop();
  }

  Loop loop_;
  const wire::CheckUrl& url_;
  std::string address_;
  std::string request_;
  std::array<char, 16'384> buffer_{};
  std::string head_;  ///< The response up to the final status line.
  bool has_status_ = false;
  std::expected<void, ProbeError> result_;
  Timer timer_;
  std::optional<Connect> connect_;
  std::optional<Stream> stream_;
};

}  // namespace

std::expected<void, ProbeError> probe_url(const wire::CheckUrl& url, Duration limit) {
  return UrlProbe{url, limit}.run();
}

}  // namespace duckduckgoose::net
