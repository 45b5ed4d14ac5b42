#include "net/local.hpp"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <system_error>
#include <utility>

#include "net/loop_impl.hpp"
#include "net/server.hpp"
#include "os/open_files.hpp"

namespace duckduckgoose::net {

namespace {

using Descriptor = asio::posix::basic_stream_descriptor<Executor>;
using Error = boost::system::error_code;

constexpr std::string_view name_in_data = "/runners.sock";
constexpr int backlog = 256;
constexpr Duration delay_without_files = std::chrono::milliseconds{100};
constexpr mode_t directory_mode = 0755;
constexpr mode_t socket_mode = 0666;
constexpr std::uint32_t nobody_id = 65534;

/// Converts a path for bind() and connect(). None: the path is empty or too long.
std::optional<sockaddr_un> address_of(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path) return std::nullopt;
  std::memcpy(address.sun_path, path.data(), path.size());
  return address;
}

int open_socket() { return socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); }

/// Casts to the generic address type that the socket calls expect.
const sockaddr* any(const sockaddr_un& address) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast)
  return reinterpret_cast<const sockaddr*>(&address);
}

/// Returns a socket connected to `path`, or none if nothing is listening there.
std::optional<int> connect_to(const std::string& path) {
  const auto address = address_of(path);
  const int fd = address ? open_socket() : -1;
  if (fd < 0) return std::nullopt;
  if (::connect(fd, any(*address), sizeof *address) == 0) return fd;
  close(fd);
  return std::nullopt;
}

/// The peer's credentials, according to the kernel. None: the connection has closed.
std::optional<ucred> peer_of(int fd) {
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return std::nullopt;
  return peer;
}

/// The ID that the kernel reports for any user or group that is not mapped into this user
/// namespace.
std::uint32_t overflow_id(const char* path) {
  std::ifstream file{path};
  std::uint32_t id = nobody_id;
  return file >> id ? id : nobody_id;
}

/// True outside a user namespace, and in one that maps every ID. Source: user_namespaces(7).
bool maps_all_users() {
  std::ifstream map{"/proc/self/uid_map"};
  std::uint64_t mapped = 0;
  for (std::uint64_t inside = 0, outside = 0, count = 0; map >> inside >> outside >> count;)
    mapped += count;
  return mapped == UINT32_MAX;
}

/// True if the ID might stand for any user that is not mapped into this user namespace.
bool is_unknown_user(std::uint32_t id) {
  return id == overflow_id("/proc/sys/kernel/overflowuid") && !maps_all_users();
}

}  // namespace

struct LocalConnection::Impl : std::enable_shared_from_this<LocalConnection::Impl> {
  Impl(Loop& on, int fd) : loop{on}, descriptor{on.impl().io.get_executor(), fd} {}

  void wait() {
    descriptor.async_wait(Descriptor::wait_read, [self = shared_from_this()](const Error& error) {
      if (!error && self->read()) self->wait();
    });
  }

  /// Reads only once, so that a busy connection cannot monopolise the loop. Returns false if the
  /// connection has closed.
  bool read() {
    std::array<char, line_bytes_max> bytes;  // NOLINT(*-member-init): recv() fills it
    const ssize_t count = recv(descriptor.native_handle(), bytes.data(), bytes.size(), 0);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) return true;
    if (count <= 0) return end();
    text.append(bytes.data(), static_cast<std::size_t>(count));
    std::size_t done = 0;
    for (std::size_t at = text.find('\n'); at != std::string::npos; at = text.find('\n', done)) {
      if (at - done > line_bytes_max) return end();
      listener.on_line(std::string_view{text}.substr(done, at - done));
      if (!descriptor.is_open()) return false;
      done = at + 1;
    }
    text.erase(0, done);
    return text.size() <= line_bytes_max || end();
  }

  bool end() {
    close();
    if (!std::exchange(is_over, true)) listener.on_end();
    return false;
  }

  void close() {
    Error ignored;
    descriptor.close(ignored);
  }

  Loop& loop;
  Descriptor descriptor;
  Listener listener;
  std::string text;      ///< The incomplete line received so far.
  bool is_over = false;  ///< No further callbacks are made.
};

LocalConnection::LocalConnection(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}

LocalConnection::~LocalConnection() {
  impl_->is_over = true;
  impl_->close();
}

std::unique_ptr<LocalConnection> LocalConnection::connect(Loop& loop, const std::string& path,
                                                          Listener listener) {
  const auto fd = connect_to(path);
  if (!fd) return nullptr;
  auto line = std::make_unique<LocalConnection>(std::make_shared<Impl>(loop, *fd));
  line->listen(std::move(listener));
  return line;
}

void LocalConnection::listen(Listener listener) {
  impl_->listener = std::move(listener);
  impl_->wait();
}

// The kernel accepts a message this short either in full or not at all, so nothing is buffered.
bool LocalConnection::send(std::string_view line) {
  if (!impl_->descriptor.is_open()) return false;
  const ssize_t sent = ::send(impl_->descriptor.native_handle(), line.data(), line.size(),
                              MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent == static_cast<ssize_t>(line.size())) return true;
  // The peer's last lines might still be unread, such as the release that a program sends just
  // before it exits. Unlike close(), this lets read() deliver them before it reports the end.
  shutdown(impl_->descriptor.native_handle(), SHUT_RDWR);
  return false;
}

std::optional<std::uint32_t> LocalConnection::peer_uid() const {
  const auto peer =
      impl_->descriptor.is_open() ? peer_of(impl_->descriptor.native_handle()) : std::nullopt;
  return peer && !is_unknown_user(peer->uid) ? std::optional{peer->uid} : std::nullopt;
}

