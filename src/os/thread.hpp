#pragma once

#include <functional>

namespace duckduckgoose::os {

/// Runs `work` in a new detached thread: the process does not wait for the thread, even at exit.
/// The thread gets no signals, because the event loop handles them. Returns false if the thread
/// cannot be created.
[[nodiscard]] bool start_thread(std::function<void()> work);

}  // namespace duckduckgoose::os
