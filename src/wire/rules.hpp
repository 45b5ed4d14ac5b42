#pragma once

#include <optional>
#include <string>

#include "names/messages.hpp"
#include "names/runner_protocol.hpp"
#include "raft/message.hpp"
#include "wire/frame.hpp"
#include "wire/request.hpp"

/// Validates external values once their JSON shape has been checked. The rest of the program relies
/// on these checks and does not repeat them. Each function returns a message with the violated rule
/// and the value, or none if the value is valid.
namespace duckduckgoose::wire {

[[nodiscard]] std::optional<std::string> validate(const Member& member);
[[nodiscard]] std::optional<std::string> validate(const Limits& limits);
[[nodiscard]] std::optional<std::string> validate(const DisabledName& disabled);
[[nodiscard]] std::optional<std::string> validate(const Configuration& config);
[[nodiscard]] std::optional<std::string> validate(const Cause& cause);
[[nodiscard]] std::optional<std::string> validate(const Heartbeat& heartbeat);
[[nodiscard]] std::optional<std::string> validate(const VoteRequest& request);

[[nodiscard]] std::optional<std::string> validate(const ProtocolRange& protocol);
[[nodiscard]] std::optional<std::string> validate(const Founding& founding);
[[nodiscard]] std::optional<std::string> validate(const Hello& hello);
[[nodiscard]] std::optional<std::string> validate(const Welcome& welcome);
[[nodiscard]] std::optional<std::string> validate(const Invite& invite);
[[nodiscard]] std::optional<std::string> validate(const Call& call);
[[nodiscard]] std::optional<std::string> validate(const Reply& reply);
[[nodiscard]] std::optional<std::string> validate(const Unsupported& unsupported);
[[nodiscard]] std::optional<std::string> validate(const UnknownFrame& unknown);

[[nodiscard]] std::optional<std::string> validate(const names::Claim& claim);
[[nodiscard]] std::optional<std::string> validate(const names::DelayList& list);
[[nodiscard]] std::optional<std::string> validate(const names::RenewRequest& request);
[[nodiscard]] std::optional<std::string> validate(const names::Grant& grant);
[[nodiscard]] std::optional<std::string> validate(const names::OtherTurn& turn);
[[nodiscard]] std::optional<std::string> validate(const names::RenewResponse& response);
[[nodiscard]] std::optional<std::string> validate(const names::RunnerHello& hello);
[[nodiscard]] std::optional<std::string> validate(const names::NodeHello& hello);
[[nodiscard]] std::optional<std::string> validate(const names::Problem& problem);

[[nodiscard]] std::optional<std::string> validate(const InviteRequest& request);
[[nodiscard]] std::optional<std::string> validate(const HandoverRequest& request);
[[nodiscard]] std::optional<std::string> validate(const CordonRequest& request);
[[nodiscard]] std::optional<std::string> validate(const DisableRequest& request);
[[nodiscard]] std::optional<std::string> validate(const SettingsRequest& request);

}  // namespace duckduckgoose::wire
