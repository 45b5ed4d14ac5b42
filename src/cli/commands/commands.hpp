#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/args/command.hpp"

/// The commands, for dispatch/table.cpp, which says what each of them does. They print their result
/// and return the exit code. Those that ask a node also have the exit codes of ask().
namespace duckduckgoose::cli {

// They need no running node.

[[nodiscard]] Expected<int> run_node(const ParsedCommand& call);
/// `duckduckgoose run --name mail -- CMD`: waits for the name on this machine, and runs CMD while
/// the machine has it. Without CMD the file of the name says what to run.
///
/// Errors: 2 for an option that only makes sense for a node, and for a wrong name; 78 if there is
/// no command; those of job_in().
[[nodiscard]] Expected<int> run_name(const ParsedCommand& call);
/// The commands that nobody types. A name with UNIT= runs `unit follow UNIT GROUP` and `unit end
/// UNIT GROUP`, and one with --warm runs `turn SOCKET WHAT`. systemd calls the program as a
/// generator with three folders, and as the ExecCondition= that the generator has written. None:
/// `words` are another command.
[[nodiscard]] std::optional<int> run_unit(const std::vector<std::string>& words);
[[nodiscard]] Expected<int> run_init(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_reset(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_recover(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_secret(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_record(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_store(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_try_elector(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_demo(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_version(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_completion(const ParsedCommand& call);

// They ask a running node.

[[nodiscard]] Expected<int> run_status(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_wait(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_members(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_history(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_only(const ParsedCommand& call);

// They ask it for a change. 75: it was accepted, but is not in force yet.

[[nodiscard]] Expected<int> run_remove(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_handover(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_leave(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_set(const ParsedCommand& call);
/// `cordon` and `uncordon`.
[[nodiscard]] Expected<int> run_cordon(const ParsedCommand& call);
[[nodiscard]] Expected<int> run_spread(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
