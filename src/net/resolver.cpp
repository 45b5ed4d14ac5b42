#include "net/resolver.hpp"

#include <netdb.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <cstring>
#include <future>
#include <map>
#include <mutex>
#include <utility>

#include "net/address.hpp"
#include "os/platform.hpp"
#include "os/thread.hpp"

#ifdef DDG_FINDS_LEAKS
#include <sanitizer/lsan_interface.h>
#endif

namespace duckduckgoose::net {
namespace {

using Done = std::move_only_function<bool(const LookupResult&)>;  ///< False: no one is waiting.

/// The lookups in progress and their waiters. The threads share ownership, because they might still
/// be running while the process exits.
struct Questions {
  using Question = std::pair<std::string, LookupFn>;
  struct Kept {
    LookupResult answer;
    Instant until;
  };
  std::mutex mutex;
  std::map<Question, std::vector<Done>> waiting;
  std::map<Question, Kept> kept;  ///< The cached results of slow lookups.
};

const std::shared_ptr<Questions>& questions() {
  static const auto all = std::make_shared<Questions>();
  return all;
}

void resolve_and_notify(const std::shared_ptr<Questions>& all, const std::string& host,
                        LookupFn lookup_fn) {
  const Instant began = Loop::now();
  const LookupResult answer = lookup_fn(host);
  // Hold the lock until the end, so that no caller arrives after the lookup is removed but before
  // its result is cached.
  const std::scoped_lock lock{all->mutex};
  std::vector<Done> told = std::move(all->waiting.extract({host, lookup_fn}).mapped());
  const auto took_it = std::ranges::count_if(told, [&](Done& done) { return done(answer); });
  const Instant now = Loop::now();
  if ((took_it > 0 && now - began < slow_threshold) || !answer) return;
  std::erase_if(all->kept, [now](const auto& it) { return it.second.until < now; });
  if (all->kept.size() == lookups_max) return;
  all->kept.insert_or_assign({host, lookup_fn}, Questions::Kept{answer, now + slow_result_ttl});
}

/// Resolves `host` in a new thread, and calls `done` from that thread. Concurrent lookups of a name
/// share a thread, so a dead name server costs only one thread per name. A cached result is passed
/// to `done` immediately. False: too many lookups are pending.
bool ask_in_thread(const std::string& host, LookupFn lookup_fn, Done done) {
  const auto& all = questions();
  const std::scoped_lock lock{all->mutex};
  const auto kept = all->kept.find({host, lookup_fn});
  if (kept != all->kept.end() && Loop::now() <= kept->second.until) {
    return done(kept->second.answer), true;
  }
  const auto known = all->waiting.find({host, lookup_fn});
  if (known != all->waiting.end()) {
    if (known->second.size() == waiters_max) return false;
    known->second.push_back(std::move(done));
    return true;
  }
  if (all->waiting.size() == lookups_max) return false;
  const auto asked = all->waiting.try_emplace({host, lookup_fn}).first;
  asked->second.push_back(std::move(done));
  const bool started =
      os::start_thread([all, host, lookup_fn] { resolve_and_notify(all, host, lookup_fn); });
  if (!started) all->waiting.erase(asked);
  return started;
}

LookupError too_many() { return {"too many DNS lookups are already pending", true}; }

LookupError too_slow(Duration limit) {
  return {
      "DNS lookup timed out after " + std::to_string(limit / std::chrono::milliseconds{1}) + " ms",
      true};
}

}  // namespace

std::size_t lookups_in_flight() {
  const std::scoped_lock lock{questions()->mutex};
  return questions()->waiting.size();
}

Addresses known_addresses(const std::string& host) {
  namespace ip = boost::asio::ip;
  if (host == "localhost") return {ip::address_v6::loopback(), ip::address_v4::loopback()};
  boost::system::error_code error;
  const auto literal = ip::make_address(host, error);
  return error ? Addresses{} : Addresses{literal};
}

LookupResult system_lookup(const std::string& host) {
#ifdef DDG_FINDS_LEAKS
  // glibc keeps per-thread resolver memory until the thread exits. If the process exits first,
  // LeakSanitizer would report that memory as a leak.
  const __lsan::ScopedDisabler of_glibc;
#endif
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int failure = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (failure != 0) {
    std::string why = gai_strerror(failure);
    if (os::is_static_binary()) why += " (the static binary ignores nsswitch.conf and mDNS)";
    return std::unexpected{LookupError{why, failure == EAI_AGAIN}};
  }
  Addresses addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    boost::asio::ip::tcp::endpoint endpoint;
    if (each->ai_addrlen > endpoint.capacity()) continue;
    std::memcpy(endpoint.data(), each->ai_addr, each->ai_addrlen);
    addresses.push_back(endpoint.address());
  }
  freeaddrinfo(found);
  if (addresses.empty()) return std::unexpected{LookupError{"the hostname has no IP address"}};
  return addresses;
}

