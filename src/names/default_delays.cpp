#include "names/default_delays.hpp"

#include <algorithm>
#include <ranges>

namespace duckduckgoose::names {

void DelayLister::add(const std::string& name, Instant until) {
  if (const auto known = listed_.find(name); known != listed_.end()) {
    known->second.until = until;
  } else if (listed_.size() < names_max) {
    listed_[name] = {.since = list_.version + 1, .until = until};
    publish();
  }
}

void DelayLister::expire(Instant now) {
  if (std::erase_if(listed_, [now](const auto& it) { return it.second.until <= now; }) > 0)
    publish();
}

void DelayLister::publish() {
  const auto names = listed_ | std::views::keys;
  list_ = {.version = list_.version + 1, .names = {names.begin(), names.end()}};
}

bool DelayLister::is_confirmed_by(const Claim& claim) const {
  const auto known = listed_.find(claim.name);
  return known != listed_.end() && claim.echo && claim.echo->confirms >= known->second.since;
}

DelayEchoes::DelayEchoes(const DelayTimes& times, std::span<const std::string> saved)
    : times_{times} {
  for (const std::string& it : saved) heard_[it] = {};
}

/// Only a list removes a name, and never silence: the last grant before it might rely on the name.
void DelayEchoes::on_list(Instant now, Term term, const DelayList& list,
                          const std::function<bool(const std::string&)>& has_room) {
  if (std::pair{term, list.version} < newest_list_) return;
  newest_list_ = {term, list.version};
  for (Heard& it : heard_ | std::views::values) it.unlisted_at = it.unlisted_at.value_or(now);
  for (const std::string& name : list.names) {
    if (heard_.contains(name) || has_room(name)) heard_[name].unlisted_at.reset();
  }
  std::erase_if(heard_, [&](const auto& it) {
    return it.second.unlisted_at && now >= *it.second.unlisted_at + times_.kept;
  });
}

std::vector<std::string> DelayEchoes::names() const {
  const auto names = heard_ | std::views::keys;
  return {names.begin(), names.end()};
}

void DelayEchoes::on_saved(std::span<const std::string> names) {
  for (auto& [name, it] : heard_) it.is_saved = std::ranges::binary_search(names, name);
}

void DelayEchoes::amend(std::vector<Claim>& claims, Term term) const {
  for (const auto& [name, it] : heard_) {
    auto claim = std::ranges::lower_bound(claims, name, {}, &Claim::name);
    if (claim == claims.end() || claim->name != name)
      claim = claims.insert(claim, {.name = name, .is = ClaimState::over, .token = Token{0}});
    const bool confirms = it.is_saved && !it.unlisted_at && newest_list_.first == term;
    claim->echo = {.confirms = confirms ? newest_list_.second : 0, .own_delay = claim->delay};
    claim->delay = std::max(claim->delay, times_.delay);
  }
}

}  // namespace duckduckgoose::names
