#include "node/http/examiner.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "health/findings.hpp"
#include "node/http/status_relay.hpp"
#include "wire/address.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::node {

namespace {

/// The findings must fit in one frame, and heartbeats queue behind that frame.
constexpr std::size_t findings_bytes_max = std::size_t{32} * 1024;
/// Without this limit, a finding about a thousand nodes would not fit at all.
constexpr std::size_t finding_nodes_max = 64;

wire::FindingsPage page_of(std::vector<wire::Finding> findings) {
  wire::FindingsPage page{.omitted = findings.size()};
  std::size_t bytes = 0;
  for (wire::Finding& it : findings) {
    it.nodes.resize(std::min(it.nodes.size(), finding_nodes_max));
    it.on.resize(std::min(it.on.size(), finding_nodes_max));
    bytes += wire::to_json(wire::FindingsPage{.findings = {it}}).size();
    if (bytes > findings_bytes_max) break;
    page.findings.push_back(std::move(it));
    --page.omitted;
  }
  return page;
}

/// Records why the goose has no working connection to the member.
void explain_absence(const Peers& peers, const wire::MemberStatus& member,
                     health::ProbedNode& node) {
  const auto error = member.trouble ? peers.dial_error(member.id) : std::nullopt;
  if (error) {
    node.error_kind = health::query_error_of(*error);
    node.error = error->reason;
  } else if (member.trouble) {
    node.error_kind = health::QueryError::bad_response;
    node.error = "is not connected to the goose: " + *member.trouble;
  } else {
    node.error_kind = health::QueryError::silent;
  }
}

/// Stands in for the status of an unchecked member. If the member were left out, its services
/// would seem to be down, and the others would seem to have no spare.
wire::Status assumed_status(const wire::Status& goose, const wire::MemberStatus& member,
                            const membership::Profile* profile) {
  wire::Status status{.id = member.id,
                      .cluster_id = goose.cluster_id,
                      .address = member.address,
                      .goose = goose.goose,
                      .members = {member},
                      .secure = goose.secure,
                      .version = member.version.value_or(goose.version)};
  if (!member.voter) status.role = wire::NodeRole::observer;
  if (profile != nullptr && profile->is_witness) status.role = wire::NodeRole::witness;
  return status;
}

}  // namespace

Duration Examiner::interval() const {
  return std::max(interval_min, static_cast<int>(member_count_) * interval_per_member);
}

void Examiner::examine(std::move_only_function<void(Verdict)> on_verdict) {
  ++round_;
  for (const auto& [index, call] : std::exchange(calls_, {})) peers_.cancel_call(call.id);
  on_verdict_ = std::move(on_verdict);
  list_members();
  next_ = 0;
  ask_members();
}

void Examiner::list_members() {
  const Context& context = inputs_.context;
  members_ =
      members_of(inputs_, {}, std::numeric_limits<std::size_t>::max(), net::Loop::now()).members;
  // If a machine has lost its data, its new node stands for the old one, as in `status --all`.
  std::set<std::string> in_use;
  for (wire::MemberStatus& it : members_) {
    if (it.address.empty()) it.address = wire::short_id(it.id);
    if (it.connected) in_use.insert(it.address);
  }
  std::erase_if(members_,
                [&](const auto& it) { return !it.connected && in_use.contains(it.address); });
  std::ranges::sort(members_, {}, &wire::MemberStatus::address);
  member_count_ = members_.size();

  results_ = {.seed = inputs_.engine.id(), .is_from_goose = true};
  if (context.settings.is_packaged) results_.installed_node_port = context.settings.port;
  results_.nodes.reserve(members_.size());
  for (const wire::MemberStatus& it : members_) {
    results_.nodes.push_back({.id = it.id, .address = it.address});
    if (!it.connected) explain_absence(peers_, it, results_.nodes.back());
  }
}

