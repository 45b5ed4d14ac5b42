#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/args/command.hpp"
#include "cli/config/name_file.hpp"
#include "elector/script.hpp"
#include "os/descriptor.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::cli {

/// The store of --elector, on this machine. Its script runs in processes of its own: first for the
/// runner, and if that dies, for its keeper.
class Elector {
 public:
  /// None: --elector is not given. Errors: 2 for a value that is none; 126 and 127 for a script
  /// that is not executable, or not there.
  [[nodiscard]] static Expected<std::optional<Elector>> in(const ParsedCommand& call);

  /// Of the record: that of the Lease, or that of --name.
  [[nodiscard]] const std::string& name() const { return file_.name; }

  /// If the file of the name has this very store, the script gets the variables of that file. To be
  /// called before start().
  void take_variables_of(const NamedStore& store);

  /// Starts the processes. To be called before any thread is started, and before the Containment of
  /// the command is chosen. This object must outlive the result.
  [[nodiscard]] Expected<runner::StoreSettings> start();

  /// A lock in the first of these folders that can be made; the others are left out. The runner
  /// takes it, and its keeper holds it as well, because both have the same open file (flock(2)).
  [[nodiscard]] std::function<bool()> lock_in(std::vector<std::string>& folders);

  /// The keeper has ended. If the runner has died, this frees its record.
  void free_record(const runner::StoreSettings& store, const std::string& run_id,
                   const std::function<void(const std::string& message)>& say);

 private:
  Elector() = default;
  [[nodiscard]] Expected<void> start_script();

  std::string place_;
  Duration wait_{0};
  elector::ScriptFile file_;
  elector::ScriptChannels lines_;
  Descriptor mailbox_;
  Descriptor lock_;
};

/// Lets `status --name` and `handover --name` ask the store that the file of the name has, unless
/// the call names a store or a node. Returns a remark for the case that no node answers, or "".
[[nodiscard]] std::string find_store(ParsedCommand& call);

}  // namespace duckduckgoose::cli
