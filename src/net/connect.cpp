#include "net/connect.hpp"

#include <fmt/format.h>
#include <linux/in6.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "wire/address.hpp"

namespace duckduckgoose::net {
namespace {

using Error = boost::system::error_code;

/// Starts at a different address each time, because a name can resolve to many machines, including
/// this machine. IPv4 addresses come first, because peers come to know a node by the address of its
/// first link, and IPv4 addresses are more widely reachable.
Addresses begun_anywhere(Addresses addresses) {
  const auto first = Loop::now().time_since_epoch().count() % std::ssize(addresses);
  std::ranges::rotate(addresses, addresses.begin() + first);
  std::ranges::partition(addresses, &asio::ip::address::is_v4);
  return addresses;
}

/// Avoids temporary IPv6 source addresses, which are retired after a day (RFC 8981). Peers know
/// this node by its address, so it must be stable.
void prefer_lasting_address(int socket) {
  constexpr int lasting = IPV6_PREFER_SRC_PUBLIC;
  setsockopt(socket, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &lasting, sizeof lasting);
}

/// The maximum number of concurrent attempts per dial. At the limit, a new attempt replaces the
/// second oldest. The oldest is always kept, because on a slow network every other attempt might be
/// replaced before its response arrives.
constexpr std::size_t attempts_max = 10;
/// The longest delay before the next address is tried in parallel (RFC 8305, section 8).
constexpr Duration attempt_backoff_max = std::chrono::milliseconds{250};

}  // namespace

struct ConnectAttempt::State : std::enable_shared_from_this<ConnectAttempt::State> {
  State(Loop& on, std::string_view text, DialOptions with, OnDone then)
      : loop{on}, address{text}, options{std::move(with)}, done{std::move(then)} {}

  void resolved(Addresses found);
  void wake();
  void attempt();
  void connected(Socket& socket, Error error);
  void start_tls(TcpConnection plain);
  void fail(DialError::Kind kind, std::string_view why);
  void finish(std::expected<TcpConnection, DialError> result);
  void stop();
  [[nodiscard]] bool has_untried() const { return begun < addresses.size(); }

