#pragma once

#include <string>

#include "cli/args/command.hpp"
#include "elector/store.hpp"

namespace duckduckgoose::cli {

// With --elector these commands ask the store with the record of a name, and no node.

/// "mail is on b since 2026-12-23 12:03:07, because a was silent"
[[nodiscard]] std::string record_text(const std::string& name,
                                      const elector::ReadResult& read_result);

/// `status --elector`. With --quiet the exit code is 0 if this machine has the name, and 1 if
/// another one has it. 75: no machine has it; 69: the store does not answer.
[[nodiscard]] Expected<int> run_status_of_record(const ParsedCommand& call);

/// `handover --elector`. 1: no other machine has taken over, or not the wanted one; 75: the command
/// has not ended in time.
[[nodiscard]] Expected<int> run_handover_of_record(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
