#pragma once

#include <utility>
#include <vector>

#include "raft/message.hpp"
#include "wire/describe.hpp"

/// The JSON form of the core's types. Keys appear in member order. If a type's JSON is shaped
/// differently from its struct, a specialisation of JsonMapping converts between the two.
namespace duckduckgoose {

BOOST_DESCRIBE_STRUCT(Incarnation, (), (id, starts, nonce))
BOOST_DESCRIBE_STRUCT(ConfigVersion, (), (term, version))
BOOST_DESCRIBE_STRUCT(Member, (), (id, address, may_lead))
BOOST_DESCRIBE_ENUM(RemovedBy, operator_, upkeep)
BOOST_DESCRIBE_STRUCT(RemovedNode, (), (id, by))
BOOST_DESCRIBE_STRUCT(DisabledName, (), (name, since, because, delay, after))
BOOST_DESCRIBE_STRUCT(Limits, (), (voters, replace_after, shrink_after))
BOOST_DESCRIBE_ENUM(ReleaseReason, handover, stopped, removed, unhealthy, command_failed,
                    command_ended, keeper_silent, keeper_dead, lease_ran_low, lost_election, dead)
BOOST_DESCRIBE_STRUCT(Release, (), (incarnation, term, reason, successor, proof))
BOOST_DESCRIBE_ENUM(CauseCode, none_yet, founded, handover, proof_of_death, promise_ran_out,
                    lost_majority, newer_term)
BOOST_DESCRIBE_STRUCT(Cause, (), (code, previous, release, quiet, heard, of, electors))
BOOST_DESCRIBE_STRUCT(Heartbeat, (), (round, promise, cause))
BOOST_DESCRIBE_ENUM(HeartbeatRefusal, term_is_old, incarnation_was_released)
BOOST_DESCRIBE_STRUCT(HeartbeatReply, (), (round, refused, aside))
BOOST_DESCRIBE_STRUCT(VoteRequest, (), (pre, asked, round, promise, release))
BOOST_DESCRIBE_ENUM(Ballot, granted, candidate_is_no_voter, candidate_may_not_lead,
                    voter_is_no_voter, term_is_old, configuration_is_old, incarnation_was_released,
                    promised_to_another, restarted, vote_is_given)
BOOST_DESCRIBE_STRUCT(VoteReply, (), (pre, asked, round, ballot))
BOOST_DESCRIBE_STRUCT(Notice, (), (leader, cause))
BOOST_DESCRIBE_ENUM(Refusal, other_cluster, other_node, old_incarnation, clone, old_copy, term_jump)
BOOST_DESCRIBE_STRUCT(Rejected, (), (refusal))

namespace wire::json {

template <>
inline constexpr bool is_lenient<Cause> = true;
template <>
inline constexpr std::optional<CauseCode> enum_fallback<CauseCode>{CauseCode::none_yet};

/// The JSON shape of a Configuration. `term` and `version` of Configuration::stamp are top-level
/// keys here, not a nested object.
struct ConfigurationJson {
  Term term;
  std::uint64_t version = 0;
  std::uint64_t token_base = 0;
  Duration promise{0};
  Limits limits;
  std::vector<Member> members;
  std::vector<RemovedNode> removed;
  std::vector<DisabledName> disabled;
};
BOOST_DESCRIBE_STRUCT(ConfigurationJson, (),
                      (term, version, token_base, promise, limits, members, removed, disabled))
static_assert(arity<Configuration>() == 7);
template <>
inline constexpr bool omit_if_default<&ConfigurationJson::disabled> = true;
template <>
inline constexpr bool omit_if_default<&DisabledName::because> = true;
template <>
inline constexpr bool omit_if_default<&DisabledName::delay> = true;

/// The JSON of a Configuration is a ConfigurationJson.
template <>
struct JsonMapping<Configuration> {
  using Shape = ConfigurationJson;
  static Shape to_shape(const Configuration& it) {
    return {it.stamp.term, it.stamp.version, it.token_base, it.promise,
            it.limits,     it.members,       it.removed,    it.disabled};
  }
  static Configuration from_shape(Shape shape) {
    return {.stamp = {shape.term, shape.version},
            .token_base = shape.token_base,
            .promise = shape.promise,
            .limits = shape.limits,
            .members = std::move(shape.members),
            .removed = std::move(shape.removed),
            .disabled = std::move(shape.disabled)};
  }
};

}  // namespace wire::json
}  // namespace duckduckgoose
