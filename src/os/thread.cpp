#include "os/thread.hpp"

#include <pthread.h>

#include <csignal>
#include <utility>

namespace duckduckgoose::os {

std::expected<std::jthread, std::error_code> make_thread(
    std::function<void(std::stop_token)> work) {
  try {
    return std::jthread{std::move(work)};
  } catch (const std::system_error& error) {
    return std::unexpected{error.code()};
  }
}

bool start_thread(std::function<void()> work) {
  // The new thread inherits our signal mask, so block everything while creating it.
  sigset_t every{};
  sigset_t before{};
  sigfillset(&every);
  pthread_sigmask(SIG_SETMASK, &every, &before);
  auto thread = make_thread([work = std::move(work)](const std::stop_token&) { work(); });
  if (thread) thread->detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return thread.has_value();
}

}  // namespace duckduckgoose::os