/// Shared by the thread and the caller, because either can finish first.
struct PendingLookup::Shared {
  std::mutex mutex;
  Loop* loop = nullptr;   ///< Null once the result is delivered or the caller has gone.
  bool given_up = false;  ///< Only used by the loop's thread.
  std::function<void(LookupResult)> done;
};

namespace {

/// Returns false if the caller is no longer waiting.
bool deliver(const std::shared_ptr<PendingLookup::Shared>& shared, LookupResult lookup) {
  const std::scoped_lock lock{shared->mutex};
  Loop* const loop = std::exchange(shared->loop, nullptr);
  if (loop == nullptr) return false;
  loop->post([shared, lookup = std::move(lookup)] {
    if (!shared->given_up) shared->done(lookup);
  });
  return true;
}

}  // namespace

PendingLookup::PendingLookup(Loop& loop, const std::string& host, Duration limit,
                             std::function<void(LookupResult)> done, LookupFn lookup_fn)
    : loop_{loop}, shared_{std::make_shared<Shared>()} {
  shared_->loop = &loop;
  shared_->done = std::move(done);
  timer_ = loop.wake_at(Loop::now() + limit, [shared = shared_, limit] {
    deliver(shared, std::unexpected{too_slow(limit)});
  });
  const bool started = ask_in_thread(
      host, lookup_fn,
      [shared = shared_](const LookupResult& lookup) { return deliver(shared, lookup); });
  if (!started) deliver(shared_, std::unexpected{too_many()});
}

PendingLookup::~PendingLookup() {
  loop_.cancel(timer_);
  shared_->given_up = true;
  const std::scoped_lock lock{shared_->mutex};
  shared_->loop = nullptr;
}

LookupResult blocking_lookup(const std::string& host, Duration limit, LookupFn lookup_fn) {
  std::promise<LookupResult> promise;
  auto answer = promise.get_future();
  const bool started =
      ask_in_thread(host, lookup_fn, [to = std::move(promise)](const LookupResult& lookup) mutable {
        to.set_value(lookup);
        return true;
      });
  if (!started) return std::unexpected{too_many()};
  if (answer.wait_for(limit) != std::future_status::ready) {
    return std::unexpected{too_slow(limit)};
  }
  return answer.get();
}

std::vector<std::string> sockaddrs_of(const wire::Address& address) {
  std::vector<std::string> found;
  for (const auto& numeric : known_addresses(address.host)) {
    const boost::asio::ip::tcp::endpoint endpoint{numeric, address.port};
    found.emplace_back(reinterpret_cast<const char*>(endpoint.data()), endpoint.size());
  }
  return found;
}

std::vector<std::string> resolve_host(const std::string& host, Duration limit) {
  std::vector<std::string> numbers;
  const Addresses known = known_addresses(host);
  const LookupResult found = known.empty() ? blocking_lookup(host, limit) : LookupResult{known};
  if (!found) return numbers;
  for (const auto& it : *found) numbers.push_back(it.to_string());
  return numbers;
}

}  // namespace duckduckgoose::net
