#include "os/async_writer.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <sstream>
#include <string>

#include "os/clock.hpp"
#include "os/descriptor.hpp"

namespace duckduckgoose::os {
namespace {

using namespace std::chrono_literals;

/// A pipe that holds one page. Only the test reads it.
struct Pipe {
  Pipe() {
    std::array<int, 2> ends{};
    EXPECT_EQ(pipe2(ends.data(), O_CLOEXEC), 0);
    out = Descriptor{ends[0]};
    in = Descriptor{ends[1]};
    EXPECT_GT(fcntl(in.get(), F_SETPIPE_SZ, 1), 0);
  }

  /// Reads until all writing ends are closed or the text ends with `end`.
  std::string read_until(const std::string& end) {
    std::string text;
    std::array<char, 4096> part{};
    while (!text.ends_with(end)) {
      const ssize_t got = read(out.get(), part.data(), part.size());
      if (got <= 0) break;
      text.append(part.data(), static_cast<std::size_t>(got));
    }
    return text;
  }

  Descriptor out;
  Descriptor in;
};

std::string loss_of(std::uint64_t count) { return std::to_string(count) + " lost\n"; }

TEST(AsyncWriter, writes_all_lines_in_order) {
  Pipe pipe;
  AsyncWriter writer{pipe.in.get()};
  std::string expected;
  for (int i = 0; i < 10'000; ++i) {
    const std::string line = std::to_string(i) + "\n";
    writer.write(line, loss_of);
    expected += line;
  }
  EXPECT_EQ(pipe.read_until("\n9999\n"), expected);
}

TEST(AsyncWriter, never_blocks_and_reports_dropped_lines) {
  Pipe pipe;
  AsyncWriter writer{pipe.in.get()};
  const std::string line(1000, 'x');
  const std::size_t lines = 3 * AsyncWriter::bytes_max / line.size();  // more than it can buffer
  for (std::size_t i = 0; i < lines; ++i) writer.write(line + "\n", loss_of);

  // The writer thread might drain part of its buffer meanwhile, so there can be two loss reports.
  std::size_t kept = 0;
  std::size_t lost = 0;
  while (kept + lost < lines) {
    std::istringstream text{pipe.read_until("\n")};
    for (std::string one; std::getline(text, one);) one == line ? ++kept : lost += std::stoul(one);
  }
  EXPECT_EQ(kept + lost, lines);
  EXPECT_GT(lost, 0U);
  writer.write("it goes on\n", loss_of);
  EXPECT_EQ(pipe.read_until("on\n"), "it goes on\n");
}

TEST(AsyncWriter, flushes_pending_lines_on_destruction) {
  Pipe pipe;
  {
    AsyncWriter{pipe.in.get()}.write("last words\n", loss_of);
  }
  fcntl(pipe.out.get(), F_SETFL, O_NONBLOCK);
  EXPECT_EQ(pipe.read_until("last words\n"), "last words\n");
}

TEST(AsyncWriter, stops_flushing_after_the_drain_timeout) {
  Pipe pipe;
  const Instant began = now();
  {
    AsyncWriter{pipe.in.get()}.write(std::string(10'000, 'x') + "\n", loss_of);
  }
  EXPECT_GE(now() - began, AsyncWriter::drain_timeout);
  pipe.read_until("x\n");  // lets the thread exit
}

}  // namespace
}  // namespace duckduckgoose::os
