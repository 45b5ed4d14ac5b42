#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "elector/store.hpp"
#include "net/loop.hpp"
#include "net/packets.hpp"
#include "os/process/side_process.hpp"

namespace duckduckgoose::elector {

/// A script of the user, and how it runs.
struct ScriptFile {
  /// The path of the script, and perhaps arguments. `read`, `swap` or `watch` follows them.
  std::vector<std::string> words;
  std::string name;  ///< DUCK_NAME: the name of the record, such as `mail`.
  /// An id that marks all processes of the script, so that they can be found: see os::SideProcess.
  std::string run_id;
  /// The timeout of `SCRIPT read` and `SCRIPT swap`. At the timeout the script is killed, with all
  /// processes that it has started.
  Duration limit{0};
  std::span<char* const> main_words{};  ///< The arguments of main(), for os::show_as().
  /// Additional environment variables for the script, such as "PGHOST=db".
  std::vector<std::string> variables{};
};

/// The sockets to the two processes that run the script: one for requests, and one for `watch`.
struct ScriptChannels {
  Descriptor requests;
  Descriptor watch;
};

/// Starts the two processes that run the script. Call it before any thread is started.
[[nodiscard]] std::expected<ScriptChannels, std::string> start_script(const ScriptFile& file);

/// A store that a script of the user reads and writes:
///
/// - `SCRIPT read` prints the record and a new line, and exits with 0. If there is no record, it
///   prints nothing. Any other exit code means that there is no answer.
/// - `SCRIPT swap OLD NEW` replaces the record by NEW, in one step, only if it is still OLD, as
///   `read` has printed it. With an empty OLD there must be no record, or an empty one. Its output
///   and its exit code do not count.
/// - `SCRIPT watch` is optional. It prints something whenever the record may have changed, and does
///   not end.
///
/// DUCK_NAME is the name of the record. DUCK_TIMEOUT_MS is the time after which `read` and `swap`
/// are killed: a script that gives up earlier can say why. A record needs no quotes, but OLD may be
/// any text that somebody has written into the store.
class Script final : public Store {
 public:
  /// `limit` is the timeout of a request: ScriptFile::limit.
  Script(net::Loop& loop, ScriptChannels channels, Duration limit, StoreListener listener);

  void read(OnRead on_read) override;
  void swap(const CompareAndSwap& swap, std::function<void()> on_end) override;
  void watch(std::function<void()> on_change) override;
  [[nodiscard]] bool is_watched() const override { return is_watched_; }

  /// The delay before `SCRIPT watch` is restarted after it has exited.
  static constexpr Duration watch_interval = std::chrono::minutes{1};

 private:
  using OnReport = std::function<void(const os::ProgramReport* report)>;
  void ask(const std::vector<std::string>& words, OnReport on_report);
  void on_response(const os::ProgramReport* report);
  void start_watch();
  void on_watch_report(const os::ProgramReport& report);
  void on_watch_lost();
  /// True if the script has succeeded. Otherwise this function reports the reason to the listener.
  bool check(std::string_view call, const os::ProgramReport* report);

  net::Loop& loop_;
  Duration limit_;
  StoreListener listener_;
  std::uint64_t number_ = 0;  ///< The number of the last request.
  OnReport on_report_;  ///< The callback of the request that is under way. Empty: there is none.
  /// The timeout of the request that is in flight.
  net::Timer timer_;
  std::function<void()> on_change_;
  bool is_watched_ = false;
  net::Timer watch_timer_;
  net::Packets requests_;
  net::Packets watch_;
};

}  // namespace duckduckgoose::elector
