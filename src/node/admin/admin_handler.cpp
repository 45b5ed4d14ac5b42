#include "node/admin/admin_handler.hpp"

#include <array>
#include <concepts>
#include <utility>

#include "wire/ids.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::node {

namespace {

using Flaw = std::optional<wire::WireError>;

Flaw drop_body(AdminRequest& request, const Record& /*mine*/) {
  request.body.clear();
  return std::nullopt;
}

Flaw check_invitation(AdminRequest& request, const Record& /*mine*/) {
  const auto read = wire::parse_request<wire::InviteRequest>(request.body);
  return read ? Flaw{} : read.error();
}

/// A `disable` or `enable` might still be waiting for a goose after its client has given up. The
/// goose must be able to tell that the request is older than an opposite one that has since
/// succeeded.
template <class Request>
Flaw prepare_switch(AdminRequest& request, const Record& mine) {
  auto read = wire::parse_request<Request>(request.body);
  if (!read) return read.error();
  if (!read->config) read->config = mine.config.stamp;
  request.body = wire::to_json(*read);
  // The next goose might not know that the service has been enabled since the first attempt.
  request.at_most_once = std::same_as<Request, wire::DisableRequest>;
  return std::nullopt;
}

/// A handover without a named successor must not be retried blindly. `flag` selects what to do
/// instead.
template <bool AdminRequest::* flag>
Flaw prepare_handover(AdminRequest& request, const Record& /*mine*/) {
  const auto read = wire::parse_request<wire::HandoverRequest>(request.body);
  request.*flag = read && !read->to;
  return read ? Flaw{} : read.error();
}

/// Makes the target node explicit, because the request might be forwarded to the goose.
Flaw prepare_cordon(AdminRequest& request, const Record& mine) {
  const auto read = wire::parse_request<wire::CordonRequest>(request.body);
  if (read)
    request.body =
        wire::to_json(wire::CordonRequest{read->node.value_or(wire::to_text(mine.node.id))});
  return read ? Flaw{} : read.error();
}

/// Normalises the body: clients can send numbers in quotes, but nodes must not.
Flaw prepare_settings(AdminRequest& request, const Record& /*mine*/) {
  const auto read = wire::parse_request<wire::SettingsRequest>(request.body);
  if (read) request.body = wire::to_json(*read);
  return read ? Flaw{} : read.error();
}

template <auto part, auto method>
void perform_by(AdminHandler& handler, const AdminRequest& request, OnResult on_result) {
  std::invoke(method, handler.*part, request, std::move(on_result));
}

}  // namespace

std::span<const AdminHandler::Operation> AdminHandler::operations() {
  using Admin = AdminHandler;
  constexpr auto cordon = perform_by<&Admin::cordons_, &Cordons::set>;
  static constexpr std::array<Operation, 13> table{{
      {"DELETE", wire::members_path, drop_body,
       perform_by<&Admin::members_, &MembershipChanges::remove>},
      {"POST", "/members", check_invitation,
       perform_by<&Admin::members_, &MembershipChanges::invite>},
      {"POST", "/handover", prepare_handover<&AdminRequest::is_untargeted_handover>,
       perform_by<&Admin::handover_, &Handover::hand_over>},
      {"POST", "/names/NAME/handover", prepare_handover<&AdminRequest::at_most_once>,
       perform_by<&Admin::names_, &NameRequests::move>},
      {"POST", "/names/NAME/disable", prepare_switch<wire::DisableRequest>,
       perform_by<&Admin::names_, &NameRequests::disable>},
      {"POST", "/names/NAME/enable", prepare_switch<wire::EnableRequest>,
       perform_by<&Admin::names_, &NameRequests::enable>},
      {"POST", wire::cordon_path, prepare_cordon, cordon},
      {"POST", wire::uncordon_path, prepare_cordon, cordon},
      {"POST", "/settings", prepare_settings, perform_by<&Admin::settings_, &SettingsChanges::set>},
      {"GET", wire::names_path, nullptr, perform_by<&Admin::names_, &NameRequests::list>},
      {"GET", wire::jobs_path, nullptr, perform_by<&Admin::names_, &NameRequests::list_jobs>},
      {"POST", wire::job_request_target, nullptr,
       perform_by<&Admin::names_, &NameRequests::decide_job>},
      {"GET", confirm_target, nullptr,
       [](Admin& it, const AdminRequest&, OnResult then) { it.confirm(std::move(then)); }},
  }};
  return table;
}

bool path_matches(std::string_view pattern, std::string_view path) {
  const auto of_name = wire::parse_name_path(path);
  if (pattern.starts_with(name_pattern))
    return pattern.substr(name_pattern.size()) == (of_name ? of_name->rest : path);
  const bool is_prefix = pattern.size() > 1 && pattern.ends_with('/');
  return is_prefix ? path.starts_with(pattern) && path != pattern : path == pattern;
}

AdminHandler::AdminHandler(const StatusInputs& inputs, Engine& engine, Peers& peers,
                           NameGranter& granter, const ThisNode& me)
    : inputs_{inputs},
      node_{inputs.context, engine, peers, inputs.names},
      members_{node_, me},
      settings_{node_, granter},
      names_{node_, inputs, granter} {}

void AdminHandler::perform(const AdminRequest& request, OnResult on_result) {
  // Only requests about names accept arbitrary queries. Elsewhere the query is part of the pattern.
  std::string_view path = request.target;
  if (path.starts_with(wire::names_path)) path = net::path_of(path);
  const auto table = operations();
  const auto operation = std::ranges::find_if(table, [&](const Operation& it) {
    return it.method == request.method && path_matches(it.path, path);
  });
  if (!node_.engine.leads(net::Loop::now())) {
    const bool is_cordon = operation != table.end() && operation->prepare == prepare_cordon;
    return on_result(is_cordon ? cordons_.set_own_cordon(request) : not_goose());
  }
  if (node_.pending.size() + members_.prune_invitations() >= pending_max)
    return on_result(too_many_changes());
  if (operation == table.end()) return on_result(unknown_request(request.method));
  operation->perform(*this, request, std::move(on_result));
}

void AdminHandler::complete_pending() {
  cordons_.reconcile();
  node_.pending.complete_finished();
}

/// Asks a quorum to confirm that this node is still the goose, then responds with its status.
void AdminHandler::confirm(OnResult on_result) {
  node_.engine.confirm([this, on_result = std::move(on_result)](const Answer& answer) mutable {
    if (answer.outcome == Outcome::too_many) {
      return on_result(
          unavailable("too_many", "Too many concurrent ?confirm=quorum requests; try again."));
    }
    const bool holds = answer.outcome == Outcome::in_force && node_.engine.leads(net::Loop::now());
    on_result(holds ? Result{200, status_of(inputs_, net::Loop::now())} : not_goose());
  });
}

}  // namespace duckduckgoose::node
