#pragma once

#include <optional>
#include <string>

#include "cli/args/command.hpp"
#include "cli/doctor/answers.hpp"

namespace duckduckgoose::cli {

/// The user has said which node to ask. So no other node may answer in its place.
[[nodiscard]] bool is_named(const ParsedCommand& call);

/// Asks all nodes of the cluster at the same time, each within --timeout. If they do not agree,
/// asks again for a moment, because an election may be under way.
///
/// If no node was named, the record in the data directory of this machine and DUCK_JOIN also tell
/// where the others are: the node of this machine may not answer, or may be in a wrong cluster.
/// Error: the command line is wrong. That no node answers is no error here.
[[nodiscard]] Expected<Answers> ask_everybody(const ParsedCommand& call);

/// A node of the cluster that answers, if the node of this machine does not. None: there is none,
/// or the user has named a node.
[[nodiscard]] std::optional<std::string> other_door(const ParsedCommand& call);

/// `duckduckgoose status --all`: prints who is the goose, what is wrong and what to type, and all
/// nodes. 0: all is well; 1: there is a goose, and something is wrong; 75: there is no goose;
/// 69: no node answers.
[[nodiscard]] Expected<int> run_status_of_all(const ParsedCommand& call);

}  // namespace duckduckgoose::cli
