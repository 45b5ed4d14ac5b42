#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/types.hpp"

/// Builds nftables rules in the binary form that the kernel takes. The rules are built so that
/// nft(8) can list them, and can load that listing again.
///
/// Debian's nftables library is not used. It could not be linked into the static program, because
/// Debian has no static libmnl.
///
/// Source: nft(8); the kernel's nf_tables.h and nfnetlink.h.
namespace duckduckgoose::os::nft {

/// The interface index of the loopback interface, which is equal in all network namespaces.
inline constexpr std::int32_t loopback_index = 1;

// ---- The parts of a rule. A packet goes on to the next part only while all before it hold.

/// A rule expression that loads `size` bytes at `offset` of the packet's network header. The next
/// expression of the rule works on these bytes.
[[nodiscard]] std::string network_header(std::size_t offset, std::size_t size);

[[nodiscard]] std::string is(std::string_view bytes);
[[nodiscard]] std::string is_in(const char* set);
[[nodiscard]] std::string is_not_in(const char* set);
/// A rule expression that adds the bytes from network_header() to `set`. The element expires after
/// `time`. If the element exists already, its timeout restarts.
[[nodiscard]] std::string put_into(const char* set, Duration time);

/// Matches a packet that has come in on lo.
[[nodiscard]] std::string is_from_loopback();
/// Matches a packet whose destination is an address of this machine.
[[nodiscard]] std::string is_for_this_machine();
/// Matches a packet of this protocol, such as IPPROTO_ICMPV6.
[[nodiscard]] std::string has_protocol(std::uint8_t protocol);

[[nodiscard]] std::string drop();

/// The address family of a table, as in nft(8): the kind of packets that the table sees.
enum class Family : std::uint8_t { ip, ip6, arp, netdev };

/// The netfilter hook of a chain. At both hooks the chain sees the packets of all interfaces,
/// before any usual firewall does.
enum class Hook : std::uint8_t {
  in,   ///< The chain sees incoming packets, before routing and before port translation (DNAT).
  out,  ///< Sees the packets that this machine sends.
};

/// A transaction on the nftables tables that are called `name`, one table for each Family. The
/// kernel applies all changes of the batch, or none.
class Batch {
 public:
  explicit Batch(std::string name) : name_{std::move(name)} {}

  /// Removes the table of this family, if there is one.
  void remove_table(Family family);
  /// Replaces the table of this family by an empty table. Later calls of add_set(), put(),
  /// add_chain() and add_rule() fill that table.
  void add_table(Family family);

  /// Adds a set whose elements are addresses of `size` bytes.
  void add_set(const char* name, std::size_t size);
  void put(std::string_view address, const char* set, Duration time);
  void add_chain(const std::string& name, Hook hook);
  void add_rule(const std::string& chain, const std::string& parts);

  /// Sends all changes to the kernel. False: the kernel has refused one, so none is made.
  [[nodiscard]] bool commit() const;

 private:
  void add(std::uint8_t type, std::uint16_t name_type, const std::string& attributes = {});

  std::string name_;
  Family family_{};  ///< The family of the table that is being filled.
  std::string requests_;
};

[[nodiscard]] bool has_table(Family family, const std::string& table);
[[nodiscard]] bool has_chain(Family family, const std::string& table, const std::string& chain);

}  // namespace duckduckgoose::os::nft
