#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "names/runner_protocol.hpp"
#include "node/admin/leader_forwarder.hpp"
#include "node/http/event_stream.hpp"

namespace duckduckgoose::node {

/// Finds out which machine has a name (a service of the user). If this machine has the name, this
/// node answers from its own knowledge. Otherwise it asks the goose.
class NameFinder {
 public:
  NameFinder(const StatusInputs& facts, LeaderForwarder& forwarder)
      : facts_{facts}, forwarder_{forwarder} {}

  using Names = std::expected<std::vector<wire::SharedName>, Result>;
  using OnNames = std::move_only_function<void(const Names& names)>;
  /// Calls `on_names` with all names, as the goose knows them at some moment after this call. The
  /// list also has the names for which a runner waits here in vain, for example because this
  /// machine is cordoned. The goose may not know those names.
  void list_all(OnNames on_names);

  /// Finds the status of a name, or the status of the cluster if `name` is empty.
  void find(const std::string& name, EventStream::OnStatus on_status);
  /// Works like find(), for the readers of events. An error, such as "no goose", becomes a status
  /// whose `cause` says why nobody knows where the name is. Only the error for too many waiting
  /// callers stays an error.
  void find_or_explain(const std::string& name, EventStream::OnStatus on_status);
  /// Finds out which machine has a name, as a text for a runner that waits for the name. `on_found`
  /// is not called if too many callers wait already.
  void describe_holder(const std::string& name,
                       std::function<void(names::RunnerResponse)> on_found);
  /// Calls `on_found` with a sentence if another active service has one of this runner's systemd
  /// units or virtual IPs.
  void find_conflict(wire::RunnerStatus runner, std::function<void(std::string)> on_found);

 private:
  void ask_goose(OnNames on_names);
  void ask_when_due();
  void ask();
  void read_page();
  void answered(const Names& names);

  const StatusInputs& facts_;
  LeaderForwarder& forwarder_;
  std::vector<OnNames> asking_;   ///< The callers for which a request to the goose is under way.
  std::vector<OnNames> waiting_;  ///< The callers that came later, and wait for the next request.
  wire::NamesPage so_far_;        ///< The names on the pages that the goose has sent so far.
  /// The error text if the goose runs an old version that does not support names. Otherwise empty.
  std::string why_none_;
  Instant asked_at_;  ///< When the last request to the goose began.
  net::Timer next_;   ///< Begins the next request to the goose.

  /// The shortest time between two requests of a duck to the goose. Any client may ask where names
  /// are, and each request makes the goose list all names. So one request serves all callers that
  /// wait.
  static constexpr Duration ask_every = std::chrono::milliseconds{50};
  /// The most callers that may wait. Further callers are refused with 503.
  static constexpr std::size_t waiting_max = 256;
};

}  // namespace duckduckgoose::node
