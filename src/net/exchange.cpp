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
using Result = std::expected<ClientResponse, DialError>;

constexpr std::size_t reply_bytes_first = 4096;

/// A server that is no node would send chunks to a client with HTTP/1.1, and ResponseParser refuses
/// them.
std::string request_text(const ClientRequest& call) {
  std::string text =
      fmt::format("{} {} HTTP/1.{}\r\nHost: {}\r\nConnection: close\r\n", call.method, call.target,
                  call.token.empty() ? 1 : 0, call.address);
  if (!call.token.empty()) {
    text += fmt::format("User-Agent: duckduckgoose\r\nAuthorization: Bearer {}\r\n", call.token);
  }
  if (call.method == "POST" || !call.body.empty()) {
    fmt::format_to(std::back_inserter(text),
                   "Content-Type: application/{}json\r\nContent-Length: {}\r\n",
                   call.method == "PATCH" ? "merge-patch+" : "", call.body.size());
  }
  text += "\r\n";
  text += call.body;
  return text;
}

/// One exchange on a loop of its own. run() returns when it is over.
class Exchange {
 public:
  Exchange(const ClientRequest& call, Duration limit)
      : address_{call.address},
        limit_{limit},
        on_part_{call.on_part},
        request_{request_text(call)},
        parser_{wire::answer_bytes_max} {
    set_timer();
    DialOptions options;
    if (call.credentials != nullptr) options.credentials = *call.credentials;
    options.lookup_time = options.connect_time = call.connect_limit.value_or(limit);
    options.link.handshake_time = limit;
    connect_.emplace(loop_, call.address, std::move(options),
                     [this](std::expected<Connected, DialError> connected) {
                       if (connected) return send(std::move(connected->stream));
                       finish(std::unexpected{std::move(connected.error())});
                     });
  }

  Result run() {
    loop_.run();
    return std::move(*result_);
  }

 private:
  void set_timer() {
    timer_ = loop_.timer_at(Loop::now() + limit_, [this] {
      fail(DialError::Kind::timeout,
           fmt::format("gave no whole answer within {} ms", limit_ / std::chrono::milliseconds{1}));
    });
  }

  void send(Stream stream) {
    stream_.emplace(std::move(stream));
    asio::async_write(*stream_, asio::buffer(request_), [this](const Error&, std::size_t) {
      // A node that refuses a request may answer before it has read all of it. The rest cannot be
      // written then, but the answer counts.
      receive();
    });
  }

  void receive() {
    if (in_.size() - end_ < reply_bytes_first) in_.resize(in_.size() + reply_bytes_first);
    stream_->async_read_some(asio::buffer(in_.data() + end_, in_.size() - end_),
                             [this](const Error& error, std::size_t bytes) {
                               if (!result_) received(error, bytes);
                             });
  }

  void received(const Error& error, std::size_t bytes) {
    end_ += bytes;
    if (!stream_->trouble().empty()) {
      return fail(DialError::Kind::not_a_peer, stream_->trouble());
    }
    if (error) {
      const auto complete = parser_.put_end();
      if (complete) return succeed();
      return fail(DialError::Kind::cut_off, "gave no whole HTTP answer: " + complete.error());
    }
    const auto taken = parser_.put({in_.data(), end_});
    if (!taken) {
      return fail(DialError::Kind::not_a_peer, "gave no HTTP answer: " + taken.error());
    }
    in_.erase(0, *taken);
    end_ -= *taken;
    if (on_part_ && parser_.status() == 200 && !parser_.body().empty()) {
      on_part_(std::exchange(parser_.body(), {}));
      set_timer();
    }
    if (parser_.done()) return succeed();
    receive();
  }

  void succeed() { finish(ClientResponse{parser_.status(), std::move(parser_.body())}); }

  void fail(DialError::Kind kind, std::string_view clause) {
    const bool has_other_secret = stream_ && stream_->has_other_secret();
    finish(std::unexpected{DialError{kind, address_, std::string{clause}, has_other_secret}});
  }

  void finish(Result result) {
    if (result_) return;
    result_ = std::move(result);
    loop_.stop();
  }

  Loop loop_;
  std::string address_;
  Duration limit_;
  Timer timer_;
  std::function<void(std::string_view)> on_part_;
  std::string request_;
  ResponseParser parser_;
  std::optional<Connect> connect_;
  std::optional<Stream> stream_;
  std::string in_;
  std::size_t end_ = 0;  ///< How many bytes of in_ were received.
  std::optional<Result> result_;
};

}  // namespace

Result exchange(const ClientRequest& call, Duration limit) { return Exchange{call, limit}.run(); }

}  // namespace duckduckgoose::net
