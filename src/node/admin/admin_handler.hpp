#pragma once

#include <span>

#include "node/admin/cordons.hpp"
#include "node/admin/membership_changes.hpp"
#include "node/admin/name_requests.hpp"
#include "node/admin/settings_changes.hpp"

namespace duckduckgoose::node {

/// Handles administrative requests on the goose, dispatching each through the table of operations.
/// If this node is not the goose, or stops being the goose before the change takes effect, the
/// response is not_goose() or goose_was_lost().
class AdminHandler {
 public:
  /// `me` provides the hello (the first frame of a link) for the nodes that this node invites.
  AdminHandler(const StatusInputs& inputs, Engine& engine, Peers& peers, NameGranter& granter,
               const ThisNode& me);

  /// A type of request that only the goose can perform.
  struct Operation {
    std::string_view method;
    std::string_view path;  ///< A pattern for path_matches().
    /// Validates the request body and prepares the request for the goose. It runs on the node that
    /// the client contacted, whose state is `mine`, and returns the validation error, if any. Null:
    /// the request is internal, and clients cannot send it directly.
    std::optional<wire::WireError> (*prepare)(AdminRequest& request, const Record& mine);
    /// Runs on the goose.
    void (*perform)(AdminHandler& handler, const AdminRequest& request, OnResult on_result);
  };
  /// Api builds its routes to the goose from this table.
  [[nodiscard]] static std::span<const Operation> operations();

  /// Performs a request received over HTTP or forwarded by a duck. Responds with 404 if no
  /// operation matches.
  void perform(const AdminRequest& request, OnResult on_result);

  /// Responds to each request whose change has taken effect. Call this after each step of the core,
  /// and when a node connects.
  void complete_pending();

 private:
  void confirm(OnResult on_result);

  /// Requests beyond this limit are refused with 503.
  static constexpr std::size_t pending_max = 256;

  const StatusInputs& inputs_;
  AdminContext node_;
  MembershipChanges members_;
  Handover handover_{node_};
  Cordons cordons_{node_, handover_};
  SettingsChanges settings_;
  NameRequests names_;
};

/// The prefix of path patterns that can refer to a single name. See path_matches().
inline constexpr std::string_view name_pattern = "/names/NAME";

/// True if `path` matches `pattern`. The prefix `name_pattern` is optional and stands for any name,
/// so "/names/NAME/status" matches both "/names/mail/status" and "/status". A pattern that ends
/// with a slash, such as "/members/", matches all longer paths that begin with it.
[[nodiscard]] bool path_matches(std::string_view pattern, std::string_view path);

}  // namespace duckduckgoose::node
