#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/args/terminal.hpp"
#include "cli/doctor/answers.hpp"
#include "wire/survey.hpp"

namespace duckduckgoose::cli {

/// Where and when the text is read.
struct Page {
  std::uint64_t unix_ms = 0;  ///< The time now.
  std::size_t columns = 80;
  Colorizer paint{false};
};

/// The answers for somebody who was woken at night: first who is the goose, since when and why, and
/// what may fail yet. Then at most ten lines with the findings and the commands to type. Then the
/// nodes; of a large cluster only those that are in some way special. One string for each line.
/// Only a command may be wider than the page, because nobody could copy it in parts.
[[nodiscard]] std::vector<std::string> survey_lines(const Answers& answers,
                                                    const std::vector<wire::Finding>& findings,
                                                    const Page& page);

[[nodiscard]] std::string survey_json(const Answers& answers,
                                      const std::vector<wire::Finding>& findings);

[[nodiscard]] int exit_code_of(const Answers& answers, const std::vector<wire::Finding>& findings);

}  // namespace duckduckgoose::cli
