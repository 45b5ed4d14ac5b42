#include "config/change_hook.hpp"

#include <string>

#include "datadir/fresh.hpp"
#include "log/log.hpp"
#include "os/process/change_hook.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::config {

Expected<std::optional<int>> start_change_hook(const ParsedCommand& call, const Values& values,
                                               const LogSettings& log, bool queues_changes) {
  const auto command = values.find(Opt::on_change);
  if (!command || command->text.empty()) return std::nullopt;
  const auto run_id = datadir::random_bits();
  if (!run_id) return refuse(exit_code::disk, run_id.error().message);
  auto hook = os::start_change_hook(
      {.command = command->text,
       .run_id = wire::hex_text(*run_id),
       .on_error = [&log](const std::string& message) { Log{log}.warn("hook", message); },
       .main_args = call.main_args,
       .queues_changes = queues_changes});
  if (!hook) return refuse(exit_code::try_again, "cannot run the on-change hook: {}", hook.error());
  return hook->release();
}

}  // namespace duckduckgoose::config
