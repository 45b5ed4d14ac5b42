#include "supervise/keeper/service_manager.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "os/clock.hpp"

namespace duckduckgoose::keeper {
namespace {

/// The service manager's socket address. Empty if there is none or its form is not supported.
std::string address_of_service_manager() {
  const char* const path = std::getenv("NOTIFY_SOCKET");  // NOLINT(concurrency-mt-unsafe)
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path == nullptr || (*path != '/' && *path != '@')) return {};
  const std::size_t length = std::strlen(path);
  if (length >= sizeof address.sun_path) return {};
  std::memcpy(address.sun_path, path, length);
  if (*path == '@') address.sun_path[0] = '\0';  // Linux's abstract socket namespace
  return {reinterpret_cast<const char*>(&address), offsetof(sockaddr_un, sun_path) + length};
}

}  // namespace

ServiceManager::ServiceManager() : address_{address_of_service_manager()} {
  if (address_.empty()) return;
  socket_ = Descriptor{::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
}

void ServiceManager::send_status(std::string message) {
  if (is_stopping_) return;
  is_ready_pending_ = is_ready_pending_ || !std::exchange(is_ready_, true);
  pending_status_ = std::move(message);
  restart_flush();
}

void ServiceManager::send_stopping() {
  if (std::exchange(is_stopping_, true)) return;
  is_stopping_pending_ = true;
  pending_status_.reset();
  restart_flush();
}

void ServiceManager::resume() {
  if (retry_at_ && *retry_at_ <= os::now()) flush();
}

void ServiceManager::restart_flush() {
  if (!socket_.is_open()) return;
  tries_ = 0;
  flush();
}

/// READY and STOPPING are sent separately and in this order, because systemd sees only the second
/// one if both are in the same message.
void ServiceManager::flush() {
  retry_at_.reset();
  if (is_ready_pending_ || pending_status_) {
    std::string lines = is_ready_pending_ ? "READY=1\n" : "";
    if (pending_status_) lines += "STATUS=" + *pending_status_;
    if (!send(lines)) return schedule_retry();
    is_ready_pending_ = false;
    pending_status_.reset();
  }
  if (is_stopping_pending_) {
    if (!send("STOPPING=1")) return schedule_retry();
    is_stopping_pending_ = false;
  }
}

void ServiceManager::schedule_retry() {
  constexpr int doublings_max = 10;
  const Duration backoff =
      std::min(backoff_min * (1 << std::min(tries_, doublings_max)), backoff_max);
  if (++tries_ < tries_max) retry_at_ = os::now() + backoff;
}

/// Sending is retried only if the socket is full. Any other error would recur, so it is treated as
/// success.
bool ServiceManager::send(std::string_view lines) const {
  const ssize_t sent = sendto(socket_.get(), lines.data(), lines.size(), MSG_NOSIGNAL,
                              reinterpret_cast<const sockaddr*>(address_.data()),
                              static_cast<socklen_t>(address_.size()));
  return sent >= 0 || (errno != EAGAIN && errno != ENOBUFS);
}

}  // namespace duckduckgoose::keeper
