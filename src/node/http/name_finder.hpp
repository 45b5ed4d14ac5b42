#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "names/runner_protocol.hpp"
#include "node/admin/leader_forwarder.hpp"
#include "node/http/event_stream.hpp"
#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// Finds out on which machines names are. The node whose machine has a name knows it by itself, so
/// it needs no goose. All others ask the goose of the cluster.
class NameFinder {
 public:
  using GetStatusInputs = std::function<StatusInputs()>;
  NameFinder(GetStatusInputs facts, LeaderForwarder& forwarder);

  using Names = std::expected<std::vector<wire::SharedName>, Result>;
  using OnNames = std::move_only_function<void(const Names& names)>;
  /// Calls `on_names` with all names, as the goose knows them at some moment after this call.
  void ask_goose(OnNames on_names);

  /// Finds the status of a name, or that of the cluster if `name` is empty.
  void find(const std::string& name, EventStream::OnStatus on_status);
  /// The same for the readers of events. While there is no goose, they hear that nobody knows where
  /// the name is.
  void find_or_say_why_not(const std::string& name, EventStream::OnStatus on_status);
  /// The same in words, for a program that waits for the name. Not called if too many others ask.
  void tell_place(const std::string& name, std::function<void(names::RunnerResponse)> on_found);

 private:
  void ask_when_due();
  void ask();
  void read_page();
  void answered(const Names& names);

  GetStatusInputs facts_;
  LeaderForwarder& forwarder_;
  std::vector<OnNames> asking_;   ///< For these callers the goose is being asked.
  std::vector<OnNames> waiting_;  ///< They came after that question, so the next one is for them.
  wire::NamesPage so_far_;        ///< The pages that the goose has sent.
  /// Why the goose gives no names: it is of an older release. Empty: it gives them.
  std::string why_none_;
  Instant asked_at_;
  net::Timer next_;  ///< Until the next question.

  /// Everybody may ask where names are, and each question costs the goose a look at all names. So
  /// one question is for all callers that come in the same turn of the loop, and a duck does not
  /// ask more often than this.
  static constexpr Duration ask_every = std::chrono::milliseconds{50};
  static constexpr std::size_t waiting_max = 256;
};

}  // namespace duckduckgoose::node
