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

std::optional<LogThrottle::Due> LogThrottle::due(const std::string& topic, Entry line,
                                                 Instant now) {
  if (topics_.size() > topics_max) topics_.clear();
  Topic& it = topics_[topic];
  if (it.last && now - it.seen_at >= std::max(it.wait, reset_after)) it = {};
  it.seen_at = now;
  const std::size_t hash = hash_of_message(line.message);
  const bool is_new = it.messages.size() < messages_max &&
                      std::ranges::find(it.messages, hash) == it.messages.end();
  if (is_new) it.messages.push_back(hash);
  if (is_new || now >= it.written_at + it.wait) return write(it, std::move(line), is_new, now);
  ++it.suppressed;
  if (hash == it.last) {
    it.waiting.reset();
  } else {
    it.waiting = std::move(line);
  }
  return std::nullopt;
}

LogThrottle::Due LogThrottle::write(Topic& topic, Entry line, bool is_new, Instant now) {
  topic.last = hash_of_message(line.message);
  topic.wait = is_new ? wait_min : std::min(2 * topic.wait, wait_max);
  topic.written_at = now;
  topic.waiting.reset();
  return {.line = std::move(line), .suppressed = std::exchange(topic.suppressed, 0)};
}

std::vector<LogThrottle::Due> LogThrottle::overdue(Instant now) {
  std::vector<Due> lines;
  for (auto& [name, topic] : topics_) {
    if (!topic.waiting || now < topic.written_at + topic.wait) continue;
    --topic.suppressed;  // this line is no longer suppressed
    Entry line = *std::exchange(topic.waiting, std::nullopt);
    lines.push_back(write(topic, std::move(line), false, now));
  }
  return lines;
}

std::optional<Instant> LogThrottle::wake_at() const {
  std::optional<Instant> next;
  for (const auto& [name, topic] : topics_) {
    if (!topic.waiting) continue;
    const Instant at = topic.written_at + topic.wait;
    next = std::min(next.value_or(at), at);
  }
  return next;
}

}  // namespace duckduckgoose
