#include "config/ready.hpp"

#include <vector>

#include "datadir/fresh.hpp"
#include "os/process/check_command.hpp"
#include "os/process/side_process.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::config {

Expected<std::optional<runner::ReadySettings>> start_ready_check(const ParsedCommand& call,
                                                                 const std::string& name,
                                                                 const ParsedWorkload& work) {
  if (work.ready.empty()) return std::nullopt;
  runner::ReadySettings settings{
      .command = work.ready, .timeout = work.health_timeout, .interval = work.health_interval};
  const auto run_id = datadir::random_bits();
  if (!run_id) return refuse(exit_code::disk, run_id.error().message);
  auto channel = os::start({.name = "ddg-ready",
                            .run_id = wire::hex_text(*run_id),
                            .main_args = call.main_args,
                            .timeout = settings.timeout,
                            .make_program =
                                [&](const std::vector<std::string>& /*request*/) {
                                  return os::Program{
                                      .argv = os::check_command(settings.command),
                                      .environment = os::environment_with({"DUCK_NAME=" + name})};
                                },
                            .merges_output = true});
  if (!channel) return refuse(exit_code::try_again, "cannot run DUCK_READY: {}", channel.error());
  settings.channel = channel->release();
  return settings;
}

}  // namespace duckduckgoose::config
