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

/// A user-supplied script and how to run it.
struct ScriptSettings {
  /// The script's path and any arguments. `read`, `swap` or `watch` is appended.
  std::vector<std::string> argv;
  std::string name;  ///< DUCK_NAME: the name of the record, such as `mail`.
  /// Tags all the script's processes so that they can be found. See os::SideProcess.
  std::string run_id;
  /// The timeout for `SCRIPT read` and `SCRIPT swap`, after which the script and all its
  /// descendants are killed.
  Duration timeout{0};
  std::span<char* const> main_args{};  ///< The arguments of main(), for os::set_title().
  /// Additional environment variables for the script, such as "PGHOST=db".
  std::vector<std::string> variables{};
};

/// The sockets to the two processes that run the script: one for requests, and one for `watch`.
struct ScriptChannels {
  Descriptor requests;
  Descriptor watch;
};

/// Starts the two processes that run the script. Call it before any thread is started.
[[nodiscard]] std::expected<ScriptChannels, std::string> start_script(const ScriptSettings& file);

/// A store that is accessed through a user-supplied script:
///
/// - `SCRIPT read` prints the record followed by a newline, or nothing if there is no record, and
///   exits with 0. Any other exit code means that the read failed.
/// - `SCRIPT swap OLD NEW` atomically replaces the record with NEW, but only if it is still OLD, as
///   printed by `read`. If OLD is empty, the record must be missing or empty. The output and exit
///   code are ignored.
/// - `SCRIPT watch` is optional. It keeps running, and prints something whenever the record might
///   have changed.
///
/// DUCK_NAME is the record's name. DUCK_TIMEOUT_MS is the time after which `read` and `swap` are
/// killed; a script that gives up sooner can report why. A record needs no escaping, but OLD can be
/// any text that someone has written to the store.
class Script final : public Store {
 public:
  /// `timeout` is the request timeout (ScriptSettings::timeout).
  Script(net::Loop& loop, ScriptChannels channels, Duration timeout, StoreListener listener);

  void read(OnRead on_read) override;
  void swap(const CompareAndSwap& swap, std::function<void()> on_end) override;
  void watch(std::function<void()> on_change) override;
  [[nodiscard]] bool is_watched() const override { return is_watched_; }

  /// The delay before `SCRIPT watch` is restarted after it has exited.
  static constexpr Duration watch_restart_delay = std::chrono::minutes{1};

 private:
  using OnReport = std::function<void(const os::ProgramReport* report)>;
  void send_request(const std::vector<std::string>& args, OnReport on_report);
  void on_response(const os::ProgramReport* report);
  void start_watch();
  void on_watch_report(const os::ProgramReport& report);
  void on_watch_lost();
  /// True if the script succeeded. Otherwise reports the reason to the listener.
  bool check_report(std::string_view call, const os::ProgramReport* report);

  net::Loop& loop_;
  Duration timeout_;
  StoreListener listener_;
  std::uint64_t last_request_id_ = 0;  ///< The sequence number of the last request.
  OnReport on_report_;  ///< The callback for the request in flight. Empty: there is none.
  /// The timeout for the request in flight.
  net::Timer timer_;
  std::function<void()> on_change_;
  bool is_watched_ = false;
  net::Timer watch_timer_;
  net::PacketSocket requests_;
  net::PacketSocket watch_;
};

}  // namespace duckduckgoose::elector