  Loop& loop;
  std::string address;
  DialOptions options;
  OnDone done;  ///< Empty once it has been called or the dial has been cancelled.
  std::optional<PendingLookup> lookup;
  std::uint16_t port = 0;
  Addresses addresses;
  /// The pending attempts, oldest first.
  std::vector<std::shared_ptr<Socket>> attempts;
  std::size_t begun = 0;                 ///< The number of attempts so far.
  std::optional<TcpConnection> reached;  ///< The connection during its TLS handshake.
  Instant deadline;
  Duration tcp_time{0};
  TimerId timer;  ///< For the next attempt, or for the deadline.
  bool was_refused = false;
};

void ConnectAttempt::State::resolved(Addresses found) {
  addresses = std::move(found);
  deadline = Loop::now() + options.connect_timeout;
  wake();
}

/// Starts the next attempt while earlier ones are still pending (RFC 8305, section 5).
void ConnectAttempt::State::wake() {
  loop.cancel(timer);
  const Instant now = Loop::now();
  if (now >= deadline) {
    return fail(DialError::Kind::connect_timeout,
                fmt::format("did not respond within {} ms",
                            options.connect_timeout / std::chrono::milliseconds{1}));
  }
  const bool repeats = options.retry_interval > Duration{0};
  Instant next = deadline;
  if (has_untried() || repeats) {
    const Duration share =
        std::min(options.connect_timeout / static_cast<Duration::rep>(addresses.size()),
                 attempt_backoff_max);
    next = std::min(deadline, now + (repeats ? options.retry_interval : share));
    attempt();
  }
  timer = loop.wake_at(next, [state = shared_from_this()] { state->wake(); });
}

void ConnectAttempt::State::attempt() {
  if (attempts.size() == attempts_max) attempts.erase(attempts.begin() + 1);
  const Endpoint to{addresses[begun++ % addresses.size()], port};
  const auto& socket =
      attempts.emplace_back(std::make_shared<Socket>(loop.impl().io.get_executor()));
  Error ignored;  // async_connect() reports the same error
  socket->open(to.protocol(), ignored);
  clamp_mss(socket->native_handle(), to);
  if (to.address().is_v6()) prefer_lasting_address(socket->native_handle());
  // The callback does not own the socket, so dropping the socket cancels the attempt.
  socket->async_connect(
      to, [state = shared_from_this(), weak = std::weak_ptr{socket}](const Error& error) {
        const auto ended = weak.lock();
        if (ended && state->done) state->connected(*ended, error);
      });
}

void ConnectAttempt::State::connected(Socket& socket, Error error) {
  Endpoint remote;
  if (!error) remote = socket.remote_endpoint(error);
  // If nothing is listening on a local port, the kernel can pick that same port as our source port,
  // and TCP then connects the socket to itself.
  if (!error && remote == socket.local_endpoint(error)) error = asio::error::connection_refused;
  if (!error) {
    tcp_time = Loop::now() - (deadline - options.connect_timeout);
    Error ignored;
    socket.set_option(asio::ip::tcp::no_delay{true}, ignored);
    TcpConnection plain{Stream{std::move(socket)}, to_string(remote)};
    if (options.credentials) return start_tls(std::move(plain));
    return finish(std::move(plain));
  }
  was_refused = was_refused || error == asio::error::connection_refused;
  std::erase_if(attempts, [&](const auto& it) { return it.get() == &socket; });
  if (has_untried()) return wake();
  if (!attempts.empty()) return;
  // Prefer to report a refusal. On a machine without IPv6, "127.0.0.1 refused the connection" is
  // more useful than "::1 is unreachable".
  if (was_refused) {
    return fail(DialError::Kind::refused,
                "refused the connection: nothing is listening on that port");
  }
  fail(DialError::Kind::unreachable, "is unreachable: " + error.message());
}

void ConnectAttempt::State::start_tls(TcpConnection plain) {
  stop();
  reached.emplace(std::move(plain));
  timer = loop.wake_at(Loop::now() + options.link.handshake_timeout, [state = shared_from_this()] {
    state->fail(DialError::Kind::not_a_peer, "did not complete the TLS handshake in time");
  });
  reached->stream.start_tls(loop.impl().scheduler, FairScheduler::Priority::peer,
                            *options.credentials, trust::Tls::Side::client,
                            [state = shared_from_this()](const auto& result) {
                              if (!result)
                                return state->fail(DialError::Kind::not_a_peer, result.error());
                              if (*result == Stream::Handshake::done)
                                state->finish(std::move(*state->reached));
                            });
}

void ConnectAttempt::State::fail(DialError::Kind kind, std::string_view why) {
  const bool has_other_secret = reached && reached->stream.has_other_secret();
  finish(std::unexpected{DialError{kind, address, std::string{why}, has_other_secret}});
}

void ConnectAttempt::State::finish(std::expected<TcpConnection, DialError> result) {
  const auto call = std::exchange(done, nullptr);
  stop();
  if (call) call(std::move(result));
}

void ConnectAttempt::State::stop() {
  loop.cancel(timer);
  attempts.clear();
  reached.reset();
}

ConnectAttempt::ConnectAttempt(Loop& loop, std::string_view address, DialOptions options,
                               OnDone done)
    : state_{std::make_shared<State>(loop, address, std::move(options), std::move(done))} {
  const auto parsed = wire::parse_address(address);
  if (!parsed) {
    loop.post([state = state_, reason = parsed.error().reason] {
      state->finish(std::unexpected{DialError{DialError::Kind::bad_address, {}, reason}});
    });
    return;
  }
  state_->port = parsed->port;
  const Addresses known = known_addresses(parsed->host);
  if (!known.empty()) {
    state_->resolved(known);
    return;
  }
  // A raw pointer is safe here, because the state owns the lookup.
  state_->lookup.emplace(
      loop, parsed->host, state_->options.lookup_timeout,
      [state = state_.get()](LookupResult found) {
        if (found) return state->resolved(begun_anywhere(*std::move(found)));
        const auto& [reason, is_timeout] = found.error();
        state->fail(is_timeout ? DialError::Kind::lookup_timed_out : DialError::Kind::not_resolved,
                    "cannot be resolved: " + reason);
      });
}

Duration ConnectAttempt::tcp_time() const { return state_->tcp_time; }

ConnectAttempt::~ConnectAttempt() {
  state_->done = nullptr;
  state_->lookup.reset();
  state_->stop();
}

}  // namespace duckduckgoose::net