bool LocalConnection::peer_has_group(std::uint32_t group) const {
  if (group == nobody_id || group == overflow_id("/proc/sys/kernel/overflowgid")) return false;
  const int fd = impl_->descriptor.native_handle();
  if (const auto peer = peer_of(fd); peer && peer->gid == group) return true;
  socklen_t size = 0;
  getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, nullptr, &size);  // only reports the size
  std::vector<gid_t> groups(size / sizeof(gid_t));
  return getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups.data(), &size) == 0 &&
         std::ranges::find(groups, group) != groups.end();
}

struct LocalServer::Impl : std::enable_shared_from_this<LocalServer::Impl> {
  Impl(Loop& on, int fd, OnConnection told)
      : loop{on}, descriptor{on.impl().io.get_executor(), fd}, on_connection{std::move(told)} {}

  void wait() {
    descriptor.async_wait(Descriptor::wait_read, [weak = weak_from_this()](const Error& error) {
      const auto self = weak.lock();
      if (!error && self) self->accept();
    });
  }

  void accept() {
    const int fd =
        accept4(descriptor.native_handle(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    // The kernel always assigns the lowest free descriptor. Reserve the highest ones, because a
    // node exits if it cannot open a file to save its state.
    const std::size_t files = os::open_files_max();
    const std::size_t last = files - std::min(files_spare, files / 4);
    if (fd >= 0 && static_cast<std::size_t>(fd) >= last) {
      ::close(fd);
    } else if (fd >= 0) {
      const pid_t process = peer_of(fd).value_or(ucred{}).pid;
      on_connection(std::make_unique<LocalConnection>(
          std::make_shared<LocalConnection::Impl>(loop, fd), process));
    }
    if (!descriptor.is_open()) return;
    if (fd >= 0 || errno == EAGAIN || errno == EINTR || errno == ECONNABORTED) return wait();
    // Out of file descriptors, possibly for a long time, so back off.
    retry_timer = loop.timer_at(Loop::now() + delay_without_files, [this] { wait(); });
  }

  /// True if the socket at `path` is still ours. Another process might have replaced it.
  [[nodiscard]] bool is_there() const {
    struct stat now{};
    return lstat(path.c_str(), &now) == 0 && now.st_dev == device && now.st_ino == file;
  }

  /// Checks periodically that the socket file still exists, because directories under /run can be
  /// cleared at logout or by hand. Polling one file is cheaper than watching all its parent
  /// directories, which can also disappear. The data directory is not polled: nobody clears it, and
  /// on a network file system the check could block the loop.
  void watch() {
    if (path.ends_with(name_in_data)) return;
    next_poll = loop.timer_at(Loop::now() + poll_interval, [self = weak_from_this()] {
      const auto its = self.lock();
      if (!its) return;
      if (its->is_there()) return its->watch();
      its->on_connection(nullptr);
    });
  }

  Loop& loop;
  Descriptor descriptor;
  OnConnection on_connection;
  Timer retry_timer;
  Timer next_poll;
  std::string path;
  dev_t device = 0;  ///< Together with `file`, identifies our socket at `path`.
  ino_t file = 0;
};

LocalServer::LocalServer(std::shared_ptr<Impl> impl) : impl_{std::move(impl)} {}

std::expected<std::unique_ptr<LocalServer>, std::string> LocalServer::listen(
    Loop& loop, const std::string& path, OnConnection on_connection) {
  const auto failed = [&path](int error) {
    return std::unexpected{"cannot listen on " + path + ": " +
                           std::generic_category().message(error)};
  };
  const auto address = address_of(path);
  if (!address) return failed(ENAMETOOLONG);
  mkdir(path.substr(0, path.rfind('/')).c_str(), directory_mode);  // bind() reports any problem
  if (const auto other = connect_to(path)) {
    close(*other);
    return failed(EADDRINUSE);
  }
  struct stat old{};
  if (lstat(path.c_str(), &old) == 0 && S_ISSOCK(old.st_mode)) unlink(path.c_str());
  const int fd = open_socket();
  if (fd < 0) return failed(errno);
  auto impl = std::make_shared<Impl>(loop, fd, std::move(on_connection));
  if (bind(fd, any(*address), sizeof *address) != 0) return failed(errno);
  impl->path = path;
  auto server = std::make_unique<LocalServer>(impl);  // removes the socket if a later step fails
  struct stat made{};
  if (lstat(path.c_str(), &made) != 0) return failed(errno);
  impl->device = made.st_dev;
  impl->file = made.st_ino;
  if (chmod(path.c_str(), socket_mode) != 0 || ::listen(fd, backlog) != 0) return failed(errno);
  impl->wait();
  impl->watch();
  return server;
}

LocalServer::~LocalServer() {
  Error ignored;
  impl_->descriptor.close(ignored);
  impl_->retry_timer.cancel();
  impl_->next_poll.cancel();
  if (impl_->is_there()) unlink(impl_->path.c_str());
}

std::optional<std::uint32_t> owner_of(const std::string& path) {
  struct stat its{};
  if (stat(path.c_str(), &its) != 0 || is_unknown_user(its.st_uid)) return std::nullopt;
  return its.st_uid;
}

std::vector<std::string> runner_socket_paths(std::uint16_t port, const std::string& data) {
  const std::string name = "/duckduckgoose/" + std::to_string(port) + ".sock";
  std::vector<std::string> paths{"/run" + name};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* const own = std::getenv("XDG_RUNTIME_DIR");
  if (own != nullptr && *own == '/') paths.push_back(own + name);
  if (!data.empty()) paths.push_back(data + std::string{name_in_data});
  std::erase_if(paths, [](const std::string& path) { return !address_of(path); });
  return paths;
}

}  // namespace duckduckgoose::net
