#include "raft/promises.hpp"

#include <algorithm>

namespace duckduckgoose {

void Promises::give(Incarnation to, Term term, Instant until, Instant now) {
  std::erase_if(given_, [&](const Promise& it) { return it.until <= now; });
  const auto known = std::ranges::find(given_, to, &Promise::to);
  if (known == given_.end()) return given_.push_back({to, term, until});
  known->term = std::max(known->term, term);
  known->until = std::max(known->until, until);
}

bool Promises::release(Incarnation released, Term term) {
  const auto is_over = [&](const Promise& it) { return it.to == released && it.term <= term; };
  return std::erase_if(given_, is_over) > 0;
}

bool Promises::bars(Incarnation candidate, Instant now) const {
  return barred_until(candidate, now).has_value();
}

std::optional<Instant> Promises::barred_until(Incarnation candidate, Instant now) const {
  std::optional<Instant> last;
  for (const Promise& it : given_) {
    if (it.to != candidate && it.until > now) last = std::max(last.value_or(it.until), it.until);
  }
  return last;
}

Duration Promises::time_left(Instant now) const {
  Duration left{0};
  for (const Promise& it : given_) left = std::max(left, it.until - now);
  return left;
}

bool Releases::accept(const Release& release) {
  if (covers(release.incarnation, release.highest_term())) return false;
  const auto of_node = [&](const Entry& it) { return it.who.id == release.incarnation.id; };
  std::erase_if(entries_, of_node);
  if (entries_.size() == entries_max) entries_.erase(entries_.begin());
  entries_.push_back({release.incarnation, release.highest_term()});
  last_ = release;
  return true;
}

bool Releases::covers(Incarnation who, Term term) const {
  const auto known = std::ranges::find(entries_, who.id, [](const Entry& it) { return it.who.id; });
  if (known == entries_.end()) return false;
  if (known->who.starts > who.starts) return true;  // superseded by a later incarnation
  return known->who == who && term <= known->term;
}

}  // namespace duckduckgoose
