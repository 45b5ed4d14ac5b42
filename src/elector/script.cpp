#include "elector/script.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "base/password.hpp"
#include "os/process/program.hpp"
#include "raft/text.hpp"

namespace duckduckgoose::elector {

namespace {

/// The helper process enforces the script's timeout. This is how much longer to wait in case the
/// helper itself is not responding.
constexpr Duration reserve = std::chrono::seconds{2};

}  // namespace

std::expected<ScriptChannels, std::string> start_script(const ScriptSettings& file) {
  std::vector<std::string> variables = file.variables;
  os::set_variable(variables, "DUCK_NAME", file.name);
  os::set_variable(variables, "DUCK_TIMEOUT_MS",
                   std::to_string(file.timeout / std::chrono::milliseconds{1}));
  os::SideProcess side{.name = "ddg-elector",
                       .run_id = file.run_id,
                       .main_args = file.main_args,
                       .timeout = file.timeout,
                       .make_program = [&file, &variables](const std::vector<std::string>& call) {
                         os::Program program{.argv = file.argv,
                                             .environment = os::environment_with(variables)};
                         program.argv.insert(program.argv.end(), call.begin(), call.end());
                         return program;
                       }};
  auto requests = os::start(side);
  if (!requests) return std::unexpected{std::move(requests.error())};
  side.timeout.reset();
  auto watch = os::start(side, requests->get());
  if (!watch) return std::unexpected{std::move(watch.error())};
  return ScriptChannels{*std::move(requests), *std::move(watch)};
}

Script::Script(net::Loop& loop, ScriptChannels channels, Duration timeout, StoreListener listener)
    : loop_{loop},
      timeout_{timeout},
      listener_{std::move(listener)},
      requests_{loop,
                channels.requests.release(),
                {.on_packet =
                     [this](std::string_view packet) {
                       const os::ProgramReport report = os::parse_report(packet);
                       if (report.request_id == std::to_string(last_request_id_))
                         on_response(&report);
                     },
                 .on_end = [this] { listener_.on_dead(); }}},
      watch_{loop,
             channels.watch.release(),
             {.on_packet =
                  [this](std::string_view packet) { on_watch_report(os::parse_report(packet)); },
              .on_end = [this] { on_watch_lost(); }}} {}

void Script::read(OnRead on_read) {
  send_request({"read"}, [this, on_read = std::move(on_read)](const os::ProgramReport* report) {
    if (!check_report("read", report)) return on_read(std::nullopt);
    ReadResult read_result{.version = report->output};
    if (read_result.version.ends_with('\n')) read_result.version.pop_back();
    if (read_result.version.size() > record_bytes_max || read_result.version.contains('\0')) {
      listener_.on_error("the elector script's output is not a valid lease record");
      return on_read(std::nullopt);
    }
    read_result.record = parse_record(read_result.version);
    on_read(read_result);
  });
}

void Script::swap(const CompareAndSwap& swap, std::function<void()> on_end) {
  send_request({"swap", swap.version, to_text(swap.record)},
               [this, on_end = std::move(on_end)](const os::ProgramReport* report) {
                 check_report("swap", report);
                 on_end();
               });
}

void Script::send_request(const std::vector<std::string>& args, OnReport on_report) {
  ensure(!on_report_);
  on_report_ = std::move(on_report);
  const bool is_sent = requests_.send(os::encode_request(std::to_string(++last_request_id_), args));
  timer_ = loop_.timer_at(net::Loop::now() + (is_sent ? timeout_ + reserve : Duration{0}),
                          [this] { on_response(nullptr); });
}

void Script::on_response(const os::ProgramReport* report) {
  timer_.cancel();
  if (on_report_) std::exchange(on_report_, nullptr)(report);
}

bool Script::check_report(std::string_view call, const os::ProgramReport* report) {
  if (report != nullptr && report->exit_code == "0") return true;
  std::string why = "the helper process that runs the script is not responding";
  if (report != nullptr && report->exit_code == "late") {
    why = "it took longer than " + duckduckgoose::to_text(timeout_) + " and was killed";
  } else if (report != nullptr) {
    why = os::describe_exit(std::stoi(report->exit_code));
  }
  if (report != nullptr && !report->error.empty()) {
    why += ": " + message_without_password(report->error);
  } else if (report != nullptr && report->exit_code == "late") {
    why +=
        "; either the store is slow, or the script is using the wrong address, port or certificate";
  }
  listener_.on_error("the elector script failed to " + std::string{call} +
                     " the lease record: " + why);
  return false;
}

void Script::watch(std::function<void()> on_change) {
  on_change_ = std::move(on_change);
  start_watch();
}

void Script::start_watch() { static_cast<void>(watch_.send(os::encode_request("0", {"watch"}))); }

/// A script that does not support `watch` exits immediately, so the watch is considered active only
/// once it has printed something.
void Script::on_watch_report(const os::ProgramReport& report) {
  if (report.exit_code.empty()) {
    is_watched_ = true;
    return on_change_();
  }
  watch_timer_ = loop_.timer_at(net::Loop::now() + watch_restart_delay, [this] { start_watch(); });
  on_watch_lost();
}

void Script::on_watch_lost() {
  if (std::exchange(is_watched_, false)) on_change_();
}

}  // namespace duckduckgoose::elector
