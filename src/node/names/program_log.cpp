#include "node/names/program_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace duckduckgoose::node {

namespace {

/// When the machine stops reporting `failed`. The distant past: it does not report it.
Instant demoted_until(const ProgramLog::Entry& entry) {
  return entry.deaths >= 2 ? entry.died_at + ProgramLog::series_time : Instant::min();
}

/// When the deaths stop being a finding. The distant past: they are not one.
Instant unhealthy_until(const ProgramLog::Entry& entry) {
  const bool is_finding = entry.deaths >= 3 && entry.is_failure;
  return is_finding ? entry.died_at + entry.delay + ProgramLog::finding_time : Instant::min();
}

}  // namespace

const ProgramLog::Entry& ProgramLog::entry_of(const std::string& name) const {
  static constexpr Entry none{};
  const auto found = entries_.find(name);
  return found == entries_.end() ? none : found->second;
}

ProgramLog::Entry& ProgramLog::change(Instant now, const std::string& name) {
  if (!entries_.contains(name) && entries_.size() >= names::names_max) {
    entries_.erase(std::ranges::min_element(entries_, {},
                                            [](const auto& it) { return it.second.changed_at; }));
  }
  Entry& entry = entries_[name];
  entry.changed_at = now;
  return entry;
}

void ProgramLog::record_problems(Instant now, const std::string& name, std::uint64_t count) {
  if (count == 0) return;
  Entry& entry = change(now, name);
  entry.failures += count;
  entry.troubled_until = now + series_time;
}

void ProgramLog::record_death(Instant now, const std::string& name, Token token, Duration delay,
                              Duration promise, bool stays) {
  Entry& entry = change(now, name);
  const bool is_failure = stays || delay > Duration{0};
  if (std::exchange(entry.token, token) != token) {
    // Exits that were harmless must not become a finding once the program has changed.
    const bool is_alike = std::exchange(entry.is_failure, is_failure) == is_failure;
    entry.deaths = is_alike && now < entry.died_at + series_time ? entry.deaths + 1 : 1;
    if (is_failure) ++entry.failures;
  }
  entry.died_at = now;
  entry.delay = delay;
  // The goose might still renew the grant for a request that was sent just before the death.
  entry.vacant_until = now + names::grant_length(promise) + promise / 4 + delay;
  entry.is_resumed = false;
}

void ProgramLog::record_crash(Instant now, const std::string& name, Token token, Duration delay) {
  record_death(now, name, token, delay, {}, true);
  record_renewal(name, token);
}

void ProgramLog::record_renewal(const std::string& name, Token token) {
  const auto found = entries_.find(name);
  if (found != entries_.end() && found->second.token == token) found->second.is_resumed = true;
}

std::uint64_t ProgramLog::failures_of(const std::string& name) const {
  return entry_of(name).failures;
}

std::optional<Token> ProgramLog::abandoned_turn(const std::string& name) const {
  const Entry& entry = entry_of(name);
  return entry.deaths > 0 && !entry.is_resumed ? std::optional{entry.token} : std::nullopt;
}

bool ProgramLog::has_failed(Instant now, const std::string& name) const {
  return now < std::max(demoted_until(entry_of(name)), entry_of(name).troubled_until);
}

bool ProgramLog::is_listed(Instant now, const std::string& name) const {
  const Entry& entry = entry_of(name);
  return (abandoned_turn(name) && now < entry.vacant_until) || now < unhealthy_until(entry);
}

void ProgramLog::amend(Instant now, const std::string& name, names::Report& report) const {
  const Entry& entry = entry_of(name);
  if (!entry.is_failure || now >= demoted_until(entry)) return;
  std::string text = fmt::format(
      "its program has ended during {} recent turns: it crashed, raised an exception or exited "
      "without ending its turn, for example after an unhandled SIGTERM",
      entry.deaths);
  if (now < unhealthy_until(entry)) {
    if (report.trouble.empty()) report.trouble = text + "; this clears after 2 quiet minutes";
  } else if (report.state == names::ServiceState::waiting) {
    report.why = std::move(text);
  } else {
    report.notes.push_back(std::move(text));
  }
}

std::optional<Instant> ProgramLog::next_change(Instant now) const {
  std::optional<Instant> next;
  for (const auto& [name, entry] : entries_) {
    for (const Instant at : {entry.vacant_until, unhealthy_until(entry), demoted_until(entry)}) {
      if (at > now) next = std::min(at, next.value_or(at));
    }
  }
  return next;
}

}  // namespace duckduckgoose::node
