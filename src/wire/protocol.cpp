#include "wire/frame.hpp"

namespace duckduckgoose::wire {

// This function has its own file so that tests/compat can link a node that speaks other versions.
ProtocolRange supported_protocol() { return {.min = 1, .max = 2}; }

}  // namespace duckduckgoose::wire
