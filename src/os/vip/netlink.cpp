#include "os/vip/netlink.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

/// Source: netlink(7); for error messages, NLMSGERR_ATTR_MSG in the kernel's netlink.h.
namespace duckduckgoose::os {
namespace {

/// How many times to try a dump that is interrupted by concurrent changes.
constexpr int attempts_max = 3;

Descriptor open_netlink(int protocol) {
  Descriptor kernel{socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol)};
  if (!kernel.is_open()) return kernel;
  constexpr int on = 1;
  // The first option enables error messages, and the second omits the copy of the request that
  // would precede them. A kernel without these options returns just the error number.
  setsockopt(kernel.get(), SOL_NETLINK, NETLINK_EXT_ACK, &on, sizeof on);
  setsockopt(kernel.get(), SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof on);
  return kernel;
}

/// Copies `value` from the start of `from`. False: `from` is too short.
template <class Value>
bool read_head(std::string_view from, Value& value) {
  if (from.size() < sizeof value) return false;
  std::memcpy(&value, from.data(), sizeof value);
  return true;
}

enum class ListState { goes_on, complete, refused, changed };

/// Appends the payload of each message in a datagram to `list`.
ListState read_list(std::string_view messages, std::vector<std::string>& list) {
  nlmsghdr head{};
  while (read_head(messages, head) && head.nlmsg_len >= sizeof head) {
    if (head.nlmsg_type == NLMSG_ERROR) return ListState::refused;
    if ((head.nlmsg_flags & NLM_F_DUMP_INTR) != 0) return ListState::changed;
    if (head.nlmsg_type == NLMSG_DONE) return ListState::complete;
    list.emplace_back(messages.substr(0, head.nlmsg_len).substr(sizeof head));
    if ((head.nlmsg_flags & NLM_F_MULTI) == 0) return ListState::complete;
    messages.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head.nlmsg_len), messages.size()));
  }
  return ListState::goes_on;
}

KernelResponse read_answer(std::string_view answer) {
  nlmsghdr head{};
  nlmsgerr result{};
  if (!read_head(answer, head) || !read_head(answer.substr(sizeof head), result)) {
    return {.error = EPROTO};
  }
  const bool has_text = (head.nlmsg_flags & NLM_F_ACK_TLVS) != 0;
  const std::string_view text =
      has_text ? attribute(answer.substr(sizeof head), sizeof result, NLMSGERR_ATTR_MSG)
               : std::string_view{};
  return {.error = -result.error, .text = std::string{text.substr(0, text.find('\0'))}};
}

}  // namespace

std::string NetlinkRequest::bytes() const {
  std::string all = bytes_;
  const auto length = static_cast<std::uint32_t>(all.size());
  std::memcpy(all.data(), &length, sizeof length);  // the first member of nlmsghdr
  return all;
}

/// First discards the responses that an earlier request left unread after an error.
bool NetlinkSocket::send(const std::string& bytes) {
  if (socket_.is_open()) {
    while (recv(socket_.get(), nullptr, 0, MSG_DONTWAIT) >= 0 || errno == ENOBUFS) {
    }
  } else {
    socket_ = open_netlink(protocol_);
  }
  return socket_.is_open() && ::send(socket_.get(), bytes.data(), bytes.size(), 0) >= 0;
}

/// The kernel applies the changes and queues its responses before send(2) returns. Each request
/// gets its own response, and the earlier responses report success even if a later error rolls back
/// the batch.
KernelResponse NetlinkSocket::send_change(const std::string& requests) {
  if (!send(requests)) return {.error = errno};
  std::array<char, 1024> bytes{};
  for (bool is_first = true;; is_first = false) {
    const ssize_t got = recv(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (got < 0) return {.error = errno == EAGAIN && !is_first ? 0 : errno};
    KernelResponse answer = read_answer({bytes.data(), static_cast<std::size_t>(got)});
    if (answer.error != 0) return answer;
  }
}

std::optional<std::vector<std::string>> NetlinkSocket::query(const NetlinkRequest& request) {
  std::array<char, 32768> bytes{};
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    if (!send(request.bytes())) return std::nullopt;
    std::vector<std::string> list;
    ListState state = ListState::goes_on;
    while (state == ListState::goes_on) {
      const ssize_t got = recv(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
      if (got <= 0) return std::nullopt;
      state = read_list({bytes.data(), static_cast<std::size_t>(got)}, list);
    }
    if (state == ListState::complete) return list;
    if (state == ListState::refused) return std::nullopt;
  }
  return std::nullopt;
}

std::string_view attribute(std::string_view content, std::size_t head, std::uint16_t type) {
  content.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(head), content.size()));
  rtattr it{};
  while (read_head(content, it) && it.rta_len >= sizeof it && it.rta_len <= content.size()) {
    if (it.rta_type == type) return content.substr(sizeof it, it.rta_len - sizeof it);
    content.remove_prefix(std::min<std::size_t>(RTA_ALIGN(it.rta_len), content.size()));
  }
  return {};
}

}  // namespace duckduckgoose::os
