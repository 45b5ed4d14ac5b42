#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/args/command.hpp"
#include "cli/args/terminal.hpp"
#include "cli/doctor/answers.hpp"
#include "wire/survey.hpp"

namespace duckduckgoose::cli {

/// True if the user has said which node to ask. Then no other node may answer in its place.
[[nodiscard]] bool is_named(const ParsedCommand& call);

/// The address of another node of the cluster that answers, to be asked if this machine's node does
/// not answer. None: no node answers, or the user has named a node.
[[nodiscard]] std::optional<std::string> other_seed(const ParsedCommand& call);

/// Runs `status --all`: prints who is the goose, what is wrong and what to type, and all nodes.
/// Exit code 0: all is well; 1: there is a goose, and something is wrong; 75: there is no goose;
/// 69: no node answers.
[[nodiscard]] Expected<int> run_status_of_all(const ParsedCommand& call);

/// The parameters for formatting the text of `status --all`: the time, the width and the colours.
struct Page {
  std::uint64_t unix_ms = 0;  ///< The present time, in milliseconds since 1970.
  std::size_t columns = 80;   ///< The width at which lines are wrapped.
  Colorizer paint{false};
};

/// The lines that `status --all` prints, for an operator who was woken at night. They first say
/// which node is the goose, since when and why, and how many failures the cluster still survives.
/// Then come at most ten lines with the findings and the commands to type, and then the nodes. For
/// a large cluster only some nodes are listed: the goose, the asked node, and the nodes that do not
/// name that goose. A command is never wrapped, so that it can be copied.
[[nodiscard]] std::vector<std::string> status_all_lines(const Answers& answers,
                                                        const std::vector<wire::Finding>& findings,
                                                        const Page& page);

/// The line that `status --all --json` prints.
[[nodiscard]] std::string status_all_json(const Answers& answers,
                                          const std::vector<wire::Finding>& findings);

/// The exit code of `status --all`. 0: all is well; 1: there is a goose, and something is wrong;
/// 75: there is no goose; 69: no node answers.
[[nodiscard]] int exit_code_of(const Answers& answers, const std::vector<wire::Finding>& findings);

}  // namespace duckduckgoose::cli
