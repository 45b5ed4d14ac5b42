#pragma once

#include "config/command.hpp"
#include "config/console.hpp"
#include "config/text.hpp"

/// The `duckduckgoose` binary: parses the command line, runs the command and prints the result.
namespace duckduckgoose::cli {

// Nearly every command uses these, so they need no `config::`.
using config::abbreviate_list;
using config::Argument;
using config::Command;
using config::CommandError;
using config::count_text;
using config::Environment;
using config::Expected;
using config::HelpStyle;
using config::Opt;
using config::OptionSpec;
using config::ParsedCommand;
using config::print_error;
using config::refuse;
using config::Scope;
using config::shell_quote;
using config::spec_of;
using config::try_assign;
using config::Values;

}  // namespace duckduckgoose::cli
