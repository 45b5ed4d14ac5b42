// Sends mail from one machine at a time. SIGTERM hands the service over to the next machine.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <iostream>
#include <thread>

#include "duckduckgoose.hpp"

void send_one_mail(std::uint64_t token) {
  std::cout << "sending mail with token " << token << std::endl;
  std::this_thread::sleep_for(std::chrono::milliseconds{100});
}

ddg_options mail_options() {
  ddg_options options{};
  options.takeover_delay_ms = 5000;  // The longest mail plus a tenth.
  return options;
}

volatile std::sig_atomic_t stops = 0;
duckduckgoose::Election mail{"mail", mail_options()};

void stop(int) {
  stops = 1;
  mail.wake();
}

int main() {
  std::signal(SIGTERM, stop);
  while (!stops) {
    auto turn = mail.wait_for(std::chrono::seconds{10});
    if (!turn && !stops) std::cerr << "waiting: " << mail.why() << std::endl;
    while (turn && turn->goes_on() && !stops) send_one_mail(turn->token());
  }
}
