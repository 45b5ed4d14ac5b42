#pragma once

#include "wire/describe.hpp"
#include "wire/history.hpp"
#include "wire/status.hpp"

/// The JSON form of the types that describe the goose. Several HTTP responses share them.
namespace duckduckgoose::wire {

BOOST_DESCRIBE_ENUM(Mode, goose, duck)
BOOST_DESCRIBE_STRUCT(GooseIdentity, (), (id, address))
BOOST_DESCRIBE_STRUCT(GooseStatus, (), (id, address, since, heard_ms))
BOOST_DESCRIBE_STRUCT(Lapse, (), (name, token, at, gap_ms, needed_promise_ms))

template <>
inline constexpr bool json::null_if_none<GooseStatus> = true;

}  // namespace duckduckgoose::wire
