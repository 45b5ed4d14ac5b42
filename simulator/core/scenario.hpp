#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace duckduckgoose::sim {

/// Commands, a line `----`, and the transcript of what the commands bring about. It ends at an
/// empty line.
struct Block {
  /// The commands, with comments and empty lines, as they stand in the file.
  std::vector<std::string> lines;
  std::size_t first_line = 1;
  std::string transcript;
};

/// A scenario file: several blocks, which are played one after the other in one world.
struct Scenario {
  std::string path;
  std::vector<Block> blocks;
};

/// Reads a scenario file. Errors: "PATH:LINE: what is wrong".
[[nodiscard]] std::expected<Scenario, std::string> parse_scenario(std::string path,
                                                                  std::string_view text);
[[nodiscard]] std::string text_of(const Scenario& scenario);

/// Plays a scenario, and returns its commands with a transcript of what happened. Errors:
/// "PATH:LINE: what is wrong", for a bad line, an expectation that was not met, or a violation.
[[nodiscard]] std::expected<Scenario, std::string> play(const Scenario& scenario);

/// The first difference between two transcripts; empty if there is none.
[[nodiscard]] std::string difference(const Scenario& expected, const Scenario& actual);

}  // namespace duckduckgoose::sim
