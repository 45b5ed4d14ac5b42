#include "cli/demo/relay.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "cli/demo/sockets.hpp"

namespace duckduckgoose::cli::demo {
namespace {

constexpr std::size_t unsent_bytes_max = std::size_t{64} * 1024;
constexpr std::size_t connections_max = 512;

/// Appends the available data to `unsent`. False: the peer has closed the connection.
bool read_some(const Descriptor& from, std::string& unsent) {
  std::array<char, 16384> buffer{};
  const ssize_t count = recv(from.get(), buffer.data(), buffer.size(), 0);
  if (count > 0) unsent.append(buffer.data(), static_cast<std::size_t>(count));
  return count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR));
}

/// Writes as much as the socket accepts. False: the peer has closed the connection.
bool write_some(const Descriptor& to, std::string& unsent) {
  if (unsent.empty()) return true;
  const ssize_t count = send(to.get(), unsent.data(), unsent.size(), MSG_NOSIGNAL);
  if (count > 0) unsent.erase(0, static_cast<std::size_t>(count));
  return count >= 0 || errno == EAGAIN || errno == EINTR;
}

short interest(bool may_read, bool may_write) {
  return static_cast<short>((may_read ? POLLIN : 0) | (may_write ? POLLOUT : 0));
}

}  // namespace

Relay::Relay() : wake_fd_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {
  thread_ = std::jthread{[this](const std::stop_token& stop) { run_loop(stop); }};
}

Relay::~Relay() {
  thread_.request_stop();
  wake();
  thread_.join();
}

std::expected<std::uint16_t, std::string> Relay::add(int number, std::uint16_t port) {
  auto listener = listen_on_free_port();
  if (!listener) return std::unexpected(std::move(listener.error()));
  const std::uint16_t mine = port_of(*listener);
  {
    const std::scoped_lock lock{mutex_};
    Node& node = nodes_[number];
    node.number = number;
    node.port = port;
    node.listener = *std::move(listener);
  }
  wake();
  return mine;
}

void Relay::set_pid(int number, pid_t pid) {
  const std::scoped_lock lock{mutex_};
  nodes_[number].pid = pid;
}

void Relay::set_cut_off(int number, bool is_cut_off) {
  {
    const std::scoped_lock lock{mutex_};
    nodes_[number].is_cut_off = is_cut_off;
  }
  wake();
}

void Relay::wake() { eventfd_write(wake_fd_.get(), 1); }

bool Relay::can_forward(const Connection& connection) const {
  const auto source_node = nodes_.find(connection.source_node);
  return !nodes_.at(connection.target_node).is_cut_off &&
         (source_node == nodes_.end() || !source_node->second.is_cut_off);
}

void Relay::run_loop(const std::stop_token& stop) {
  std::vector<PollEntry> watched;
  std::vector<short> events;
  while (!stop.stop_requested()) {
    wait_for_events(watched, events);
    const std::scoped_lock lock{mutex_};
    for (std::size_t i = 0; i < watched.size(); ++i) {
      if (events[i] == 0) continue;
      if (watched[i].node != nullptr) {
        accept_from(*watched[i].node);
      } else if (can_forward(*watched[i].connection)) {
        forward_bytes(*watched[i].connection, watched[i].is_dialler, events[i]);
      }
    }
    drop_closed();
  }
}

void Relay::wait_for_events(std::vector<PollEntry>& watched, std::vector<short>& events) {
  std::vector<pollfd> asked;
  watched.clear();
  const auto watch = [&](const Descriptor& descriptor, short wanted, PollEntry what) {
    if (wanted == 0 || !descriptor.is_open()) return;
    asked.push_back({.fd = descriptor.get(), .events = wanted, .revents = 0});
    watched.push_back(what);
  };
  {
    const std::scoped_lock lock{mutex_};
    for (auto& [number, node] : nodes_) watch(node.listener, POLLIN, {.node = &node});
    for (Connection& connection : connections_) {
      if (!can_forward(connection)) continue;
      if (!connection.target.is_open() && !connection.inbound.has_ended) {
        connection.target = begin_connect(nodes_.at(connection.target_node).port);
        connection.inbound.has_ended = !connection.target.is_open();
      }
      Flow& outbound = connection.outbound;
      Flow& inbound = connection.inbound;
      const auto has_room = [](const Flow& flow) {
        return !flow.has_ended && flow.unsent.size() < unsent_bytes_max;
      };
      watch(connection.dialler, interest(has_room(outbound), !inbound.unsent.empty()),
            {.connection = &connection, .is_dialler = true});
      watch(connection.target, interest(has_room(inbound), !outbound.unsent.empty()),
            {.connection = &connection, .is_dialler = false});
    }
  }
  asked.push_back({.fd = wake_fd_.get(), .events = POLLIN, .revents = 0});
  poll(asked.data(), asked.size(), -1);
  eventfd_t count = 0;
  eventfd_read(wake_fd_.get(), &count);
  events.clear();
  for (const pollfd& one : asked) events.push_back(one.revents);
}

void Relay::accept_from(Node& node) {
  Descriptor dialler{accept4(node.listener.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK)};
  if (!dialler.is_open() || connections_.size() >= connections_max) return;
  Connection& connection = connections_.emplace_back();
  connection.source_node = identify_dialler(node, peer_port_of(dialler));
  connection.target_node = node.number;
  connection.dialler = std::move(dialler);
}

int Relay::identify_dialler(const Node& target, std::uint16_t port) const {
  const std::string socket = find_socket_name(port, port_of(target.listener));
  for (const auto& [number, node] : nodes_) {
    if (!socket.empty() && node.pid != 0 && has_open_file(node.pid, socket)) return number;
  }
  return 0;
}

void Relay::forward_bytes(Connection& connection, bool from_dialler, short events) {
  const Descriptor& here = from_dialler ? connection.dialler : connection.target;
  const Descriptor& there = from_dialler ? connection.target : connection.dialler;
  Flow& out = from_dialler ? connection.outbound : connection.inbound;
  Flow& in = from_dialler ? connection.inbound : connection.outbound;
  if ((events & POLLOUT) != 0 && !write_some(here, in.unsent)) {
    in = {.unsent = {}, .has_ended = true};
  }
  if ((events & ~POLLOUT) == 0 || out.has_ended) return;
  out.has_ended = !read_some(here, out.unsent);
  // The write returns EAGAIN while the connect is in progress, and an error if it failed.
  if (!write_some(there, out.unsent)) out = {.unsent = {}, .has_ended = true};
}

void Relay::drop_closed() {
  std::erase_if(connections_, [](const Connection& connection) {
    const auto is_over = [](const Flow& flow) { return flow.has_ended && flow.unsent.empty(); };
    return is_over(connection.outbound) || is_over(connection.inbound);
  });
}

}  // namespace duckduckgoose::cli::demo
