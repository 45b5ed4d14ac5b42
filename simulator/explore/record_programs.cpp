#include "explore/record_programs.hpp"

#include <algorithm>
#include <utility>

#include "explore/holder_prints.hpp"

namespace duckduckgoose::sim {

void RecordPrograms::follow(const elector::LeaseElector& elector) {
  granter_.follow(elector, elector.until().has_value());
}

void RecordPrograms::steer(Instant now, elector::LeaseElector& elector) const {
  if (stands_aside_) elector.set_wants_lease(granter_.wants_lease(now));
}

void RecordPrograms::request(std::size_t index, Instant now, elector::LeaseElector& elector,
                             bool is_missed) {
  Program& program = programs_[index];
  const names::RunnerHello hello{.run = {static_cast<std::uint8_t>(index)}, .delay = delay()};
  names::RunnerRequest request{.token = program.token};
  if (program.until) request.is = names::ClaimState::runs;
  if (program.until && now >= *program.until)
    request = {.is = names::ClaimState::over, .blocks = true};
  const bool was_open = granter_.is_open(now);
  const names::RunnerResponse response = granter_.on_request(now, hello, request);
  if (response.token || (was_open && !granter_.is_open(now))) aside_until_ = {};
  if (stands_aside_ && response.token && response.lasts == response.promise)
    aside_until_ = now + response.lasts + delay() + elector::LibraryGranter::yield_time;
  if (is_missed) granter_.on_disconnect(hello.run);
  elector.set_granted_until(granter_.open_until());
  if (is_missed || !response.token || request.blocks) return;
  if (!program.until && response.token != program.token) {
    for (const Program& it : programs_) has_reused_token_ |= it.token >= response.token;
    program = {.token = response.token, .until = now + response.lasts};
  } else if (program.until && response.token == program.token) {
    program.until = std::max(*program.until, now + response.lasts);
  }
}

bool RecordPrograms::finish(std::size_t index) {
  return std::exchange(programs_[index].until, std::nullopt).has_value();
}

std::size_t RecordPrograms::working(Instant now) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      programs_, [&](const Program& it) { return it.until && now < *it.until + delay(); }));
}

std::uint64_t RecordPrograms::print(Instant now) const {
  if (programs_.empty()) return 0;
  const auto left = [now](Instant at) { return std::max(at - now, Duration{0}); };
  const auto& [lease, grant] = granter_.state();
  Hasher print;
  print.add(left(lease.until), lease.is_active, lease.is_superseded, grant.token == lease.token);
  if (granter_.is_open(now)) print.add(grant.program[0], left(grant.open_until));
  if (stands_aside_) print.add(left(aside_until_), granter_.wants_lease(now));
  for (const Program& it : programs_) {
    print.add(it.token == lease.token, it.until.has_value());
    if (it.until) print.add(left(*it.until + delay()));
  }
  return print.value();
}

}  // namespace duckduckgoose::sim
