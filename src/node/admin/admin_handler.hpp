#pragma once

#include <span>

#include "node/admin/cordons.hpp"
#include "node/admin/membership_changes.hpp"
#include "node/admin/name_requests.hpp"
#include "node/admin/settings_changes.hpp"

namespace duckduckgoose::node {

/// Carries out what operators ask of the goose. The handler finds each request in the table of
/// operations, and gives it to the class for its kind. If this node is not the goose, or stops
/// being the goose before the change is in force, the answer is not_goose() or goose_was_lost().
class AdminHandler {
 public:
  /// `me` provides the hello (the first frame of a link) for the nodes that this node invites.
  AdminHandler(const StatusInputs& facts, Engine& engine, Peers& peers, const ThisNode& me);

  /// One kind of request that only the goose can carry out.
  struct Operation {
    std::string_view method;
    std::string_view path;  ///< A pattern for path_matches().
    /// Checks the body of the request, and makes the request ready for the goose. This function
    /// runs on the node that the client has asked, whose state is `mine`. Returns the error in the
    /// body, or none. A null pointer: the node makes this request itself, and no client can send it
    /// directly.
    std::optional<wire::WireError> (*prepare)(AdminRequest& request, const Record& mine);
    /// Runs on the goose, and carries the request out.
    void (*perform)(AdminHandler& handler, const AdminRequest& request, OnResult on_result);
  };
  /// The table of all operations. Api makes its routes to the goose from this table.
  [[nodiscard]] static std::span<const Operation> operations();

  /// Carries out one request, which came over HTTP or was forwarded by a duck. The answer is 404 if
  /// the request is no operation.
  void perform(const AdminRequest& request, OnResult on_result);

  /// To be called after each step of the core, and when a node is linked. Answers the requests
  /// whose changes are in force now.
  void answer_pending();

 private:
  void confirm(OnResult on_result);

  /// The most requests that may wait at one time. Further requests are refused with 503.
  static constexpr std::size_t pending_max = 256;

  const StatusInputs& facts_;
  AdminContext node_;
  MembershipChanges members_;
  Handover handover_{node_};
  Cordons cordons_{node_, handover_};
  SettingsChanges settings_{node_, facts_.name_exchange};
  NameRequests names_{node_, facts_};
};

/// The prefix of the path patterns that can be about one name. See path_matches().
inline constexpr std::string_view name_pattern = "/names/NAME";

/// True if `path` matches `pattern`. The prefix `name_pattern` is optional and stands for any name,
/// so "/names/NAME/status" matches both "/names/mail/status" and "/status". A pattern that ends
/// with a slash, such as "/members/", matches all longer paths that begin with it.
[[nodiscard]] bool path_matches(std::string_view pattern, std::string_view path);

}  // namespace duckduckgoose::node
