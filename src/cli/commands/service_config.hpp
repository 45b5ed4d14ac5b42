#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/base/vocabulary.hpp"
#include "config/elector_store.hpp"
#include "config/machine.hpp"
#include "config/parsed_workload.hpp"
#include "systemd/unit.hpp"

namespace duckduckgoose::cli {

/// The settings of one service, which have been validated without starting anything.
struct ServiceConfig {
  std::string name{};
  config::ServiceFile file{};          ///< Empty if the command line says what to run.
  Values values{{}, Environment{{}}};  ///< The options, with the variables that apply.
  config::ParsedWorkload workload{};
  bool has_workload = true;  ///< False: the machine only holds the name, and runs at most --ready.
  systemd::UnitRequest units{};
  std::optional<config::Elector> elector{};
  std::uint16_t port = 0;  ///< The port of the local node.
  std::uint8_t priority = 0;
  LogSettings log{};
  supervise::PublisherFactory make_publisher{};
};

/// Reads the options, the environment and the service file into `config`, and starts nothing. The
/// runner and `validate` both use this, so they cannot disagree. The warnings are in `config.file`,
/// even after an error, and in `config.work`.
[[nodiscard]] Expected<void> read_service(const ParsedCommand& call,
                                          const config::MachineAccess& machine,
                                          ServiceConfig& config);

/// This machine, with the privileges of this process.
[[nodiscard]] config::MachineAccess local_machine();

}  // namespace duckduckgoose::cli
