#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "names/messages.hpp"
#include "names/runner_protocol.hpp"
#include "wire/describe.hpp"

/// The JSON form of the messages by which nodes ask the goose for services ("names", see `run
/// --name`).
namespace duckduckgoose::names {

BOOST_DESCRIBE_ENUM(ClaimState, runs, leaves, waits, over)
BOOST_DESCRIBE_STRUCT(Claim, (),
                      (name, is, token, priority, frees_vip, stop, failed, delay, stopped, blocks))
BOOST_DESCRIBE_ENUM(ServiceState, unknown, waiting, starting, running, failing, stopping, aside,
                    stopped, failed)
BOOST_DESCRIBE_STRUCT(Grant, (), (name, token, late))
BOOST_DESCRIBE_STRUCT(RenewResponse, (), (number, lasts, yours, end))

}  // namespace duckduckgoose::names

namespace duckduckgoose::wire {

/// The JSON shape of a names::RenewRequest. Exactly one of two keys is set: `list`, the node's
/// claims, or `as`, the number of an earlier request whose list is still valid.
struct RenewRequestText {
  std::uint64_t number = 0;
  Term term;
  std::optional<std::uint64_t> as;
  std::optional<std::vector<names::Claim>> list;
};
BOOST_DESCRIBE_STRUCT(RenewRequestText, (), (number, term, as, list))
static_assert(json::arity<names::RenewRequest>() == 4);

[[nodiscard]] inline std::optional<std::string> flaw_in(const RenewRequestText& text) {
  if (text.as.has_value() != text.list.has_value()) return {};
  return "has either as or list";
}

namespace json {

template <>
inline constexpr bool mostly_usual<&names::Claim::priority> = true;
template <>
inline constexpr bool mostly_usual<&names::Claim::frees_vip> = true;
template <>
inline constexpr bool mostly_usual<&names::Claim::stop> = true;
template <>
inline constexpr bool mostly_usual<&names::Claim::failed> = true;
template <>
inline constexpr bool mostly_usual<&names::Claim::delay> = true;
template <>
inline constexpr bool mostly_usual<&names::Claim::stopped> = true;
template <>
inline constexpr bool mostly_usual<&names::Claim::blocks> = true;
template <>
inline constexpr std::optional<names::ServiceState> unknown_word<names::ServiceState>{
    names::ServiceState::unknown};
template <>
inline constexpr bool mostly_usual<&names::Grant::late> = true;
template <>
inline constexpr bool mostly_usual<&names::RenewResponse::end> = true;

/// The JSON of a RenewRequest is a RenewRequestText.
template <>
struct Mirror<names::RenewRequest> {
  using Text = RenewRequestText;
  static Text text_of(const names::RenewRequest& it) {
    return {it.number, it.term, it.as, it.as ? std::nullopt : std::optional{it.list}};
  }
  static names::RenewRequest value_of(Text text) {
    return {text.number, text.term, text.as,
            std::move(text.list).value_or(decltype(names::RenewRequest::list){})};
  }
};

}  // namespace json
}  // namespace duckduckgoose::wire
