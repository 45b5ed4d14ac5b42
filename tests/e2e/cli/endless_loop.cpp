#include <csignal>

// A library to preload. On SIGUSR2 a process loops for ever, as it would with a bug.
namespace {

void go_round(int /*signal*/) {
  for (volatile bool forever = true; forever;) {
  }
}

[[gnu::constructor]] void listen_for_it() { (void)std::signal(SIGUSR2, go_round); }

}  // namespace
