#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/command.hpp"
#include "config/service_file.hpp"
#include "elector/script.hpp"
#include "kubernetes/lease_store.hpp"
#include "os/descriptor.hpp"
#include "runner/settings.hpp"

namespace duckduckgoose::config {

/// Fails if `location` is a URL, such as that of a database. The error does not repeat the URL,
/// because it might contain a password.
[[nodiscard]] Expected<void> check_not_url(const SettingValue& location);

/// This machine's access to the external store given by --elector. The runner calls Kubernetes
/// directly, but runs a store script through helper processes. If the runner dies, its keeper
/// starts new helper processes and frees the lease record.
class Elector {
 public:
  /// Reads --elector, --name, --lease, --probe-port and --library-socket. None: --elector is not
  /// set. Fails with exit code 2 for an invalid value, 78 for a Lease without a namespace outside a
  /// pod, 126 if the script is not executable, and 127 if it is not found.
  [[nodiscard]] static Expected<std::optional<Elector>> from_command(const ParsedCommand& call);

  /// The name of the lease record: the Kubernetes Lease's name, or otherwise --name.
  [[nodiscard]] const std::string& name() const {
    return kubernetes_ ? kubernetes_->lease.name : file_.name;
  }

  /// Passes the variables in `store`, which come from the service file, to the store's script. They
  /// override `environment`. Does nothing if the file and --elector specify different stores. Call
  /// this before start().
  void add_store_variables(const StoreConfig& store, const Environment& environment);

  /// Starts the helper processes. Call this before starting any thread and before choosing the
  /// command's Containment. This object must outlive the result.
  [[nodiscard]] Expected<runner::StoreSettings> start();

  /// Opens a lock file in the first usable directory in `directories` and removes the others from
  /// the list. Returns a function that tries to lock the file without blocking, or an empty
  /// function if no directory is usable. When the runner takes the lock, its keeper holds it too,
  /// because they share the open file description (flock(2)).
  [[nodiscard]] std::function<bool()> open_lock(std::vector<std::string>& directories);

  /// Frees the lease record if the runner has died. Call this after the keeper's loop has finished.
  /// `log_error` is called with the reason for each failure.
  void release_lease(const runner::StoreSettings& store, const std::string& run_id,
                     const std::function<void(const std::string& message)>& log_error);

 private:
  Elector() = default;
  [[nodiscard]] Expected<void> start_script();
  [[nodiscard]] std::unique_ptr<elector::Store> open_store(net::Loop& loop,
                                                           elector::StoreListener listener);

  std::string location_;
  Duration lease_{0};  ///< From --lease: how long other machines wait for an unresponsive one.
  std::optional<std::uint16_t> probe_port_;
  std::string library_socket_;
  std::optional<kubernetes::LeaseSettings> kubernetes_;  ///< None: the store is a script.
  elector::ScriptSettings file_;
  elector::ScriptChannels channels_;  ///< Sockets to the helper processes.
  /// A listening socket that the keeper connects to when the runner dies. release_lease() frees the
  /// record only if such a connection is pending.
  Descriptor mailbox_;
  Descriptor lock_;  ///< The lock file opened by open_lock().
};

/// Fails with exit code 2 if --library-socket is invalid, or is set without a store or together
/// with a command.
[[nodiscard]] Expected<void> check_library_socket(const ParsedCommand& call);

/// Points `status --name` and `handover --name` at the external store configured in the service
/// file, unless the user specified a store or a node. Returns "", or the reason why the file cannot
/// be used, which the caller appends to its error if no node responds.
[[nodiscard]] std::string find_store(ParsedCommand& call);

}  // namespace duckduckgoose::config
