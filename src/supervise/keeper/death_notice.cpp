#include "supervise/keeper/death_notice.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "os/clock.hpp"

namespace duckduckgoose::keeper {

namespace {

/// Starts a non-blocking connect. The returned socket is closed if that fails immediately.
Descriptor connected_to(const std::string& place) {
  sockaddr_storage address{};
  if (place.size() > sizeof address) return {};
  std::memcpy(&address, place.data(), place.size());
  Descriptor made{::socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  const int on = 1;
  setsockopt(made.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const auto bytes = static_cast<socklen_t>(place.size());
  const int connected = connect(made.get(), reinterpret_cast<const sockaddr*>(&address), bytes);
  if (connected != 0 && errno != EINPROGRESS) made.close();
  return made;
}

}  // namespace

void DeathNotice::set(Proof proof) {
  std::erase_if(proof.voters, [](const auto& addresses) { return addresses.empty(); });
  proof_ = std::move(proof);
}

/// If a connection is established immediately, its request is sent without waiting for the others.
void DeathNotice::send() {
  for (std::vector<std::string>& addresses : std::exchange(proof_.voters, {})) {
    voters_.push_back({.addresses = std::move(addresses), .next_at = {}, .attempts = {}});
    try_next(voters_.back());
  }
}

void DeathNotice::try_next(Voter& voter) const {
  while (voter.attempts.empty() || os::now() >= voter.next_at) {
    if (voter.tried_count == voter.addresses.size()) return;
    Attempt attempt{.socket = connected_to(voter.addresses[voter.tried_count++]),
                    .unsent = proof_.request,
                    .response = {}};
    static_cast<void>(resume(attempt));
    if (!attempt.socket.is_open()) continue;
    voter.attempts.push_back(std::move(attempt));
    voter.next_at = os::now() + timeout;
  }
}

void DeathNotice::add_poll_fds(std::vector<pollfd>& waits) const {
  for (const Voter& voter : voters_) {
    for (const Attempt& it : voter.attempts) {
      const int events = it.unsent.empty() ? POLLIN : POLLOUT;
      waits.push_back({.fd = it.socket.get(), .events = static_cast<short>(events), .revents = 0});
    }
  }
}

std::optional<Instant> DeathNotice::wake_at() const {
  std::optional<Instant> wake;
  for (const Voter& it : voters_) {
    if (has_untried_address(it)) wake = std::min(wake.value_or(it.next_at), it.next_at);
  }
  return wake;
}

Host::Progress DeathNotice::resume() {
  Host::Progress done;
  for (Voter& it : voters_) {
    if (it.is_settled) continue;
    const bool is_taken = resume(it);
    if (is_taken) ++done.accepted;
    it.is_settled = is_taken || (it.attempts.empty() && !has_untried_address(it));
    if (!it.is_settled) continue;
    it.attempts.clear();
    ++done.settled;
  }
  return done;
}

/// Returns true if the voter has accepted the proof.
bool DeathNotice::resume(Voter& voter) const {
  if (std::ranges::any_of(voter.attempts, [this](Attempt& it) { return resume(it); })) return true;
  std::erase_if(voter.attempts, [](const Attempt& it) { return !it.socket.is_open(); });
  try_next(voter);
  return false;
}

/// Returns true if the voter has accepted the proof. Otherwise a closed socket means failure.
bool DeathNotice::resume(Attempt& attempt) const {
  if (!attempt.socket.is_open()) return false;
  const auto is_over = [](ssize_t done) {
    return done == 0 || (done < 0 && errno != EAGAIN && errno != EINTR && errno != ENOTCONN);
  };
  if (!attempt.unsent.empty()) {
    const ssize_t sent =
        ::send(attempt.socket.get(), attempt.unsent.data(), attempt.unsent.size(), MSG_NOSIGNAL);
    if (is_over(sent)) attempt.socket.close();
    if (sent > 0) attempt.unsent.erase(0, static_cast<std::size_t>(sent));
    if (!attempt.unsent.empty()) return false;
  }
  std::array<char, response_bytes_max> part;  // NOLINT(*-member-init): recv() fills it
  const ssize_t received = recv(attempt.socket.get(), part.data(), part.size(), 0);
  if (received > 0) attempt.response.append(part.data(), static_cast<std::size_t>(received));
  const bool is_too_long = attempt.response.size() > response_bytes_max;
  const bool is_taken = attempt.response.find(proof_.response) != std::string::npos;
  if (is_over(received) || is_too_long) attempt.socket.close();
  return is_taken;
}

}  // namespace duckduckgoose::keeper
