#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http_parser.hpp"
#include "net/server.hpp"
#include "net/sink.hpp"
#include "net/stream.hpp"

/// Private to src/net: one HTTP connection.
namespace duckduckgoose::net {

/// One HTTP connection. The session performs a TLS handshake if the client starts one, and then
/// serves requests one at a time. It is always in one of three lists in Server::Impl: `waiting`,
/// `handshakes` or `busy`.
class Session final : public Responder::Sink, public std::enable_shared_from_this<Session> {
 public:
  Session(Server::Impl& server, Socket socket, const Endpoint& remote, bool on_loopback);

  void start(std::list<std::shared_ptr<Session>>::iterator position);

  void count_as(std::string_view path) override { path_ = path; }
  void answer(std::uint64_t request, Response answer) override;
  ResponseStream::SendResult send(std::string_view text) override;
  void end() override { close(); }

  [[nodiscard]] bool is_overdue(Instant now) const { return now >= deadline_; }
  /// True if the client has a voter's address.
  [[nodiscard]] bool is_from_voter() const { return is_from_voter_; }

  /// Handles a timeout in the current phase: responds with 408 or 503, or closes the connection.
  void on_timeout();

  /// Closes the session after the response in progress, or immediately if there is none.
  void retire();

  /// Closes the connection immediately.
  void close();

 private:
  enum class Phase : std::uint8_t {
    idle,
    handshake_queued,  ///< The client has started TLS, and the handshake is waiting for CPU time.
    handshake,
    header,
    body,
    handling,
    writing,
    streaming,  ///< A streamed response is open, and all its data so far has been sent.
    draining,
    closed
  };

  [[nodiscard]] std::list<std::shared_ptr<Session>>& list_of(Phase phase) const;
  [[nodiscard]] Duration timeout_for(Phase phase) const;
  void enter(Phase phase);
  void do_handshake();
  void begin_handshake();
  void refuse_tls();
  void read();
  void make_room();
  void on_read(std::size_t bytes);
  void schedule_next_request();
  void advance();
  void dispatch();
  [[nodiscard]] bool admit();
  void upgrade(const Request& asked);
  void reject(const Rejection& why, std::vector<std::pair<std::string, std::string>> headers = {});
  void respond(Response answer);
  void write(std::string_view bytes);
  void write_rest(std::size_t sent);
  void on_written();
  void drain();

  Server::Impl* server_;  ///< Null once the session is closed.
  /// None once the session is closed, because a Responder can outlive the loop.
  std::optional<Stream> stream_;
  /// The position of this session in the server's list `waiting`, `handshakes` or `busy`.
  std::list<std::shared_ptr<Session>>::iterator list_position_;
  std::string remote_;
  bool from_loopback_;  ///< The client has a loopback address.
  bool on_loopback_;    ///< The client has connected to a loopback address.
  bool is_from_voter_;
  bool is_handshake_done_ = false;  ///< The TLS handshake is complete.
  bool is_reading_ = false;
  bool keep_alive_ = true;
  bool is_http_1_1_ = true;
  bool is_head_request_ = false;
  /// True if the response is streamed, in which case no further requests are read.
  bool is_streamed_ = false;
  Phase phase_ = Phase::idle;
  Instant deadline_;
  std::uint64_t request_ = 0;  ///< The number of the request being handled.
  /// The path under which Server::response_counts() counts the current response.
  std::string_view path_ = Server::other_path;
  std::size_t drained_bytes_ = 0;
  RequestParser parser_;
  /// The receive buffer. The bytes from `begin_` to `end_` have not been parsed yet.
  std::vector<char> in_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::string out_;  ///< The unsent remainder of a response after a partial write.
};

}  // namespace duckduckgoose::net
