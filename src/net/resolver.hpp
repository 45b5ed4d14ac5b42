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
  /// No name server has answered so far, so nothing is known about the name.
  bool nobody_answered = false;
};
using Lookup = std::expected<Addresses, LookupError>;

/// The addresses that need no lookup: both of `localhost` (RFC 6761), or the literal itself. Empty
/// for a name.
[[nodiscard]] Addresses known_addresses(const std::string& host);

/// How many names can be looked up at the same time, as many as a list of addresses may have.
/// Lookups that were given up count until their thread ends. `waiting_max` callers can wait for
/// each of the names.
inline constexpr std::size_t lookups_max = wire::addresses_max;
inline constexpr std::size_t waiting_max = 64;
/// How long an answer is kept that came slowly, or too late for its caller. Without this a slow
/// name server would never help: each answer would come after its caller had given up.
inline constexpr Duration slow_answer_time = std::chrono::seconds{10};
inline constexpr Duration slow_after = std::chrono::milliseconds{500};
[[nodiscard]] std::size_t lookups_under_way();

/// Looks up one name, and blocks until there is an answer.
using Ask = Lookup (*)(const std::string& host);

/// Asks the system (getaddrinfo(3)): /etc/hosts, DNS, or whatever nsswitch.conf says.
[[nodiscard]] Lookup ask_system(const std::string& host);

/// One lookup. Destroying it gives up, and `done` is never called.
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

/// Looks up one name, and blocks until there is an answer. For names that are needed before the
/// loop runs.
[[nodiscard]] Lookup look_up_now(const std::string& host, Duration limit, Ask ask = ask_system);

}  // namespace duckduckgoose::net
