#pragma once

#include "scene.hpp"

/// Test fixtures for a goose and for a node. In each, the test plays the other side.
namespace duckduckgoose::names {

inline constexpr std::uint64_t version = 7;
inline constexpr Token earlier{1009003};  ///< A token issued by the previous goose.

/// A goose that was elected at 0 s and continuously renews its lease.
class Goose {
 public:
  /// Delivers a request, and returns the immediate response as text, or "-" if there is none.
  std::string ask(Duration now, const Incarnation& from, std::vector<Claim> list) {
    take(now, from, std::move(list));
    return told(from, effects(now));
  }

  void take(Duration now, const Incarnation& from, std::vector<Claim> list,
            Transport way = Transport::own_frame) {
    allocator.on_request(at(now), from, {.number = ++number, .term = term, .list = std::move(list)},
                         way);
  }

  NameAllocator::Effects effects(Duration now) {
    return allocator.effects(at(now), authority(now));
  }

  static std::string told(const Incarnation& to, const NameAllocator::Effects& orders) {
    for (const auto& it : orders.responses) {
      if (it.to == to) return words(it.response);
    }
    return "-";
  }

  [[nodiscard]] std::optional<GrantAuthority> authority(Duration now) const {
    if (!may_answer) return {};
    return GrantAuthority{.lease_end = at(now + lease),
                          .promise = its_promise,
                          .version = its_version,
                          .disabled = disabled,
                          .confirmed_at = at(now),
                          .voters = voters,
                          .links = links};
  }

  NameAllocator allocator{{.who = node(1), .term = term, .token = Token{1004}}, promise, at(0s)};
  std::uint64_t number = 0;
  Duration lease = 900ms;
  Duration its_promise = promise;
  std::uint64_t its_version = version;
  bool may_answer = true;
  std::vector<DisabledName> disabled;
  std::vector<Member> voters;
  std::vector<LinkedPeer> links;
};

inline constexpr RunnerId r1{1};
inline constexpr RunnerId r2{2};

/// Formats claims as the goose interprets them, for example "mail waits 1011001".
inline std::string words(const std::vector<Claim>& list) {
  std::string text;
  for (const Claim& it : list) {
    const auto* const is = it.is == ClaimState::runs     ? " runs"
                           : it.is == ClaimState::leaves ? " leaves"
                           : it.is == ClaimState::waits  ? " waits"
                                                         : " over";
    text += (text.empty() ? "" : ", ") + it.name + is;
    if (it.token) text += " " + std::to_string(it.token->value);
    if (it.stopped && it.delay > 0s) text += " stopped";
    if (it.blocks) text += " blocks";
  }
  return text;
}

/// A node's NameAgent. The test plays its runners and the goose.
class Node {
 public:
  explicit Node(std::uint64_t starts = 1)
      : agent({.starts = starts, .cluster = cluster, .promise = promise}, at(0s)) {}

  void attach(Duration now, RunnerId runner, const std::string& name = "mail") {
    EXPECT_TRUE(agent.attach(at(now), runner, name, priority_default, delay));
  }
  /// The runner reports that it is waiting, and that its turn with the token `last` has ended.
  RunnerResponse wait(Duration now, RunnerId runner, std::optional<Token> last = {}) {
    return agent.on_request(at(now), runner,
                            {.number = ++number, .token = last, .cluster_id = cluster});
  }
  RunnerResponse run(Duration now, RunnerId runner, Token token, Duration left = 1s) {
    return agent.on_request(at(now), runner,
                            {.number = ++number,
                             .is = ClaimState::runs,
                             .token = token,
                             .cluster_id = cluster,
                             .left = left});
  }
  /// The claims that the node sends to the goose, as text, or "-" if it sends no request.
  std::string ask(Duration now, Term goose = term) {
    request = agent.request(at(now), goose, Transport::heartbeat);
    if (!request) return "-";
    return request->as ? "as before" : words(request->list);
  }
  /// Delivers the goose's response to the last request.
  void read(Duration now, std::vector<Grant> yours, std::vector<std::string> end = {}) {
    agent.on_response(at(now), {request->number, 2 * promise, std::move(yours), std::move(end)});
  }
  /// Attaches the runner r1, which waits for `mail`, and sends its claim to the goose.
  void request_name(Duration now) {
    attach(now, r1);
    wait(now, r1);
    ask(now);
  }
  /// Makes the runner r1 the holder of `mail` under the token `first`, as seen by both sides.
  void hold(Duration now) {
    request_name(now);
    read(now, {{"mail", first}});
    EXPECT_EQ(wait(now, r1).token, first);
    ask(now);
    read(now, {{"mail", first}});
  }

  NameAgent agent;
  Duration delay{0};  ///< The takeover delay of runners that attach from now on.
  std::optional<RenewRequest> request;
  std::uint64_t number = 0;
};

}  // namespace duckduckgoose::names
