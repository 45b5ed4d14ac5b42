#pragma once

#include <string>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/client/client.hpp"
#include "wire/names_status.hpp"

/// The names of the cluster, as the commands ask for them and print them.
namespace duckduckgoose::cli {

/// All names of the cluster, ascending. Errors are those of ask_for().
[[nodiscard]] Expected<std::vector<wire::SharedName>> ask_names(const TargetNode& asked);

/// Why the goose gives no names. None: it gives them. If only the machines refuse a name, it has no
/// runners.
[[nodiscard]] std::optional<std::string> why_no_names(const std::vector<wire::SharedName>& names);

/// `why` says that there is no node `word`. If a service of the cluster is called like that, the
/// result says how to type it, because people write `status mail`. None: no service is.
[[nodiscard]] std::optional<CliError> no_node_but_name(TargetNode asked, const std::string& word,
                                                       CliError why);

/// `why` says that the cluster does not know `name`. If it knows one that differs only in small and
/// capital letters, the result says to type that. For a `name` with capitals this is error 2.
[[nodiscard]] CliError with_other_spelling(TargetNode asked, const std::string& name, CliError why);

/// The table of `status`. Empty: there are no names.
[[nodiscard]] std::vector<std::string> names_lines(const std::vector<wire::SharedName>& names,
                                                   const Colorizer& paint);

/// One name in sentences. `known`: what the goose says of it. Null: it cannot be asked.
[[nodiscard]] std::vector<std::string> name_lines(const wire::NameStatus& status,
                                                  const wire::SharedName* known,
                                                  const Colorizer& paint);

/// The names that a cordoned node keeps, because no other machine waits for them.
[[nodiscard]] std::vector<std::string> staying_lines(const std::vector<wire::SharedName>& names,
                                                     NodeId cordoned);

}  // namespace duckduckgoose::cli
