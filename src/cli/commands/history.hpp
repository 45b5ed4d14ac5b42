#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/args/terminal.hpp"
#include "wire/history.hpp"

namespace duckduckgoose::cli {

/// The history as a table. The tenure of the present goose goes until `now`. None: there is no
/// goose. If a row needs more than `columns`, the reason stands below it.
[[nodiscard]] std::vector<std::string> history_lines(const std::vector<wire::PastTenure>& tenures,
                                                     std::optional<wire::WallTime> now,
                                                     const Colorizer& paint,
                                                     std::size_t columns = no_columns);

}  // namespace duckduckgoose::cli
