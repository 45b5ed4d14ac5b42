#pragma once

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
#include "supervise/supervisor/job_settings.hpp"

namespace duckduckgoose::runner {

/// A store of the user, in which one record says which machine runs the command (src/elector/).
struct StoreSettings {
  std::string place;    ///< For people: "script:/etc/duckduckgoose/etcd.sh".
  std::string machine;  ///< The name of this machine in the record.
  Duration wait = elector::wait_default;
  std::function<std::unique_ptr<elector::Store>(net::Loop& loop, elector::StoreListener listener)>
      open;
  /// If this process dies, its keeper connects to this address, as connect(2) takes it, when all
  /// processes of the turn are dead. That begins a FreeRecord.
  std::string mailbox;
};

/// The settings of a runner at its start. They were checked when they were read.
struct Settings {
  std::string name;                    ///< "mail"
  std::optional<StoreSettings> store;  ///< None: the node of this machine gives the permit.
  std::uint8_t priority = names::priority_default;
  std::vector<std::string> node_paths;  ///< Where the node of this machine may listen.
  std::string node;                     ///< That node, for people: "port 4001".
  std::string how_to_start_node;        ///< "`systemctl restart duckduckgoose`"
  /// Folders for the note of the run, which the next runner of this name needs. The first one that
  /// can be made is taken.
  std::vector<std::string> notes;
  /// Takes a lock that the keeper holds as well. False: another runner, or its keeper, still has
  /// it. None: the note is only for processes that this runner can see, and kill.
  std::function<bool()> take_lock;
  std::string start_socket{};  ///< The path of the StartSocket, for a unit. Empty: there is none.
  /// The risks that may come and go while the runner runs, each as a sentence. Must not block.
  std::function<std::vector<std::string>()> present_warnings{};
  bool uses_library = false;  ///< The command of --warm hears of its turns by DUCK_LINE.
  std::optional<supervise::JobSettings>
      job;                                 ///< Never none. Without a command it only has the name.
  std::optional<int> keeper;               ///< The end of the line to the keeper.
  os::SharedLiveness liveness{};           ///< Shared with the keeper.
  std::function<void(int signal)> ignore;  ///< As in node::Settings.
  LogSettings log;
};

}  // namespace duckduckgoose::runner
