#pragma once

#include "wire/described_names.hpp"
#include "wire/runner_status.hpp"

/// The JSON form of a runner's state.
namespace duckduckgoose::wire {

BOOST_DESCRIBE_STRUCT(RunnerStatus, (),
                      (name, state, why, state_ms, fingerprints, cordoned, unready, stranded,
                       unhealthy_token, abandoned_token, stop_failed, delay, units, gave_up,
                       vip_unusable, command_alive, failed_token, left_token, returned_token, stays,
                       work_ms))

namespace json {

template <>
inline constexpr std::string_view json_key<&RunnerStatus::fingerprints> = "job";
template <>
inline constexpr bool omit_if_default<&RunnerStatus::why> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::fingerprints> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::cordoned> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::unready> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::stranded> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::stop_failed> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::units> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::gave_up> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::vip_unusable> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::command_alive> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::stays> = true;
template <>
inline constexpr bool omit_if_default<&RunnerStatus::work_ms> = true;

}  // namespace json

}  // namespace duckduckgoose::wire
