#pragma once

#include <expected>
#include <functional>
#include <stop_token>
#include <system_error>
#include <thread>

namespace duckduckgoose::os {

/// Constructs a std::jthread, but returns an error instead of throwing it, for example when the
/// thread limit has been reached.
[[nodiscard]] std::expected<std::jthread, std::error_code> make_thread(
    std::function<void(std::stop_token)> work);

/// Runs `work` in a detached thread, which the process does not wait for even at exit. Signals are
/// blocked in the thread, because the event loop handles them. Returns false if the thread cannot
/// be created.
[[nodiscard]] bool start_thread(std::function<void()> work);

}  // namespace duckduckgoose::os
