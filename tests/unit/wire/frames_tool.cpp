#include <cstdio>
#include <iostream>
#include <string>
#include <string_view>

#include "examples.hpp"
#include "real_messages.hpp"

/// A helper for schema_test.py. `print` writes the example frames, one per line. `run` writes the
/// messages exchanged by real Raft cores. `judge` decodes each input line, and writes "accepted" or
/// the reason for rejecting the frame.
int main(int argc, char** argv) {
  using namespace duckduckgoose;
  const std::string_view what = argc == 2 ? argv[1] : "";
  if (what == "print") {
    for (const std::string& frame : wire::example_frames()) std::cout << frame << '\n';
  } else if (what == "run") {
    for (const Message& message : wire::real_messages()) std::cout << wire::encode(message) << '\n';
  } else if (what == "judge") {
    for (std::string line; std::getline(std::cin, line);) {
      const auto frame = wire::decode_frame(line);
      std::cout << (frame ? "accepted" : frame.error().reason) << '\n';
    }
  } else {
    std::cerr << "usage: wire_frames_tool print|run|judge\n";
    return 2;
  }
  return 0;
}
