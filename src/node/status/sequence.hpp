#pragma once

#include <cstdint>

#include "wire/status.hpp"

namespace duckduckgoose::node {

/// Numbers the states that a node has shown. If a client gets the same number twice, nothing has
/// changed for it.
class StatusSequence {
 public:
  /// The number of this state. It is one higher than the last one if the state says anything else.
  /// Times do not count, and neither do `cause` and `trouble`, which have times in them.
  [[nodiscard]] std::uint64_t number_of(wire::Status state);

 private:
  wire::Status last_;
  std::uint64_t number_ = 0;
};

}  // namespace duckduckgoose::node
