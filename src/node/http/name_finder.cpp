#include "node/http/name_finder.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace duckduckgoose::node {

namespace {

std::expected<wire::NamesPage, Result> page_in(Result result) {
  if (result.status != 200) return std::unexpected{std::move(result)};
  auto page = wire::parse_names(json_of(std::move(result)));
  if (page) return *std::move(page);
  return std::unexpected{
      unavailable("no_goose", "Cannot parse the goose's response: " + page.error().reason)};
}

}  // namespace

void NameFinder::list_all(OnNames on_names) {
  ask_goose([this, on_names = std::move(on_names)](Names names) mutable {
    if (!names) return on_names(names);
    for (const auto& [name, runner] : facts_.name_exchange.runners_here()) {
      const auto at = std::ranges::lower_bound(*names, name, {}, &wire::ServiceStatus::name);
      if (at != names->end() && at->name == name) continue;
      if (auto here = not_taken_here(facts_, name)) names->insert(at, *std::move(here));
    }
    on_names(names);
  });
}

void NameFinder::ask_goose(OnNames on_names) {
  if (!facts_.engine.leadership().leader) {
    return on_names(
        std::unexpected{unavailable("no_goose", why_of(facts_, net::Loop::now()).message + ".")});
  }
  if (waiting_.size() >= waiting_max) {
    return on_names(std::unexpected{
        unavailable("too_many", "Too many concurrent requests about services; try again.")});
  }
  waiting_.push_back(std::move(on_names));
  ask_when_due();
}

void NameFinder::ask_when_due() {
  if (waiting_.empty() || !asking_.empty() || next_.was_set()) return;
  const Instant now = net::Loop::now();
  const bool costs_a_message = !facts_.engine.leadership().mine;
  const Instant due = costs_a_message ? std::max(now, asked_at_ + ask_every) : now;
  next_ = facts_.context.loop.timer_at(due, [this] { ask(); });
}

void NameFinder::ask() {
  next_.cancel();
  asking_ = std::exchange(waiting_, {});
  so_far_ = {};
  asked_at_ = net::Loop::now();
  read_page();
}

/// Fetches the page that follows `so_far_`.
void NameFinder::read_page() {
  std::string target{wire::names_path};
  if (so_far_.next) target += "?after=" + *so_far_.next;
  forwarder_.run({"GET", std::move(target)}, [this](Result result) {
    const bool is_older = is_older_goose(result);
    why_none_ = is_older ? why_no_names(facts_) : "";
    if (is_older) return answered(names_here(facts_, why_none_, net::Loop::now()));
    auto page = page_in(std::move(result));
    if (!page) return answered(std::unexpected{std::move(page.error())});
    const bool has_more = page->next && page->next > so_far_.next;
    std::ranges::move(page->names, std::back_inserter(so_far_.names));
    so_far_.next = page->next;
    if (has_more) return read_page();
    answered(std::exchange(so_far_.names, {}));
  });
}

void NameFinder::answered(const Names& names) {
  for (OnNames& it : std::exchange(asking_, {})) it(names);
  ask_when_due();
}

void NameFinder::find(const std::string& name, EventStream::OnStatus on_status) {
  if (name.empty()) return on_status(wire::NameStatus{status_of(facts_, net::Loop::now())});
  if (auto here = status_here(facts_, name, net::Loop::now())) return on_status(*std::move(here));
  ask_goose([this, name, on_status = std::move(on_status)](const Names& names) mutable {
    const Instant now = net::Loop::now();
    // This machine might have acquired the name in the meantime.
    if (auto here = status_here(facts_, name, now)) return on_status(*std::move(here));
    if (!names) return on_status(std::unexpected{names.error()});
    const auto listed = std::ranges::find(*names, name, &wire::ServiceStatus::name);
    if (listed != names->end()) return on_status(status_elsewhere(facts_, *listed, now));
    if (!why_none_.empty()) {
      return on_status(
          std::unexpected{older_goose(name + " is not active on any machine: " + why_none_ + ".")});
    }
    const auto here = not_taken_here(facts_, name);
    if (!here && facts_.jobs.has_record(name))
      return on_status(std::unexpected{not_a_service(name)});
    if (!here) return on_status(std::unexpected{unknown_name(name)});
    on_status(status_elsewhere(facts_, *here, now));
  });
}

void NameFinder::find_or_explain(const std::string& name, EventStream::OnStatus on_status) {
  find(name, [this, name, on_status = std::move(on_status)](
                 const std::expected<wire::NameStatus, Result>& status) mutable {
    const auto problem = status ? std::nullopt : problem_in(status.error());
    if (!problem || problem->type == "too_many") return on_status(status);
    std::string why = as_clause(problem->detail);
    on_status(status_elsewhere(facts_, {.name = name, .cause = std::move(why)}, net::Loop::now()));
  });
}

void NameFinder::describe_holder(const std::string& name,
                                 std::function<void(names::RunnerResponse)> on_found) {
  find_or_explain(name, [name, on_found = std::move(on_found)](
                            const std::expected<wire::NameStatus, Result>& status) {
    if (!status) return;
    names::RunnerResponse response{.why = status->cause};
    if (status->goose) {
      response.goose = status->goose->address.value_or("another machine");
      response.why = name + " has been on " + response.goose + " for " +
                     wire::format_duration(std::chrono::milliseconds{status->since_ms.value_or(0)});
    }
    on_found(std::move(response));
  });
}

void NameFinder::find_conflict(wire::RunnerStatus runner,
                               std::function<void(std::string)> on_found) {
  std::vector<std::string> own = wire::resources_of(runner);
  if (own.empty()) return;
  ask_goose([name = std::move(runner.name), own = std::move(own),
             on_found = std::move(on_found)](const Names& names) {
    if (!names) return;
    for (const wire::ServiceStatus& other : *names) {
      if (other.name == name || !other.goose) continue;
      const auto shared =
          std::ranges::find_first_of(own, wire::resources_of(other.units, other.vips));
      if (shared == own.end()) continue;
      return on_found("the " + *shared + " is in use twice, because service " + other.name +
                      " also has it and is active on " +
                      other.goose->address.value_or("another machine") +
                      "; stop the runners of one of the two services on all machines");
    }
  });
}

}  // namespace duckduckgoose::node
