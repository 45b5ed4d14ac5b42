#pragma once

#include <linux/netlink.h>
#include <linux/rtnetlink.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "os/descriptor.hpp"

namespace duckduckgoose::os {

/// A netlink request with its attributes. Source: netlink(7).
class NetlinkRequest {
 public:
  /// `head` is the fixed structure that follows the netlink header in a message of this `type`,
  /// such as `ifaddrmsg`. See rtnetlink(7).
  template <class Head>
  NetlinkRequest(std::uint16_t type, std::uint16_t flags, const Head& head) {
    append_raw(nlmsghdr{.nlmsg_len = 0,
                        .nlmsg_type = type,
                        .nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | flags),
                        .nlmsg_seq = 0,
                        .nlmsg_pid = 0});
    append_raw(head);
  }

  /// Adds an attribute. The length of `value` must be a multiple of four.
  void add(std::uint16_t type, std::string_view value) {
    append_raw(
        rtattr{.rta_len = static_cast<std::uint16_t>(RTA_LENGTH(value.size())), .rta_type = type});
    bytes_ += value;
  }
  template <class Value>
  void add(std::uint16_t type, const Value& value) {
    add(type, bytes_of(value));
  }

  /// Appends attributes that are already encoded, each with its header.
  void append(std::string_view attributes) { bytes_ += attributes; }

  [[nodiscard]] std::string bytes() const;

  template <class Value>
  [[nodiscard]] static std::string_view bytes_of(const Value& value) {
    static_assert(std::is_trivially_copyable_v<Value> && sizeof value % 4 == 0);
    return {reinterpret_cast<const char*>(&value), sizeof value};
  }

 private:
  template <class Value>
  void append_raw(const Value& value) {
    bytes_ += bytes_of(value);
  }

  std::string bytes_;
};

/// The kernel's response to a change request.
struct KernelResponse {
  int error = 0;       ///< An errno. 0: success.
  std::string text{};  ///< The kernel's error message, if any.
};

/// A connection to the kernel, for any number of requests.
class NetlinkSocket {
 public:
  explicit NetlinkSocket(int protocol) : protocol_{protocol} {}

  /// Sends one or more change requests, each of which needs NLM_F_ACK. If one fails, returns the
  /// response to that request.
  [[nodiscard]] KernelResponse send_change(const std::string& requests);

  /// Sends a query and returns the payload of each response message. None: the kernel rejected the
  /// query, or concurrent changes interrupted the dump too many times.
  [[nodiscard]] std::optional<std::vector<std::string>> query(const NetlinkRequest& request);

 private:
  [[nodiscard]] bool send(const std::string& bytes);

  int protocol_;
  Descriptor socket_;  ///< Opened by the first request.
};

[[nodiscard]] inline KernelResponse send_change(int protocol, const NetlinkRequest& request) {
  return NetlinkSocket{protocol}.send_change(request.bytes());
}
[[nodiscard]] inline auto query(int protocol, const NetlinkRequest& request) {
  return NetlinkSocket{protocol}.query(request);
}

/// Returns the value of the first attribute of this `type` in `content`, or an empty view if there
/// is none. `content` is the payload of a netlink message. The attributes follow a fixed structure
/// of `head` bytes.
[[nodiscard]] std::string_view attribute(std::string_view content, std::size_t head,
                                         std::uint16_t type);

}  // namespace duckduckgoose::os
