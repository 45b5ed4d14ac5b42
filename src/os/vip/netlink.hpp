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

namespace duckduckgoose::os {

/// A request to the kernel with its attributes. Source: netlink(7).
class NetlinkRequest {
 public:
  /// `head` is the structure that belongs to `type`; the manual names it.
  template <class Head>
  NetlinkRequest(std::uint16_t type, std::uint16_t flags, const Head& head) {
    put(nlmsghdr{.nlmsg_len = 0,
                 .nlmsg_type = type,
                 .nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | flags),
                 .nlmsg_seq = 0,
                 .nlmsg_pid = 0});
    put(head);
  }

  /// Adds an attribute. The length of `value` must be a multiple of four.
  void add(std::uint16_t type, std::string_view value) {
    put(rtattr{.rta_len = static_cast<std::uint16_t>(RTA_LENGTH(value.size())), .rta_type = type});
    bytes_ += value;
  }
  template <class Value>
  void add(std::uint16_t type, const Value& value) {
    add(type, bytes_of(value));
  }

  /// Adds attributes that are complete, with their heads.
  void append(std::string_view attributes) { bytes_ += attributes; }

  [[nodiscard]] std::string bytes() const;

  template <class Value>
  [[nodiscard]] static std::string_view bytes_of(const Value& value) {
    static_assert(std::is_trivially_copyable_v<Value> && sizeof value % 4 == 0);
    return {reinterpret_cast<const char*>(&value), sizeof value};
  }

 private:
  template <class Value>
  void put(const Value& value) {
    bytes_ += bytes_of(value);
  }

  std::string bytes_;
};

/// The kernel's answer to a request to change something.
struct KernelAnswer {
  int error = 0;       ///< An errno. 0: the change is made.
  std::string text{};  ///< The error in the kernel's own words. Empty: the kernel gave no words.
};

/// Sends one or several requests to change something. Each needs NLM_F_ACK. If one of several
/// requests fails, the result is the answer to that request.
[[nodiscard]] KernelAnswer change(int protocol, const std::string& requests);
[[nodiscard]] inline KernelAnswer change(int protocol, const NetlinkRequest& request) {
  return change(protocol, request.bytes());
}

/// Sends a query, and returns the content of each message of the answer. None: the kernel has
/// refused the query, or the listed objects have changed too often meanwhile.
[[nodiscard]] std::optional<std::vector<std::string>> ask(int protocol,
                                                          const NetlinkRequest& request);

/// The value of the first attribute of this type. Empty: there is none. `content` is the content of
/// a message, and begins with a structure of `head` bytes.
[[nodiscard]] std::string_view attribute(std::string_view content, std::size_t head,
                                         std::uint16_t type);

}  // namespace duckduckgoose::os
