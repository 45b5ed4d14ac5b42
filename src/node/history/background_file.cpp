#include "node/history/background_file.hpp"

#include <sys/stat.h>

#include <condition_variable>
#include <mutex>
#include <utility>

#include "datadir/system_files.hpp"
#include "net/loop.hpp"
#include "wire/limits.hpp"

namespace duckduckgoose::node {

namespace {

/// When the sync of a file began and ended.
struct SyncTime {
  Instant began;
  Instant ended;
};

datadir::Result<SyncTime> timed_sync(datadir::SystemFiles& files, datadir::Handle file) {
  if (auto sent = datadir::SystemFiles::write_back(file); !sent)
    return std::unexpected{sent.error()};
  const Instant began = net::Loop::now();
  if (auto synced = files.sync(file); !synced) return std::unexpected{synced.error()};
  return SyncTime{began, net::Loop::now()};
}

datadir::Result<SyncTime> replace_file(const std::string& parent, const std::string& name,
                                       std::string_view text,
                                       BackgroundFile::Durability durability) {
  datadir::SystemFiles files;
  const auto opened = files.open_directory(parent);
  if (!opened) return std::unexpected{opened.error()};
  const datadir::OpenFile directory{files, *opened};
  const auto made = files.open(directory.handle(), name + ".new", datadir::Mode::replace);
  if (!made) return std::unexpected{made.error()};
  const datadir::OpenFile file{files, *made};
  if (auto put = datadir::write_all(files, file.handle(), text); !put)
    return std::unexpected{put.error()};
  // Without this sync, a power failure could leave the renamed file empty.
  const auto synced = timed_sync(files, file.handle());
  if (!synced) return synced;
  auto renamed = files.rename(directory.handle(), name + ".new", name);
  if (renamed && durability == BackgroundFile::Durability::synced)
    renamed = files.sync(directory.handle());
  if (!renamed) return std::unexpected{renamed.error()};
  return synced;
}

}  // namespace

struct BackgroundFile::Shared {
  std::string parent;
  std::string name;
  Durability durability{};
  std::mutex mutex;  ///< Guards the members below. Never held during disk I/O.
  std::condition_variable is_done;
  std::optional<std::string> due;  ///< The next text to write.
  bool has_thread = false;
  std::optional<Instant> writing_since;
  std::error_code write_error;
  RecentWrites recent_writes;

  [[nodiscard]] std::string path() const { return parent + "/" + name; }

  void write_what_is_due() {
    std::unique_lock lock{mutex};
    while (const auto text = std::exchange(due, std::nullopt)) {
      writing_since = net::Loop::now();
      lock.unlock();
      const auto done = replace_file(parent, name, *text, durability);
      lock.lock();
      writing_since.reset();
      write_error = done ? std::error_code{} : done.error();
      if (done) recent_writes.add(done->began, done->ended);
    }
    has_thread = false;
    is_done.notify_all();
  }
};

BackgroundFile::BackgroundFile(std::string parent, std::string name, Durability durability)
    : shared_{std::make_shared<Shared>()} {
  shared_->parent = std::move(parent);
  shared_->name = std::move(name);
  shared_->durability = durability;
}

BackgroundFile::~BackgroundFile() {
  std::unique_lock lock{shared_->mutex};
  shared_->is_done.wait_for(lock, final_write_timeout, [this] { return !shared_->has_thread; });
}

std::string BackgroundFile::path() const { return shared_->path(); }

std::optional<wire::WallTime> BackgroundFile::modified_at() const {
  struct stat file{};
  if (stat(path().c_str(), &file) != 0) return std::nullopt;
  const auto since_1970 =
      std::chrono::seconds{file.st_mtim.tv_sec} + std::chrono::nanoseconds{file.st_mtim.tv_nsec};
  return wire::WallTime{std::chrono::floor<std::chrono::milliseconds>(since_1970)};
}

datadir::Result<std::optional<std::string>> BackgroundFile::read() const {
  datadir::SystemFiles files;
  const auto opened = files.open_directory(shared_->parent);
  if (!opened) return std::unexpected{opened.error()};
  const datadir::OpenFile directory{files, *opened};
  const auto found = files.open(directory.handle(), shared_->name, datadir::Mode::read);
  if (!found && datadir::is_missing(found.error())) return std::nullopt;
  if (!found) return std::unexpected{found.error()};
  const datadir::OpenFile file{files, *found};
  return datadir::read_all(files, file.handle(), wire::response_bytes_max);
}

void BackgroundFile::write(std::string text) {
  std::unique_lock lock{shared_->mutex};
  shared_->due = std::move(text);
  if (std::exchange(shared_->has_thread, true)) return;
  // The simulator has no threads, so run_detached() writes synchronously and needs the lock.
  lock.unlock();
  if (net::Loop::run_detached([shared = shared_] { shared->write_what_is_due(); })) return;
  lock.lock();
  shared_->has_thread = false;
}

bool BackgroundFile::is_writing() const {
  const std::scoped_lock lock{shared_->mutex};
  return shared_->has_thread;
}

std::optional<Duration> BackgroundFile::pending_write() const {
  const std::scoped_lock lock{shared_->mutex};
  if (!shared_->writing_since) return std::nullopt;
  return net::Loop::now() - *shared_->writing_since;
}

std::error_code BackgroundFile::write_error() const {
  const std::scoped_lock lock{shared_->mutex};
  return shared_->write_error;
}

RecentWrites BackgroundFile::recent_writes() const {
  const std::scoped_lock lock{shared_->mutex};
  return shared_->recent_writes;
}

}  // namespace duckduckgoose::node
