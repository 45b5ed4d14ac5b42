#include <cstdio>

#include "cli/args/terminal.hpp"
#include "cli/commands/commands.hpp"
#include "cli/config/lost_settings.hpp"
#include "cli/config/node_settings.hpp"
#include "cli/config/own_data.hpp"
#include "node/node.hpp"
#include "store/directory.hpp"
#include "store/format.hpp"
#include "store/reading.hpp"
#include "store/system_files.hpp"
#include "store/version.hpp"
#include "wire/frame.hpp"
#include "wire/record_json.hpp"

namespace duckduckgoose::cli {

Expected<int> run_init(const ParsedCommand& call) {
  warn_of_ignored_settings(call);
  const auto settings = node_settings(call.values);
  if (!settings) return std::unexpected(settings.error());
  // The service has other data and settings than this shell. So its node would go on waiting.
  const auto data = data_of_node(call);
  if (data && *data != settings->data) {
    return refuse(exit_code::usage,
                  "the service of this machine has its data in " + *data +
                      ", and this would found a cluster in " + settings->data +
                      ": write DUCK_EXPECT=3 into /etc/default/duckduckgoose on each machine of "
                      "the cluster and restart the service, or name the data of another node with "
                      "--data DIR");
  }
  const auto done = node::init(*settings);
  if (!done) return refused(done.error());
  print_line(*done);
  return exit_code::success;
}

Expected<int> run_reset(const ParsedCommand& call) {
  const auto data = data_of_node(call);
  if (!data) return std::unexpected(data.error());
  if (!may_exist(*data)) {
    print_line("nothing to reset: there is no " + *data);
    return exit_code::success;
  }
  store::SystemFiles files;
  auto directory = store::Directory::open(files, *data);
  if (!directory) return refused(directory.error());
  const auto kept = directory->reset();
  if (!kept) return refused(kept.error());
  if (*kept) {
    print_line(directory->path() + " starts over as a new node. Its record is kept as " + **kept +
               "; to undo this, rename it to `record` before the node starts");
  } else {
    print_line("there is no record in " + directory->path() +
               "; the next start there is that of a new node");
  }
  return exit_code::success;
}

Expected<int> run_record(const ParsedCommand& call) {
  const auto data = data_of_node(call);
  if (!data) return std::unexpected(data.error());
  store::SystemFiles files;
  const auto found = store::read_record(files, *data);
  if (!found) return refused(found.error());
  if (!found->record) {
    return refuse(exit_code::no, "there is no record in " + *data +
                                     ": no node has run there; name another directory with --data");
  }
  if (!call.values.has_flag(Opt::json)) {
    std::fputs(found->text.c_str(), stdout);
    return exit_code::success;
  }
  print_line(wire::to_json(*found->record));
  return exit_code::success;
}

Expected<int> run_version(const ParsedCommand& /*call*/) {
  const wire::ProtocolRange spoken = wire::protocol_spoken();
  print_line("duckduckgoose " + std::string{store::program_version} + " (protocol " +
             std::to_string(spoken.min) + " to " + std::to_string(spoken.max) + ", record format " +
             std::to_string(store::record_format) + ")");
  return exit_code::success;
}

}  // namespace duckduckgoose::cli
