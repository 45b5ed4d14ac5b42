#include "node/names/expected_services.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "datadir/layout.hpp"
#include "names/messages.hpp"

namespace duckduckgoose::node {

namespace {

constexpr std::string_view expected_target = "/expected";
/// Changes are batched, because each batch sends and saves all entries.
constexpr Duration expected_batch_time = std::chrono::milliseconds{100};

}  // namespace

ExpectedServices::ExpectedServices(const Context& context, const Engine& engine, Peers& peers,
                                   std::function<Listed()> list)
    : context_{context},
      engine_{engine},
      peers_{peers},
      list_{std::move(list)},
      file_{context.directory.path(), datadir::expected_name} {
  const auto text = file_.read();
  if (text && !*text) return;
  const auto saved = text ? wire::parse_expected_list(**text)
                          : std::unexpected{wire::WireError{text.error().message()}};
  if (!saved) {
    context_.log.warn("disk", "cannot read " + file_.path() + ": " + saved.error().reason);
  } else if (saved->cluster_id == engine_.record().cluster.id) {
    for (const wire::ExpectedService& it : saved->services) merge(it);
    is_saved_ = true;
  }
}

void ExpectedServices::on_runners(bool stays) {
  if (stays || !entries_.empty()) on_change();
}

void ExpectedServices::on_change() {
  if (update_timer_.was_set()) return;
  update_timer_ =
      context_.loop.timer_at(net::Loop::now() + expected_batch_time, [this] { update(); });
}

/// `disable` must retire a service immediately, because `enable` can follow within milliseconds.
void ExpectedServices::on_step() {
  const ConfigVersion stamp = engine_.config().stamp;
  if (entries_.empty() || std::exchange(config_, stamp) == stamp) return;
  if (engine_.leadership().own_tenure) static_cast<void>(judge(net::Loop::now()));
  on_change();
}

void ExpectedServices::on_goose_change() {
  informed_.clear();
  absent_since_.clear();
  if (!entries_.empty()) on_change();
}

void ExpectedServices::on_link_up(NodeId who) {
  informed_.erase(who);
  if (!entries_.empty()) on_change();
}

bool ExpectedServices::handle_call(const wire::Call& call) {
  if (call.method != "POST" || call.target != expected_target) return false;
  const auto theirs = wire::parse_expected_list(call.body);
  if (!theirs || theirs->cluster_id != engine_.record().cluster.id) return true;
  for (const wire::ExpectedService& it : theirs->services) merge(it);
  if (!is_saved_) on_change();
  return true;
}

const wire::ExpectedService* ExpectedServices::find(const std::string& name) const {
  const auto it = entries_.find(name);
  const bool is_known = it != entries_.end() && it->second.state != wire::ExpectedState::retired;
  return is_known ? &it->second : nullptr;
}

std::vector<std::string> ExpectedServices::all() const {
  std::vector<std::string> names;
  for (const auto& [name, entry] : entries_) {
    if (entry.state != wire::ExpectedState::retired) names.push_back(name);
  }
  return names;
}

void ExpectedServices::update() {
  update_timer_.cancel();
  absence_timer_.cancel();
  const auto due = engine_.leadership().own_tenure ? judge(net::Loop::now()) : std::nullopt;
  if (due) absence_timer_ = context_.loop.timer_at(*due, [this] { on_change(); });
  if (entries_.empty()) return;
  wire::ExpectedList list{.cluster_id = engine_.record().cluster.id};
  for (const auto& [name, entry] : entries_) list.services.push_back(entry);
  const std::string json = wire::to_json(list);
  if (!std::exchange(is_saved_, true)) file_.write(json);
  share(json);
}

/// Brings the entries up to date with the services. Returns when the next one counts as missing.
std::optional<Instant> ExpectedServices::judge(Instant now) {
  using enum wire::ExpectedState;
  const Listed listed = list_();
  const Configuration& config = engine_.config();
  for (const auto& [name, delay] : listed) {
    if (delay && config.find_disabled(name) == nullptr) change(name, present, *delay);
  }
  std::optional<Instant> due;
  const auto before = std::exchange(absent_since_, {});
  for (const std::string& name : all()) {
    const wire::ExpectedService entry = entries_.at(name);
    if (config.find_disabled(name) != nullptr) {
      change(name, retired, entry.delay);
    } else if (listed.contains(name)) {
      change(name, present, entry.delay);
    } else if (entry.state == present) {
      const Instant since = absent_since_[name] = before.contains(name) ? before.at(name) : now;
      const Instant end = since + absence_max;
      if (now >= end) change(name, missing, entry.delay);
      if (now < end) due = std::min(end, due.value_or(end));
    }
  }
  return due;
}

void ExpectedServices::change(const std::string& name, wire::ExpectedState state, Duration delay) {
  const auto old = entries_.find(name);
  const bool is_known = old != entries_.end();
  if (is_known && old->second.state == state && old->second.delay == delay) return;
  merge({.name = name,
         .version = is_known ? old->second.version + 1 : 1,
         .state = state,
         .delay = delay});
}

void ExpectedServices::merge(const wire::ExpectedService& service) {
  const auto rank = [](const auto& it) { return std::tuple{it.version, it.state, it.delay}; };
  const auto old = entries_.find(service.name);
  if (old != entries_.end() ? rank(old->second) >= rank(service)
                            : entries_.size() >= names::names_max && !make_room(service.state))
    return;
  entries_[service.name] = service;
  is_saved_ = false;
  informed_.clear();
}

/// Drops a retired entry, or else a missing one. Equals never displace each other, or two nodes
/// with different entries would keep exchanging them.
bool ExpectedServices::make_room(wire::ExpectedState state) {
  const auto least =
      std::ranges::max_element(entries_, {}, [](const auto& it) { return it.second.state; });
  if (least->second.state <= state) return false;
  entries_.erase(least);
  return true;
}

/// A call is lost only with its link, and a new link leads to another.
void ExpectedServices::share(const std::string& json) {
  const Leadership leadership = engine_.leadership();
  std::vector<NodeId> targets;
  if (leadership.own_tenure) {
    for (const Member& it : engine_.config().members) targets.push_back(it.id);
  } else if (leadership.leader) {
    targets.push_back(leadership.leader->id);
  }
  for (const NodeId id : targets) {
    if (id == engine_.id() || informed_.contains(id)) continue;
    if (peers_.call(id, "POST", std::string{expected_target}, json, [](const auto& /*reply*/) {}))
      informed_.insert(id);
  }
}

}  // namespace duckduckgoose::node
