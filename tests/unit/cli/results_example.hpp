#pragma once

#include <string>
#include <utility>

#include "cli/doctor/probes.hpp"

/// Responses from three healthy nodes, for the tests of `status --all`.
namespace duckduckgoose::cli::test {

inline constexpr NodeId a{0xa1b2c3d4e5f60718};
inline constexpr NodeId b{0xb1b2c3d4e5f60718};
inline constexpr NodeId c{0xc1b2c3d4e5f60718};

inline wire::MemberStatus member(NodeId id, std::string address) {
  return {.id = id,
          .address = std::move(address),
          .voter = true,
          .mode = id == b ? wire::Mode::goose : wire::Mode::duck,
          .connected = true,
          .version = "0.2.0"};
}

inline ProbedNode answer(NodeId id, const std::string& address) {
  wire::Status status;
  status.id = id;
  status.address = address;
  status.cluster_id = ClusterId{7};
  status.mode = id == b ? wire::Mode::goose : wire::Mode::duck;
  status.role = id == b ? wire::NodeRole::leader : wire::NodeRole::follower;
  status.token = Token{1795478400123};
  status.goose = wire::GooseStatus{.id = b, .address = "b:4001"};
  status.members = {member(a, "a:4001"), member(b, "b:4001"), member(c, "c:4001")};
  status.voters = status.voters_connected = 3;
  status.tolerates = 1;
  status.cause = "a:4001 handed over to b:4001";
  status.cause_code = "handover";
  status.since_ms = 48000;
  status.promise_ms = 1000;
  status.containment = "cgroup";
  status.fingerprints = {{"command=3f2a", "vip=10.0.0.5"}};
  status.secure = true;
  status.version = "0.2.0";
  return {.id = id,
          .address = address,
          .body = "{}\n",
          .status = std::move(status),
          .clock_offset = Duration{0}};
}

/// A healthy cluster in which node b is the goose and node a was queried first.
inline ProbeResults three_nodes() {
  return {.nodes = {answer(a, "a:4001"), answer(b, "b:4001"), answer(c, "c:4001")}, .seed = a};
}

inline void silence(ProbedNode& node, QueryError silence, std::string error) {
  node.error_kind = silence;
  node.error = std::move(error);
  node.status.reset();
  node.clock_offset.reset();
}

}  // namespace duckduckgoose::cli::test
