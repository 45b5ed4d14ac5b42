#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/args/command.hpp"
#include "cli/config/name_file.hpp"
#include "elector/script.hpp"
#include "kubernetes/lease_store.hpp"
#include "os/descriptor.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::cli {

/// This machine's access to the external store of --elector. The runner asks Kubernetes itself, and
/// helper processes run a script for it. If the runner dies, its keeper frees the record in the
/// store, with new helper processes.
class Elector {
 public:
  /// Reads --elector, --name, --lease and --probe-port. None: --elector is not given. Exit codes of
  /// the errors: 2 for a bad value; 78 for a Lease without a namespace outside of a pod; 126 and
  /// 127 for a script that is not executable, or not found.
  [[nodiscard]] static Expected<std::optional<Elector>> in(const ParsedCommand& call);

  /// The name of the record in the store: the name of the Kubernetes Lease, or else --name.
  [[nodiscard]] const std::string& name() const {
    return kubernetes_ ? kubernetes_->lease.name : file_.name;
  }

  /// Passes the variables of `store`, which come from the name's file in names.d, to the store's
  /// script. Does nothing if that file and --elector name different stores. They override
  /// `environment`. Call this before start().
  void add_variables_of(const NamedStore& store, const Environment& environment);

  /// Starts the helper processes. Call this before any thread is started, and before the
  /// Containment of the command is chosen. This object must outlive the result.
  [[nodiscard]] Expected<runner::StoreSettings> start();

  /// Opens a lock file in the first usable folder of `folders`, and removes the other folders from
  /// the list. Returns a function that tries to lock the file without blocking, or an empty
  /// function if no folder is usable. When the runner takes the lock, its keeper holds the lock as
  /// well, because both share the open file (flock(2)).
  [[nodiscard]] std::function<bool()> lock_in(std::vector<std::string>& folders);

  /// Frees the record in the store if the runner has died. Call this after the keeper's loop has
  /// ended. `log_error` gets the reason of each failure.
  void free_record(const runner::StoreSettings& store, const std::string& run_id,
                   const std::function<void(const std::string& message)>& log_error);

 private:
  Elector() = default;
  [[nodiscard]] Expected<void> start_script();
  [[nodiscard]] std::unique_ptr<elector::Store> open_store(net::Loop& loop,
                                                           elector::StoreListener listener);

  std::string place_;  ///< The value of --elector.
  Duration lease_{0};  ///< The value of --lease: how long the others wait for a silent machine.
  std::optional<std::uint16_t> probe_port_;
  std::optional<kubernetes::LeaseSettings> kubernetes_;  ///< None: the store is a script.
  elector::ScriptFile file_;                             ///< The script, and how to run it.
  elector::ScriptChannels channels_;                     ///< The sockets to the helper processes.
  /// A listening socket that records the runner's death. The keeper connects to it when the runner
  /// has died. free_record() frees the record only if such a connection is pending.
  Descriptor mailbox_;
  Descriptor lock_;  ///< The lock file that lock_in() has opened.
};

/// Points `status --name` and `handover --name` at the external store that the name's file in
/// names.d sets, unless the user has named a store or a node. Returns "", or the reason why that
/// file cannot be used. The caller appends the reason to the error that no node answers.
[[nodiscard]] std::string find_store(ParsedCommand& call);

}  // namespace duckduckgoose::cli
