#pragma once

#include <boost/asio/ip/address.hpp>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "net/loop.hpp"
#include "wire/limits.hpp"

/// Private to src/net: finds the addresses of a name. Asio looks up all names in one thread with a
/// blocking call, so one dead name server would stall every other lookup and the exit of the
/// process. Here each name has a thread of its own, and nothing waits for that thread.
namespace duckduckgoose::net {

using Addresses = std::vector<boost::asio::ip::address>;
/// Why there is no address.
struct LookupError {
  std::string clause;  ///< The reason in a few words: "no such name".
  /// True if the lookup got no response from any name server. The name may still exist.
  bool nobody_answered = false;
};
using Lookup = std::expected<Addresses, LookupError>;

/// Returns the addresses of a host that needs no lookup. `localhost` gives ::1 and 127.0.0.1 (RFC
/// 6761), and an IP address gives itself. Any other host name gives an empty list.
[[nodiscard]] Addresses known_addresses(const std::string& host);

/// The maximum number of names that are looked up at the same time. It equals the maximum length of
/// an address list in the protocol. A cancelled lookup counts until its thread ends.
inline constexpr std::size_t lookups_max = wire::addresses_max;
/// The maximum number of callers that wait for the lookup of one name.
inline constexpr std::size_t waiting_max = 64;
/// How long the result of a slow lookup is cached. A lookup is slow if it took `slow_after` or
/// longer, or if all its callers had given up. Without the cache, a slow name server would be
/// useless: each result would come after its caller's timeout.
inline constexpr Duration slow_answer_time = std::chrono::seconds{10};
inline constexpr Duration slow_after = std::chrono::milliseconds{500};
[[nodiscard]] std::size_t lookups_under_way();

/// Looks up one name, and blocks until there is an answer.
using Ask = Lookup (*)(const std::string& host);

/// Asks the system (getaddrinfo(3)): /etc/hosts, DNS, or whatever nsswitch.conf says.
[[nodiscard]] Lookup ask_system(const std::string& host);

/// One asynchronous name lookup. The destructor cancels the lookup, and `done` is not called after
/// that.
class PendingLookup {
 public:
  /// Calls `done` once, from the loop, after `limit` at the latest.
  PendingLookup(Loop& loop, const std::string& host, Duration limit,
                std::function<void(Lookup)> done, Ask ask = ask_system);
  ~PendingLookup();
  PendingLookup(const PendingLookup&) = delete;
  PendingLookup& operator=(const PendingLookup&) = delete;

  struct Shared;

 private:
  Loop& loop_;
  TimerId timer_;
  std::shared_ptr<Shared> shared_;
};

/// Looks up one name, and blocks for `limit` at most. Use it for names that are needed before the
/// loop runs.
[[nodiscard]] Lookup look_up_now(const std::string& host, Duration limit, Ask ask = ask_system);

}  // namespace duckduckgoose::net
