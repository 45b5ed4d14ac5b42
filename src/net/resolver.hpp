#pragma once

#include <boost/asio/ip/address.hpp>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "net/loop.hpp"
#include "wire/limits.hpp"

/// Private to src/net: host name resolution. Asio resolves all names with blocking calls on a
/// single thread, so one dead name server would stall all other lookups and process exit. Here each
/// name gets its own detached thread.
namespace duckduckgoose::net {

using Addresses = std::vector<boost::asio::ip::address>;
/// Why a lookup failed.
struct LookupError {
  std::string reason;  ///< The reason in a few words: "no such name".
  /// True if no name server responded, so the name might still exist.
  bool is_timeout = false;
};
using LookupResult = std::expected<Addresses, LookupError>;

/// Resolves a host that needs no lookup: `localhost` (::1 and 127.0.0.1, RFC 6761) or an IP
/// address. Returns an empty list for any other host name.
[[nodiscard]] Addresses known_addresses(const std::string& host);

/// The maximum number of concurrent lookups, which matches the protocol's longest address list. A
/// cancelled lookup counts until its thread exits.
inline constexpr std::size_t lookups_max = wire::addresses_max;
/// The maximum number of callers waiting for the same name.
inline constexpr std::size_t waiters_max = 64;
/// How long the result of a slow lookup is cached. A lookup is slow if it took at least
/// `slow_threshold`, or if all its callers had given up. Without the cache, a slow name server
/// would be useless, because every result would arrive after its caller had timed out.
inline constexpr Duration slow_result_ttl = std::chrono::seconds{10};
inline constexpr Duration slow_threshold = std::chrono::milliseconds{500};
[[nodiscard]] std::size_t lookups_in_flight();

/// A blocking lookup of one name.
using LookupFn = LookupResult (*)(const std::string& host);

/// Calls getaddrinfo(3), which uses /etc/hosts, DNS, or whatever nsswitch.conf specifies.
[[nodiscard]] LookupResult system_lookup(const std::string& host);

/// One asynchronous name lookup. The destructor cancels the lookup, and `done` is not called after
/// that.
class PendingLookup {
 public:
  /// Calls `done` once, from the loop, within `limit`.
  PendingLookup(Loop& loop, const std::string& host, Duration limit,
                std::function<void(LookupResult)> done, LookupFn lookup_fn = system_lookup);
  ~PendingLookup();
  PendingLookup(const PendingLookup&) = delete;
  PendingLookup& operator=(const PendingLookup&) = delete;

  struct Shared;

 private:
  Loop& loop_;
  TimerId timer_;
  std::shared_ptr<Shared> shared_;
};

/// Resolves a name, blocking for at most `limit`. Use it before the loop is running.
[[nodiscard]] LookupResult blocking_lookup(const std::string& host, Duration limit,
                                           LookupFn lookup_fn = system_lookup);

}  // namespace duckduckgoose::net
