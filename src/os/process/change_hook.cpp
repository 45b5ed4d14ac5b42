#include "os/process/change_hook.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

#include "os/diagnostics.hpp"
#include "os/process/command_line.hpp"
#include "os/process/side_process.hpp"

namespace duckduckgoose::os {

std::expected<Descriptor, std::string> start_change_hook(const ChangeHook& hook) {
  const auto say = [&hook](const ProgramReport& report) {
    if (report.exit_code == "late") {
      hook.say("the on-change hook took too long and was killed");
    } else if (report.exit_code == "left") {
      hook.say("killing a background process of the on-change hook, because it took too long");
    } else if (report.exit_code == "cut") {
      hook.say("killed the on-change hook or its background processes in order to exit");
    } else if (report.exit_code == "dropped") {
      hook.say("skipping the oldest call of the on-change hook, because too many are waiting");
    } else if (!report.error.empty()) {
      hook.say("cannot run the on-change hook: " + report.error);
    } else if (report.exit_code != "0") {
      hook.say("the on-change hook failed: " + how_ended(std::stoi(report.exit_code)));
    }
  };
  return start({.name = "ddg-on-change",
                .run_id = hook.run_id,
                .main_words = hook.main_words,
                .limit = hook.limit,
                .program =
                    [&hook](const std::vector<std::string>& environment) {
                      return Program{.words = by_shell(hook.command),
                                     .environment = environment_with(environment)};
                    },
                .on_report = say,
                .backlog_max = hook.keeps_all ? ChangeHook::changes_max : 0,
                .spares_leftovers = true});
}

bool tell_change(int channel, const std::vector<std::string>& environment) {
  const std::string packet = request_of({}, environment);
  const ssize_t sent = send(channel, packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  return sent >= 0 || errno == EAGAIN;
}

void finish_changes(int channel, Duration limit) {
  const std::string packet = request_of(std::string{SideProcess::last_request}, {});
  static_cast<void>(send(channel, packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
  pollfd exit{.fd = channel, .events = POLLIN, .revents = 0};
  poll(&exit, 1, static_cast<int>(limit / std::chrono::milliseconds{1}));
  constexpr int log_time_ms = 200;  // lets the helper log its kills before systemd kills it too
  shutdown(channel, SHUT_WR);
  poll(&exit, 1, log_time_ms);
}

}  // namespace duckduckgoose::os
