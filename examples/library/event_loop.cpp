// A server with its own event loop, which is the leader on one machine at a time.
#include <sys/epoll.h>

#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <utility>

#include "duckduckgoose.hpp"

using namespace std::chrono_literals;

struct Server {
  void lead(std::uint64_t token) { std::cout << "leading with token " << token << std::endl; }
  void follow() { std::cout << "following" << std::endl; }
};

int main() {
  Server server;
  const int loop = epoll_create1(0);

  duckduckgoose::Election lead{"lead"};
  std::optional<duckduckgoose::Turn> turn;
  epoll_event event{EPOLLIN, {}};
  epoll_ctl(loop, EPOLL_CTL_ADD, lead.fd(), &event);
  while (epoll_wait(loop, &event, 1, -1) >= 0) {
    if (turn && !turn->goes_on()) server.follow(), turn.reset();
    if (auto next = lead.wait_for(0ms)) server.lead((turn = std::move(next))->token());
  }
}