void Examiner::ask_members() {
  for (; next_ < members_.size() && calls_.size() < calls_max; ++next_) {
    health::ProbedNode& node = results_.nodes[next_];
    if (node.error_kind || node.id == results_.seed) continue;
    const auto id = peers_.call(node.id, "GET", std::string{StatusRelay::brief_target}, {},
                                std::bind_front(&Examiner::on_reply, this, next_));
    if (!id) {
      node.error_kind = health::QueryError::silent;
      continue;
    }
    net::Timer timer = inputs_.context.loop.timer_at(
        net::Loop::now() + response_timeout, [this, index = next_] { on_reply(index, {}); });
    calls_.emplace(next_, PendingCall{*id, std::move(timer)});
  }
  if (calls_.empty()) list_jobs_and_services();
}

void Examiner::on_reply(std::size_t index, std::optional<wire::Reply> reply) {
  const auto call = calls_.extract(index);
  peers_.cancel_call(call.mapped().id);
  health::ProbedNode& node = results_.nodes[index];
  if (reply) {
    node.status = body_as_status(result_from(*std::move(reply)));
    // The address ends up in commands that the user runs.
    node.is_unchecked = !node.status || !wire::parse_address(node.status->address);
  } else {
    node.error_kind = health::QueryError::silent;
  }
  ask_members();
}

/// The services come last, so that they are as recent as the runners in add_own_knowledge().
void Examiner::list_jobs_and_services() {
  forwarder_.run({"GET", std::string{wire::jobs_path}}, [this, round = round_](Result result) {
    if (round != round_) return;
    if (result.status == 200) {
      auto list = wire::parse_job_json<wire::JobList>(json_of(std::move(result)));
      if (list) results_.jobs = std::move(list->jobs);
    }
    finder_.list_all([this, round](const NameFinder::NamesResult& services) {
      if (round != round_) return;
      Verdict verdict = judge(services);
      results_ = {};
      members_.clear();
      std::exchange(on_verdict_, {})(std::move(verdict));
    });
  });
}

/// Adds the goose's own status, and the runners that each member has reported.
void Examiner::add_own_knowledge() {
  const wire::Status own = status_.brief_status();
  std::map<NodeId, std::vector<wire::RunnerStatus>> runners;
  for (const auto& [name, machines] : inputs_.granter.services()) {
    for (const auto& [id, runner] : machines) runners[id].push_back(runner.at(net::Loop::now()));
  }
  for (std::size_t index = 0; index < members_.size(); ++index) {
    health::ProbedNode& node = results_.nodes[index];
    if (node.id == own.id) node.status = own;
    if (node.is_unchecked)
      node.status = assumed_status(own, members_[index], inputs_.engine.profile_of(node.id));
    if (!node.status) continue;
    node.diagnostics = std::move(node.status->diagnostics).value_or(wire::Diagnostics{});
    node.diagnostics.runners = std::move(runners[node.id]);
    if (!node.is_unchecked) continue;
    for (const wire::RunnerStatus& it : node.diagnostics.runners) {
      if (it.cordoned) node.diagnostics.names.push_back(it.name);
    }
  }
}

Examiner::Verdict Examiner::judge(const NameFinder::NamesResult& services) {
  if (!services) return std::unexpected{services.error()};
  const Instant began = net::Loop::now();
  if (!inputs_.engine.leads(began)) return std::unexpected{not_goose()};
  results_.services = *services;
  add_own_knowledge();
  health::add_cordoned_runners(results_);
  std::vector<wire::Finding> findings = health::diagnose(results_);
  if (!results_.jobs) {
    const std::string goose = display_address(inputs_);
    findings.push_back(
        {.code = std::string{health::unchecked_code},
         .nodes = {goose},
         .what = goose + " is the goose, but cannot check the jobs, because a quorum did not "
                         "confirm their records in time",
         .command = std::string{health::unchecked_command}});
  }
  wire::FindingsPage page = page_of(std::move(findings));
  inputs_.context.log.debug("findings", "examined " + std::to_string(members_.size()) +
                                            " nodes in " + to_text(net::Loop::now() - began));
  return page;
}

}  // namespace duckduckgoose::node
