#pragma once

#include "node/admin/admin_context.hpp"
#include "node/status/status_view.hpp"

namespace duckduckgoose::node {

/// Handles the requests about names that only the goose can answer: listing, moving, disabling and
/// enabling services, and deciding whether a job runs.
class NameRequests {
 public:
  NameRequests(AdminContext& node, const StatusInputs& inputs, NameGranter& granter)
      : node_{node}, inputs_{inputs}, granter_{granter} {}

  void list(const AdminRequest& request, OnResult on_result);        ///< GET /names.
  void move(const AdminRequest& request, OnResult on_result);        ///< POST /names/NAME/handover.
  void disable(const AdminRequest& request, OnResult on_result);     ///< POST /names/NAME/disable.
  void enable(const AdminRequest& request, OnResult on_result);      ///< POST /names/NAME/enable.
  void list_jobs(const AdminRequest& request, OnResult on_result);   ///< GET /jobs.
  void decide_job(const AdminRequest& request, OnResult on_result);  ///< POST /jobs/request.

 private:
  struct MovingName {
    std::string name;
    NodeId from{};  ///< The node whose machine is giving up the name.
    /// The token with which the old machine holds the name.
    Token token{};
  };
  void run_once_names_known(std::function<void(OnResult)> action, OnResult on_result);
  [[nodiscard]] Result page_after(std::string_view name, const std::set<std::string>& only) const;
  void begin_move(const AdminRequest& request, OnResult on_result);
  void await_move(const MovingName& moving, Instant until, OnResult on_result);
  [[nodiscard]] std::optional<Duration> known_delay(const std::string& name) const;
  [[nodiscard]] std::optional<names::NameAllocator::View> view_of(const std::string& name) const;
  [[nodiscard]] std::optional<Result> disable_refusal(const std::string& name) const;
  void begin_disable(const AdminRequest& request, OnResult on_result);
  void await_stop(const std::string& name, Instant until, OnResult on_result);
  [[nodiscard]] std::string placement_text(const std::string& name,
                                           std::optional<NodeId> last) const;
  void begin_enable(const AdminRequest& request, OnResult on_result);

  static constexpr std::size_t deferred_max = 1024;  ///< The capacity of `deferred_`.

  AdminContext& node_;
  const StatusInputs& inputs_;
  NameGranter& granter_;
  /// Requests that are deferred because this node has just become the goose and does not yet know
  /// which machine holds which name. Unauthenticated callers can send them, so this queue has its
  /// own limit and cannot crowd out operators' requests.
  std::vector<std::pair<std::function<void(OnResult)>, OnResult>> deferred_;
  net::Timer deferred_timer_;  ///< Fires when the requests in `deferred_` can be handled.
};

}  // namespace duckduckgoose::node
