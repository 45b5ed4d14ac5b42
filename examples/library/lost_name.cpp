// A unit test that takes the service away from a program. It does not need a running node.
#undef NDEBUG
#include <cassert>
#include <chrono>

#include "duckduckgoose.hpp"

using namespace std::chrono_literals;

int main() {
  ddg_options test{};
  test.where = "memory";
  duckduckgoose::Election a{"mail", test}, b{"mail", test};
  auto turn = a.wait_for(1s);
  ddg_memory_move("mail");
  assert(!turn->goes_on() && !b.wait_for(0ms));  // b waits until a's work has stopped
  turn.reset();
  assert(b.wait_for(1s));
}
