#include "trust/secret_watch.hpp"

#include <mutex>
#include <thread>
#include <utility>

#include "os/thread.hpp"

namespace duckduckgoose::trust {

std::optional<SecretResult> SecretDebouncer::add(SecretResult now) {
  const bool is_settled = now == last_;
  last_ = std::move(now);
  if (!is_settled || last_ == reported_) return std::nullopt;
  reported_ = last_;
  return reported_;
}

struct SecretWatch::State {
  State(std::string file, const Secrets& known, std::function<void()> notify)
      : path{std::move(file)}, changes{known}, on_news{std::move(notify)} {}

  /// Reads the file once. False: the watch has been stopped.
  bool read_file() {
    auto found = changes.add(read());
    const std::scoped_lock lock{mutex};
    if (found && !is_over) {
      news = std::move(found);
      on_news();
    }
    return !is_over;
  }

  [[nodiscard]] SecretResult read() const {
    auto file = read_secret_file(path);
    if (!file) return std::unexpected(std::move(file.error()));
    return std::move(file->secrets);
  }

  std::string path;
  SecretDebouncer changes;
  std::function<void()> on_news;

  std::mutex mutex;  ///< Guards the members below.
  std::optional<SecretResult> news;
  bool is_over = false;
};

SecretWatch::SecretWatch(std::string path, const Secrets& known, std::function<void()> on_news)
    : state_{std::make_shared<State>(std::move(path), known, std::move(on_news))} {
  has_thread_ = os::start_thread([state = state_] {
    while (state->read_file())
      std::this_thread::sleep_for(state->changes.is_changing() ? confirm_interval : poll_interval);
  });
}

SecretWatch::~SecretWatch() {
  const std::scoped_lock lock{state_->mutex};
  state_->is_over = true;
}

std::optional<SecretResult> SecretWatch::take() {
  if (!has_thread_) static_cast<void>(state_->read_file());
  const std::scoped_lock lock{state_->mutex};
  return std::exchange(state_->news, std::nullopt);
}

}  // namespace duckduckgoose::trust
