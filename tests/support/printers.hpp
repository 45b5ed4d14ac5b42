#pragma once

// Makes GoogleTest print ids, terms, tokens and times as numbers instead of bytes. All tests get
// this file through their precompiled header. It only declares the types, so that a change in src/
// does not rebuild that header.

#include <chrono>
#include <ostream>

namespace duckduckgoose {

template <class Tag>
struct StrongInt;
struct CoreClock;

template <class Tag>
void PrintTo(const StrongInt<Tag>& number, std::ostream* out) {
  *out << number.value;
}

template <class Unit>
void PrintTo(const std::chrono::time_point<CoreClock, Unit>& instant, std::ostream* out) {
  *out << "at " << instant.time_since_epoch();
}

}  // namespace duckduckgoose
