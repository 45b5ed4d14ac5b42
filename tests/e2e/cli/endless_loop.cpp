#include <csignal>

// An LD_PRELOAD library that makes a process spin forever on SIGUSR2, to simulate a bug.
namespace {

void go_round(int /*signal*/) {
  for (volatile bool forever = true; forever;) {
  }
}

[[gnu::constructor]] void listen_for_it() { (void)std::signal(SIGUSR2, go_round); }

}  // namespace
