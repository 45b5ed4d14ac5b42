#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>

#include "node/http/reach_probe.hpp"
#include "node/http/status_endpoints.hpp"

namespace duckduckgoose::node {

/// Serves GET /peers/ID/status, /peers/ID/history and /peers/ID/names by querying the node ID over
/// its link. `status --all` needs this for a node that it cannot dial, such as one behind NAT.
/// GET /peers/ID/reach/VOTER runs a ReachProbe on the node ID, which can also be this node.
class StatusRelay {
 public:
  StatusRelay(const StatusInputs& inputs, Peers& peers, StatusEndpoints& status, NameFinder& finder)
      : inputs_{inputs}, peers_{peers}, status_{status}, finder_{finder} {}
  StatusRelay(const StatusRelay&) = delete;
  StatusRelay& operator=(const StatusRelay&) = delete;

  /// Forwards a client's request to the node that its path names.
  void forward(const net::Request& request, net::Responder responder);

  /// True if `call` is a request that another node has forwarded with forward(), or is for
  /// `brief_target`.
  [[nodiscard]] static bool is_relayed(const wire::Call& call);
  /// Responds to a call for which is_relayed() is true.
  void serve(const wire::Call& call, OnResult on_result);

  static constexpr std::string_view path = "/peers/";
  /// The target with which the goose asks a member for StatusEndpoints::brief_status().
  static constexpr std::string_view brief_target = "/local/brief";

 private:
  /// Requests beyond this limit are refused with 503, so that they cannot use up Peers::calls_max.
  static constexpr std::size_t pending_max = 256;
  /// The maximum number of probes that this node runs at the same time.
  static constexpr std::size_t probes_max = 32;
  /// How long the other node has to respond, not counting the time for a probe.
  static constexpr Duration response_timeout = std::chrono::seconds{2};

  struct Pending {
    net::Responder responder;
    Peers::CallId call = 0;
    net::Timer timer;  ///< Fires after `response_timeout`.
  };
  void finish(std::uint64_t number, std::optional<wire::Reply> reply);
  void probe(NodeId id, OnResult on_result);

  const StatusInputs& inputs_;
  Peers& peers_;
  StatusEndpoints& status_;
  NameFinder& finder_;
  std::map<std::uint64_t, Pending> pending_;
  std::list<ReachProbe> probes_;
  std::uint64_t last_number_ = 0;
};

}  // namespace duckduckgoose::node
