#include "log/log.hpp"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <string>

#include "os/descriptor.hpp"

namespace duckduckgoose::node {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::StartsWith;

std::string line_of(LogFormat format, LogLevel level, std::string_view message) {
  std::string lines;
  LogSettings settings;
  settings.level = LogLevel::debug;
  settings.format = format;
  settings.sink = [&lines](std::string_view line) { lines += line; };
  Log log{settings};
  log.set_node("9f3c1a7b", "localhost:4001");
  log.set_term(Term{7});
  log.write(level, "goose", message, {{"token", "12"}});
  return lines;
}

TEST(Log, writes_the_fields_of_logfmt_in_a_fixed_order) {
  EXPECT_THAT(line_of(LogFormat::logfmt, LogLevel::info, "a is the goose"),
              MatchesRegex("ts=[0-9-]*T[0-9:.]*Z level=info node=9f3c1a7b term=7 event=goose "
                           "msg=\"a is the goose\" token=12\n"));
}

TEST(Log, reports_a_broken_invariant_that_would_abort_a_debug_build) {
  std::vector<std::string_view> violations;
  EXPECT_DEATH(check_invariant(false, "ducks float", violations), "broken invariant");
  aborts_on_violation = false;
  check_invariant(true, "geese fly", violations);
  check_invariant(false, "ducks float", violations);
  aborts_on_violation = true;
  std::string lines;
  LogSettings settings;
  settings.format = LogFormat::systemd;
  settings.sink = [&lines](std::string_view line) { lines += line; };
  Log{settings}.violations(violations);
  EXPECT_THAT(lines, MatchesRegex("<3>[^\n]*event=invariant [^\n]*ducks float[^\n]*\n"));
}

TEST(Log, systemd_format_has_a_priority_prefix_and_no_timestamp) {
  EXPECT_THAT(line_of(LogFormat::systemd, LogLevel::warn, "hm"), StartsWith("<4>level=warn node="));
  EXPECT_THAT(line_of(LogFormat::systemd, LogLevel::error, "oh"), StartsWith("<3>level=error "));
}

TEST(Log, terminal_format_shows_the_address_and_level_without_key_value_fields) {
  EXPECT_THAT(line_of(LogFormat::terminal, LogLevel::warn, "hm"),
              EndsWith(" localhost:4001  warning: hm\n"));
}

TEST(Log, json_format_has_one_object_per_line) {
  const std::string line = line_of(LogFormat::json, LogLevel::info, R"(say "hi"\)");
  EXPECT_THAT(line, StartsWith(R"({"ts":")"));
  EXPECT_THAT(line, HasSubstr(R"("msg":"say \"hi\"\\")"));
  EXPECT_THAT(line, EndsWith("}\n"));
}

// Text from a peer must not be able to forge a log line or move a terminal's cursor.
TEST(Log, escapes_control_characters_that_a_peer_sent) {
  const std::string evil = "x\nts=1 level=info\x1b[2J";
  for (const auto format :
       {LogFormat::logfmt, LogFormat::terminal, LogFormat::systemd, LogFormat::json}) {
    const std::string line = line_of(format, LogLevel::info, evil);
    EXPECT_EQ(line.find('\n'), line.size() - 1);
    EXPECT_EQ(line.find('\x1b'), std::string::npos);
  }
}

TEST(Log, omits_lines_below_the_configured_level) {
  int lines = 0;
  LogSettings settings;
  settings.sink = [&lines](std::string_view) { ++lines; };
  Log log{settings};
  log.debug("x", "no");
  log.info("x", "yes");
  EXPECT_EQ(lines, 1);
}

/// Reads one line from a pipe. `text` buffers whatever follows that line.
std::string next_line(int pipe, std::string& text) {
  std::array<char, 4096> part{};
  while (!text.contains('\n')) {
    const ssize_t got = read(pipe, part.data(), part.size());
    if (got <= 0) return {};
    text.append(part.data(), static_cast<std::size_t>(got));
  }
  const auto end = text.find('\n');
  std::string line = text.substr(0, end);
  text.erase(0, end + 1);
  return line;
}

// Standard error might be a full pipe, or a terminal after Ctrl-S. The node must keep running, and
// the log must show where lines are missing.
TEST(Log, drops_and_counts_lines_while_stderr_is_blocked) {
  std::array<int, 2> ends{};
  ASSERT_EQ(pipe2(ends.data(), O_CLOEXEC), 0);
  const Descriptor out{ends[0]};
  Descriptor in{ends[1]};
  const Descriptor before{dup(STDERR_FILENO)};
  dup2(in.get(), STDERR_FILENO);
  in.close();
  constexpr std::size_t all = 1000;
  std::size_t written = 0;
  std::size_t missing = 0;  // there may be several reports
  {
    Log log{LogSettings{}};
    const std::string message(1000, 'x');
    for (std::size_t i = 0; i < all; ++i) log.info("filler", message);
    std::string text;
    while (written + missing < all) {
      const std::string line = next_line(out.get(), text);
      ASSERT_NE(line, "");
      const std::string lost = line.substr(line.rfind('=') + 1);
      if (line.contains("event=filler")) {
        ++written;
        continue;
      }
      EXPECT_THAT(
          line,
          EndsWith("level=warn event=log msg=\"dropped " + lost +
                   " log lines because standard error was not read fast enough\" count=" + lost));
      missing += std::stoul(lost);
    }
  }
  dup2(before.get(), STDERR_FILENO);
  EXPECT_EQ(written + missing, all);
  EXPECT_GT(missing, 0U);
}

}  // namespace
}  // namespace duckduckgoose::node
