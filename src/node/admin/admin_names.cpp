#include <algorithm>
#include <utility>

#include "node/admin/admin_handler.hpp"
#include "node/names/name_exchange.hpp"
#include "node/status/names_view.hpp"
#include "node/status/reporter.hpp"
#include "wire/limits.hpp"

/// The part of AdminHandler for names: what the goose knows of them, and handovers that an operator
/// asks for.
namespace duckduckgoose::node {

namespace {

using Views = std::vector<names::NameAllocator::View>;

/// A Reply must have room for a page and for one more name.
constexpr std::size_t page_bytes_max = wire::body_bytes_max / 2;

const names::NameAllocator::View* find(const Views& views, std::string_view name) {
  const auto found = std::ranges::find(views, name, &names::NameAllocator::View::name);
  return found == views.end() ? nullptr : &*found;
}

}  // namespace

/// The nodes name their names to a new goose as soon as they hear of it. Before that, the goose
/// would say that there are none. So it waits for about two heartbeats.
void AdminHandler::when_names_are_known(std::function<void(OnResult)> what, OnResult on_result) {
  if (early_.size() >= early_max) {
    return on_result(unavailable("too_many", "Too many ask for names at once; try again."));
  }
  const Leader* const leader = engine_.raft().leader();
  const Instant known = leader->since + engine_.config().promise / 5;
  if (known <= net::Loop::now()) return what(std::move(on_result));
  early_.emplace_back(std::move(what), std::move(on_result));
  if (names_known_.was_set()) return;
  names_known_ = context_.loop.timer_at(known, [this] {
    names_known_.cancel();
    for (auto& [then, answer] : std::exchange(early_, {})) then(std::move(answer));
  });
}

Result AdminHandler::names_after(const std::string& name) const {
  const StatusInputs facts = reporter_.facts();
  const Instant now = net::Loop::now();
  const auto views = facts.name_exchange.view(now);
  if (!views) return not_goose();
  wire::NamesPage page;
  std::size_t bytes = 0;
  for (const names::NameAllocator::View& view : *views) {
    if (view.name <= name) continue;
    if (bytes > page_bytes_max) {
      page.next = page.names.back().name;
      break;
    }
    page.names.push_back(shown_name(facts, view, now));
    bytes += wire::to_json(wire::NamesPage{.names = {page.names.back()}}).size();
  }
  return {200, wire::to_json(page)};
}

void AdminHandler::move_name(const std::string& name, std::string_view body, OnResult on_result) {
  const auto request = wire::parse_request<wire::HandoverRequest>(body);
  if (!request) return on_result(bad_request(request.error().reason));
  const auto views = name_exchange_.view(net::Loop::now());
  if (!views) return on_result(not_goose());
  const auto* const view = find(*views, name);
  if (view == nullptr) return on_result(unknown_name(name));
  if (!view->holder) {
    return on_result(conflict("change_in_flight",
                              name + " is on no machine now, and goes to one that waits for it."));
  }
  std::optional<NodeId> to;
  if (request->to) {
    const auto found = find_node(*request->to);
    if (!found) return on_result(found.error());
    to = *found;
  }
  const std::string from = names_.name_of(*view->holder);
  if (to == view->holder) return on_result(in_force(name + " is on " + from + " already."));
  using Moved = names::NameAllocator::Moved;
  const auto moved = name_exchange_.move(name, to);
  if (!moved) return on_result(not_goose());
  switch (*moved) {
    case Moved::begun:
      break;
    case Moved::not_held:
      return on_result(conflict("change_in_flight", name + " is on no machine now."));
    case Moved::no_other_waits:
      return on_result(conflict("no_successor", "No other machine waits for " + name + "."));
    case Moved::heir_does_not_wait:
      return on_result(
          conflict("no_successor", names_.name_of(*to) + " does not wait for " + name + "."));
  }
  context_.history.names().moves(name, request->because);
  context_.log.info("name_moves", name + " moves away from " + from + ", as an operator wants" +
                                      (request->because ? ": " + *request->because : ""));
  follow_name({.name = name, .from = *view->holder, .token = view->token},
              net::Loop::now() + change_time, std::move(on_result));
}

/// Answers as soon as another machine has the name. The command has to end first.
void AdminHandler::follow_name(MovingName moving, Instant until, OnResult on_result) {
  const Instant now = net::Loop::now();
  const auto views = name_exchange_.view(now);
  if (!engine_.leads(now) || !views) return on_result(goose_was_lost());
  const auto* const view = find(*views, moving.name);
  if (view != nullptr && view->holder && view->token != moving.token) {
    const std::string here = names_.name_of(*view->holder);
    if (view->holder != moving.from)
      return on_result(in_force(moving.name + " is on " + here + "."));
    return on_result(conflict("no_successor", "No other machine has taken " + moving.name +
                                                  ", so it is on " + here + " again."));
  }
  if (now >= until) {
    return on_result(accepted(moving.name + " leaves " + names_.name_of(moving.from) +
                              " as soon as its command there has ended" +
                              (view != nullptr && view->stop > Duration{0}
                                   ? ", which may take " + wire::format_duration(view->stop)
                                   : "") +
                              "."));
  }
  run_at(now + change_again_after,
         [this, moving = std::move(moving), until, on_result = std::move(on_result)]() mutable {
           follow_name(std::move(moving), until, std::move(on_result));
         });
}

}  // namespace duckduckgoose::node
