#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "elector/lease_elector.hpp"
#include "elector/store.hpp"
#include "log/settings.hpp"
#include "names/messages.hpp"
#include "net/loop.hpp"
#include "os/liveness.hpp"
#include "os/run_directory.hpp"
#include "supervise/driver/endpoint_publisher.hpp"
#include "supervise/supervisor/workload_settings.hpp"

namespace duckduckgoose::runner {

/// An external store in which one record determines which machine runs the command (src/elector/).
struct StoreSettings {
  std::string location;  ///< The store's name in messages: "script:/etc/duckduckgoose/etcd.sh".
  std::string machine;   ///< The name of this machine in the record.
  /// How long a record must remain unchanged before another machine can take it over. It serves as
  /// the promise for a runner with a store.
  Duration ttl = elector::lease_ttl_default;
  /// Creates the store's client.
  std::function<std::unique_ptr<elector::Store>(net::Loop& loop, elector::StoreListener listener)>
      open;
  /// The socket address, in the format used by connect(2), that triggers the release after a crash.
  /// If the runner dies, its keeper connects to this address once all the runner's programs are
  /// dead, which starts a LeaseReleaser.
  std::string release_address;
  std::optional<std::uint16_t> probe_port{};  ///< The ProbeServer's port. None: there is none.
  std::string library_socket{};               ///< The LibraryServer's path. Empty: there is none.
};

/// The --ready check, which determines whether this machine is fit to take over the service.
struct ReadySettings {
  std::string command;  ///< A shell command or a URL.
  int channel = -1;     ///< The socket to the os::SideProcess that runs the command.
  Duration timeout{};   ///< The side process kills a check that takes longer.
  Duration interval{};  ///< The time between the starts of two checks.
};

/// Problems with a systemd unit that can come and go while its runner is running.
struct UnitProblems {
  /// Why this machine could not run the unit safely, or at all, as a sentence. Empty: it can.
  std::string trouble{};
  std::vector<std::string> risks{};  ///< The risks in the unit's settings, each as a sentence.
  int stray_starts = 0;  ///< How many times a unit has started here while this machine was a spare.
  std::string stray_message{};  ///< The error message about the latest such start.
  /// A sentence on an init script that is active although it has no daemon. Empty: none is.
  std::string lost_daemon{};
  bool operator==(const UnitProblems&) const = default;
};

/// The result of Settings::check_file.
struct FileProblems {
  std::string warning{};  ///< A sentence on a change to the service file. Empty: there is none.
  bool lacks_program = false;  ///< The shell could not start the service's command.
  bool operator==(const FileProblems&) const = default;
};

/// The settings of `only --job`.
struct Schedule {
  Duration period{};
  std::uint64_t invocation = 0;  ///< A random number below 2^53.
  int exit_code_elsewhere = 0;   ///< The exit code if another machine has run the job.
  /// Prints a warning. A job's runner keeps no log, because cron mails all output.
  std::function<void(const std::string& message)> warn{};
  /// Tells the user at a terminal what the invocation is doing.
  std::function<void(const std::string& message)> inform = [](const std::string&) {};
  bool runs_now = false;  ///< --now.
  std::string service{};  ///< --name. Empty: the job can run on any machine.
  /// Set if the job's program cannot be executed here: the exit code for that. The invocation then
  /// only reports this, and leaves the run to other machines.
  std::optional<std::uint8_t> start_error{};
  /// How late the service's runner might notice that the service has stopped.
  Duration service_lag = std::chrono::seconds{2};
  /// How late it usually notices that. A successful job waits only this long, because every run
  /// waits.
  Duration usual_service_lag = std::chrono::milliseconds{500};
  bool expects_node = true;  ///< False if this machine is set up for an external store.
  /// Prepares standard input for another attempt. False: the input has been used up.
  std::function<bool()> rewind_input = [] { return true; };
  /// Whether this machine is shutting down. It must not block. None: call it again shortly.
  std::function<std::optional<bool>()> is_shutting_down = [] { return false; };
};

/// A runner's startup settings, which have already been validated.
struct Settings {
  std::string name;                             ///< The name of the service: "mail".
  std::optional<StoreSettings> external_store;  ///< None: the local node grants the lease.
  /// This machine's priority for the service: --priority.
  std::uint8_t priority = names::priority_default;
  std::vector<std::string> node_paths;  ///< Where the local node might be listening.
  std::string node;                     ///< The node's name in messages: "port 4001".
  /// The advice to show if no node is running: "`systemctl restart duckduckgoose`".
  std::string how_to_start_node;
  /// Candidate directories for the os::RunMarker, which lets the next runner for this name find
  /// leftover processes. The runner uses the first one that it can open.
  std::vector<std::string> marker_directories;
  /// Takes a lock that is shared with the keeper. Returns false if another runner or its keeper
  /// still holds it. Empty: no lock is needed, because this runner can see and kill all processes
  /// from an earlier run.
  std::function<bool()> take_lock;
  std::optional<ReadySettings> ready{};  ///< None: this machine is always ready.
  std::optional<Schedule> schedule{};    ///< None: the runner is for a service.
  std::string start_socket{};   ///< The path of the StartSocket, for a unit. Empty: there is none.
  std::string active_socket{};  ///< The path of the ActiveSocket, for a unit. Empty: there is none.
  std::string failure_socket{};  ///< The same, for the news that a unit has failed.
  /// Returns the unit's current problems. It must not block. Empty: there is no unit.
  std::function<UnitProblems()> unit_problems{};
  /// Checks the service file, and the program that it names. It can block, and is called in a
  /// thread that might outlive the runner. Empty: there is no service file.
  std::function<FileProblems()> check_file{};
  /// Reports whether this runner has no lease and is not stopping its units. It must not block.
  std::function<void(bool is_spare)> set_spare{};
  /// Records whether the on-duck hook has failed, so that this is known after the runner exits.
  std::function<os::RunDirectory::Result(bool has_failed)> record_hook_result{};
  /// Records the units for the other processes of the service. It is called once this runner has
  /// the lock, because the files belong to another runner until then.
  std::function<os::RunDirectory::Result()> record_units{};
  /// Queues a call of the on-change hook with these variables, without blocking. False: the hook's
  /// process has exited. Empty: there is no such hook.
  std::function<bool(const std::vector<std::string>& variables)> on_change{};
  /// What messages call the workload's on-duck hook, which might be built in rather than supplied
  /// by the user.
  std::string last_hook_name = "the on-duck hook";
  bool expects_spare = true;  ///< False if --expect-spare says that no spare needs to be ready.
  std::vector<std::string> fingerprints{};  ///< The settings in the format of names::Report::job.
  std::vector<std::string> units{};  ///< The IDs of the systemd units that the runner manages.
  /// True if the --warm command uses the library. The command then uses the socket named by
  /// DUCK_LINE to learn when it is allowed to work.
  bool uses_library = false;
  /// The programs to run, and their timeouts. Always set. A workload without a command only holds
  /// the name.
  std::optional<supervise::WorkloadSettings> workload;
  supervise::PublisherFactory make_publisher{};  ///< Empty: there is no --kubernetes-service.
  /// The socket to the keeper. None: there is no keeper.
  std::optional<int> keeper;
  os::SharedLiveness liveness{};  ///< The memory that this process shares with its keeper.
  /// If set and there is no keeper, the os::reopen_signals signals call this function instead of
  /// stopping the runner.
  std::function<void(int signal)> on_ignored_signal;
  LogSettings log;
};

}  // namespace duckduckgoose::runner
