#include "os/process/change_hook.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>

#include "os/process/command_line.hpp"
#include "os/process/side_process.hpp"

namespace duckduckgoose::os {

std::expected<Descriptor, std::string> start_change_hook(const ChangeHook& hook) {
  const auto on_error = [&hook](const ProgramReport& report) {
    if (report.exit_code == "late") {
      hook.on_error("the on-change hook took too long and was killed");
    } else if (report.exit_code == "left") {
      hook.on_error("killing a background process of the on-change hook, because it took too long");
    } else if (report.exit_code == "cut") {
      hook.on_error("killed the on-change hook or its background processes in order to exit");
    } else if (report.exit_code == "dropped") {
      hook.on_error("skipping the oldest call of the on-change hook, because too many are waiting");
    } else if (!report.error.empty()) {
      hook.on_error("cannot run the on-change hook: " + report.error);
    } else if (report.exit_code != "0") {
      hook.on_error("the on-change hook failed: " + describe_exit(std::stoi(report.exit_code)));
    }
  };
  return start({.name = "ddg-on-change",
                .run_id = hook.run_id,
                .main_args = hook.main_args,
                .timeout = hook.timeout,
                .make_program =
                    [&hook](const std::vector<std::string>& environment) {
                      return Program{.argv = shell_argv(hook.command),
                                     .environment = environment_with(environment)};
                    },
                .on_report = on_error,
                .backlog_max = hook.queues_changes ? ChangeHook::changes_max : 0,
                .spares_leftovers = true});
}

bool notify_change(int channel, const std::vector<std::string>& environment) {
  const std::string packet = encode_request({}, environment);
  const ssize_t sent = send(channel, packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  return sent >= 0 || errno == EAGAIN;
}

void finish_changes(int channel, Duration timeout) {
  const std::string packet = encode_request(std::string{SideProcess::last_request}, {});
  static_cast<void>(send(channel, packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL));
  pollfd exit{.fd = channel, .events = POLLIN, .revents = 0};
  poll(&exit, 1, static_cast<int>(timeout / std::chrono::milliseconds{1}));
  constexpr int log_time_ms = 200;  // lets the helper log its kills before systemd kills it too
  shutdown(channel, SHUT_WR);
  poll(&exit, 1, log_time_ms);
}

}  // namespace duckduckgoose::os
