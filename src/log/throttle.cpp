#include "log/throttle.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace duckduckgoose {

namespace {

std::size_t hash_of_message(const std::string& message) {
  return std::hash<std::string>{}(message);
}

}  // namespace

std::optional<LogThrottle::DueLine> LogThrottle::admit(const std::string& topic, Entry line,
                                                       Instant now) {
  if (topics_.size() > topics_max) topics_.clear();
  Topic& it = topics_[topic];
  if (it.last_hash && now - it.seen_at >= std::max(it.backoff, reset_after)) it = {};
  it.seen_at = now;
  const std::size_t hash = hash_of_message(line.message);
  const bool is_new =
      it.hashes.size() < messages_max && std::ranges::find(it.hashes, hash) == it.hashes.end();
  if (is_new) it.hashes.push_back(hash);
  if (is_new || now >= it.written_at + it.backoff) return write(it, std::move(line), is_new, now);
  ++it.suppressed;
  if (hash == it.last_hash) {
    it.pending_line.reset();
  } else {
    it.pending_line = std::move(line);
  }
  return std::nullopt;
}

LogThrottle::DueLine LogThrottle::write(Topic& topic, Entry line, bool is_new, Instant now) {
  topic.last_hash = hash_of_message(line.message);
  topic.backoff = is_new ? backoff_min : std::min(2 * topic.backoff, backoff_max);
  topic.written_at = now;
  topic.pending_line.reset();
  return {.line = std::move(line), .suppressed = std::exchange(topic.suppressed, 0)};
}

std::vector<LogThrottle::DueLine> LogThrottle::take_overdue(Instant now) {
  std::vector<DueLine> lines;
  for (auto& [name, topic] : topics_) {
    if (!topic.pending_line || now < topic.written_at + topic.backoff) continue;
    --topic.suppressed;  // this line is no longer suppressed
    Entry line = *std::exchange(topic.pending_line, std::nullopt);
    lines.push_back(write(topic, std::move(line), false, now));
  }
  return lines;
}

std::optional<Instant> LogThrottle::wake_at() const {
  std::optional<Instant> next;
  for (const auto& [name, topic] : topics_) {
    if (!topic.pending_line) continue;
    const Instant at = topic.written_at + topic.backoff;
    next = std::min(next.value_or(at), at);
  }
  return next;
}

}  // namespace duckduckgoose
