#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "jobs/job_table.hpp"
#include "names/messages.hpp"
#include "names/runner_protocol.hpp"
#include "wire/describe.hpp"

/// The JSON form of the messages by which nodes ask the goose for services ("names", see `run
/// --name`).
namespace duckduckgoose::names {

BOOST_DESCRIBE_ENUM(ClaimState, runs, leaves, waits, over)
BOOST_DESCRIBE_ENUM(CarrierState, up, just_up, just_down, down)
BOOST_DESCRIBE_STRUCT(DelayList, (), (version, names))
BOOST_DESCRIBE_STRUCT(Echo, (), (confirms, own_delay))
BOOST_DESCRIBE_STRUCT(Claim, (),
                      (name, is, token, priority, frees_vip, stop, failed, delay, stopped, blocks,
                       link, cordoned, last_resort, keeps_vip, lapsed, flaky, unchecked, dampened,
                       default_delay, echo, vips))
BOOST_DESCRIBE_ENUM(ServiceState, unknown, waiting, starting, running, failing, stopping, aside,
                    stopped, failed)
BOOST_DESCRIBE_STRUCT(Grant, (), (name, token, late, after_lapse, delayed))
BOOST_DESCRIBE_STRUCT(OtherTurn, (), (name, token))
BOOST_DESCRIBE_STRUCT(RenewResponse, (), (number, lasts, yours, end, promise, elsewhere, away))

}  // namespace duckduckgoose::names

namespace duckduckgoose::jobs {

BOOST_DESCRIBE_ENUM(JobVerdict, unconfirmed, stale, waiting, running, start, finished, abandoned,
                    skipped, refused)
BOOST_DESCRIBE_STRUCT(JobRequest, (),
                      (number, name, invocation, period, age, clock, run, token, exit_code, lasted,
                       now, service, start_error, killed, service_down, after, previous, node,
                       address))
BOOST_DESCRIBE_STRUCT(JobResponse, (),
                      (number, verdict, clock, run, attempt, why, age, address, exit_code, early,
                       quiet, yields))
[[nodiscard]] std::optional<std::string> validate(const JobRequest& request);

}  // namespace duckduckgoose::jobs

namespace duckduckgoose::wire {

/// The JSON shape of a names::RenewRequest. Exactly one of two keys is set: `list`, the node's
/// claims, or `as`, the number of an earlier request whose list is still valid.
struct RenewRequestJson {
  std::uint64_t number = 0;
  Term term;
  std::optional<std::uint64_t> as;
  std::optional<std::vector<names::Claim>> list;
};
BOOST_DESCRIBE_STRUCT(RenewRequestJson, (), (number, term, as, list))
static_assert(json::arity<names::RenewRequest>() == 4);

[[nodiscard]] inline std::optional<std::string> validate(const RenewRequestJson& shape) {
  if (shape.as.has_value() != shape.list.has_value()) return {};
  return R"(exactly one of the keys "as" and "list" must be present)";
}

/// A claim with `last_resort` set is sent with the state `over`, because a node might ignore the
/// key `last_resort` and would mistake a machine that reports `waits` for an ordinary spare.
[[nodiscard]] constexpr names::ClaimState state_to_send(names::ClaimState is, bool last_resort) {
  return last_resort && is == names::ClaimState::waits ? names::ClaimState::over : is;
}
/// Reverses state_to_send() in a Claim or a RunnerRequest that was received.
constexpr void decode_last_resort(auto& it) {
  it.last_resort = it.last_resort && it.is == names::ClaimState::over && !it.blocks;
  if (it.last_resort) it.is = names::ClaimState::waits;
}

namespace json {

template <>
inline constexpr bool omit_if_default<&names::Claim::priority> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::frees_vip> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::stop> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::failed> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::delay> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::stopped> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::blocks> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::link> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::cordoned> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::last_resort> = true;
template <>
inline constexpr std::optional<names::CarrierState> enum_fallback<names::CarrierState>{
    names::CarrierState::up};
template <>
inline constexpr std::optional<names::ServiceState> enum_fallback<names::ServiceState>{
    names::ServiceState::unknown};
template <>
inline constexpr bool omit_if_default<&names::Claim::keeps_vip> = true;
template <>
inline constexpr bool omit_if_default<&names::RenewResponse::promise> = true;
template <>
inline constexpr bool omit_if_default<&names::Grant::late> = true;
template <>
inline constexpr bool omit_if_default<&names::RenewResponse::end> = true;
template <>
inline constexpr bool omit_if_default<&names::RenewResponse::elsewhere> = true;
template <>
inline constexpr bool omit_if_default<&names::RenewResponse::away> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::flaky> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::unchecked> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::dampened> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::default_delay> = true;
template <>
inline constexpr bool omit_if_default<&names::Claim::vips> = true;
template <>
inline constexpr bool omit_if_default<&names::Grant::after_lapse> = true;
template <>
inline constexpr bool omit_if_default<&names::Grant::delayed> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobRequest::node> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobRequest::now> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobRequest::service> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobRequest::killed> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobRequest::service_down> = true;
template <>
inline constexpr std::string_view json_key<&jobs::JobResponse::age> = "age_us";
template <>
inline constexpr bool omit_if_default<&jobs::JobResponse::address> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobResponse::early> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobResponse::quiet> = true;
template <>
inline constexpr bool omit_if_default<&jobs::JobResponse::yields> = true;

/// The JSON of a RenewRequest is a RenewRequestJson.
template <>
struct JsonMapping<names::RenewRequest> {
  using Shape = RenewRequestJson;
  static Shape to_shape(const names::RenewRequest& it) {
    Shape shape{it.number, it.term, it.as, std::nullopt};
    if (it.as) return shape;
    for (names::Claim& claim : shape.list.emplace(it.list)) {
      claim.is = state_to_send(claim.is, claim.last_resort);
      if (claim.last_resort && !claim.token) claim.token = Token{0};  // `over` must have a token
    }
    return shape;
  }
  static names::RenewRequest from_shape(Shape shape) {
    std::vector<names::Claim> list = std::move(shape.list).value_or(std::vector<names::Claim>{});
    for (names::Claim& claim : list) {
      decode_last_resort(claim);
      if (claim.last_resort && claim.token == Token{0}) claim.token.reset();
    }
    return {shape.number, shape.term, shape.as, std::move(list)};
  }
};

}  // namespace json
}  // namespace duckduckgoose::wire
