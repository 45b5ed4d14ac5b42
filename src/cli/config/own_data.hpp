#pragma once

#include <string>
#include <vector>

#include "cli/args/command.hpp"
#include "node/context/preflight.hpp"
#include "store/error.hpp"

namespace duckduckgoose::cli {

/// The refusal for an error of the data directory, with its exit code.
[[nodiscard]] std::unexpected<CliError> refused(const store::StoreError& error);
[[nodiscard]] std::unexpected<CliError> refused(const ProcessExit& failure);

/// False: the path does not exist. A command that only reads a record must check this first,
/// because opening a data directory creates it.
[[nodiscard]] bool may_exist(const std::string& path);

/// The addresses of the voters in the record there. Empty: there is no record, or none that can be
/// read.
[[nodiscard]] std::vector<std::string> voters_in(const std::string& data);

/// The data directory of the node on this machine. Without --data and --port it is that of the
/// service, if this user may change it, or that of a node that was started by hand. Error: 2 there
/// are both.
[[nodiscard]] Expected<std::string> data_of_node(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
