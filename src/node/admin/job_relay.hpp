#pragma once

#include "node/admin/leader_forwarder.hpp"

namespace duckduckgoose::node {

/// Passes the requests of this machine's `only --job` processes to the goose.
class JobRelay {
 public:
  JobRelay(const StatusInputs& inputs, LeaderForwarder& forwarder)
      : inputs_{inputs}, forwarder_{forwarder} {}

  using OnResponse = std::function<void(const jobs::JobResponse&)>;
  void forward(jobs::JobRequest request, const OnResponse& on_response);
  /// Must be called when an invocation has exited.
  void report_missed(const std::string& name);
  /// Must be called when there is a new goose.
  void report_all_missed();

 private:
  /// A request that no goose has assigned to a run. If its invocation gives up, the goose is told
  /// later, so that it can show the run as missed.
  struct Unassigned {
    jobs::JobRequest request;
    Instant started_at;
    bool has_exited = false;
  };

  void send(const jobs::JobRequest& request, const OnResponse& on_response);

  const StatusInputs& inputs_;
  LeaderForwarder& forwarder_;
  std::map<std::string, Unassigned> unassigned_;
};

}  // namespace duckduckgoose::node
