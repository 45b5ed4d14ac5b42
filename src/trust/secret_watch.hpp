#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/types.hpp"
#include "trust/secret.hpp"

namespace duckduckgoose::trust {

/// The result of reading a secret file once: the secrets, or a sentence that says why the file
/// cannot be used.
using SecretResult = std::expected<Secrets, std::string>;

/// Debounces reads of a secret file. A change is reported only after two consecutive reads agree,
/// because a file that is being written might have its first line but not yet its second.
class SecretDebouncer {
 public:
  explicit SecretDebouncer(const Secrets& known) : last_{known}, reported_{known} {}

  /// Takes the result of one read, and returns it if it is a change to report. None: there is
  /// nothing new, or the file might still be changing.
  [[nodiscard]] std::optional<SecretResult> add(SecretResult now);
  /// True if the last read has found a change that the next one must confirm.
  [[nodiscard]] bool is_changing() const { return last_ != reported_; }

 private:
  SecretResult last_;
  SecretResult reported_;
};

/// Reports changes to a secret file. A separate thread reads it, so that a hung disk cannot block
/// the event loop.
class SecretWatch {
 public:
  /// Starts watching `path`. `known` are the secrets that the caller has already read from it.
  /// The thread calls `on_news` when take() has something to return, until this object is
  /// destroyed.
  SecretWatch(std::string path, const Secrets& known, std::function<void()> on_news);
  ~SecretWatch();
  SecretWatch(const SecretWatch&) = delete;
  SecretWatch& operator=(const SecretWatch&) = delete;

  /// The change since the last call. None: the file has not changed.
  [[nodiscard]] std::optional<SecretResult> take();
  /// False if the thread could not be started. take() then reads the file, so keep calling it.
  [[nodiscard]] bool has_thread() const { return has_thread_; }

  /// The interval at which the thread reads the secret file.
  static constexpr Duration poll_interval = std::chrono::milliseconds{500};
  /// How soon it reads the file again to confirm a change.
  static constexpr Duration confirm_interval = std::chrono::milliseconds{200};
  static_assert(poll_interval + 2 * confirm_interval < std::chrono::seconds{1},
                "docs/security.md promises a second, even if the first read finds half a file");

 private:
  struct State;
  std::shared_ptr<State> state_;
  bool has_thread_ = false;
};

}  // namespace duckduckgoose::trust
