#pragma once

#include "fake/world.hpp"
#include "net/loop.hpp"

namespace duckduckgoose::net {

/// One process of a fake world.
struct Loop::Impl {
  explicit Impl(fake::ProcessId id) : process{id} {}

  fake::ProcessId process;
  std::function<void(int)> on_signal;
  wire::Histogram delays;
  bool is_stopped = false;
};

}  // namespace duckduckgoose::net
