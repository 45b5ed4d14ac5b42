#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "names/name_agent.hpp"
#include "names/name_allocator.hpp"

namespace duckduckgoose::names {

using namespace std::chrono_literals;

inline Instant at(Duration since) { return Instant{1h + since}; }

inline constexpr Duration promise = 1s;
inline constexpr Term term{4};
inline constexpr ClusterId cluster{9};
/// The first two tokens of a tenure that has the token 1004 and configuration version 7.
inline constexpr Token first{1011001};
inline constexpr Token second{1011002};

inline Incarnation node(std::uint64_t id, std::uint64_t starts = 1) {
  return {.id = {id}, .starts = starts};
}

inline Claim waits(std::string name, std::optional<Token> last = {},
                   std::uint8_t priority = priority_default) {
  return {.name = std::move(name), .is = ClaimState::waits, .token = last, .priority = priority};
}
inline Claim runs(std::string name, Token token) {
  return {.name = std::move(name), .is = ClaimState::runs, .token = token};
}
inline Claim leaves(std::string name, Token token) {
  return {.name = std::move(name), .is = ClaimState::leaves, .token = token};
}
inline Claim over(std::string name, Token token) {
  return {.name = std::move(name), .is = ClaimState::over, .token = token};
}

/// Formats a response, for example "mail 1011001, web 1011002 late, end mail". Empty if it lists no
/// names.
inline std::string words(const RenewResponse& answer) {
  std::string text;
  const auto add = [&text](const std::string& more) { text += (text.empty() ? "" : ", ") + more; };
  for (const Grant& it : answer.yours) {
    add(it.name + " " + std::to_string(it.token.value) + (it.late ? " late" : "") +
        (it.delayed ? " delayed" : ""));
  }
  for (const std::string& it : answer.end) add("end " + it);
  return text;
}

}  // namespace duckduckgoose::names
