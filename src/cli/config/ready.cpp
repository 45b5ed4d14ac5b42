#include "cli/config/ready.hpp"

#include <vector>

#include "os/process/side_process.hpp"
#include "store/fresh.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::cli {

Expected<std::optional<runner::ReadySettings>> start_ready_check(const ParsedCommand& call,
                                                                 const std::string& name) {
  const auto command = call.values.find(Opt::ready);
  if (!command || command->text.empty()) return std::nullopt;
  const auto given_timeout = call.values.duration(Opt::health_timeout);
  if (!given_timeout) return std::unexpected(given_timeout.error());
  const Duration timeout = given_timeout->value_or(supervise::JobSettings::health_timeout_default);
  const auto run_id = store::random_bits();
  if (!run_id) return refuse(exit_code::disk, run_id.error().message);
  auto channel =
      os::start({.name = "ddg-ready",
                 .run_id = wire::hex_text(*run_id),
                 .main_words = call.main_words,
                 .limit = timeout,
                 .program = [&](const std::vector<std::string>& /*request*/) {
                   return os::Program{.words = os::by_shell(command->text),
                                      .environment = os::environment_with({"DUCK_NAME=" + name})};
                 }});
  if (!channel) return refuse(exit_code::try_again, "cannot run DUCK_READY: {}", channel.error());
  return runner::ReadySettings{
      .command = command->text, .channel = channel->release(), .timeout = timeout};
}

}  // namespace duckduckgoose::cli
