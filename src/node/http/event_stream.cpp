#include "node/http/event_stream.hpp"

#include <algorithm>
#include <utility>

#include "wire/events.hpp"

namespace duckduckgoose::node {

EventStream::EventStream(net::Loop& loop, const History& history, Find find)
    : loop_{loop}, history_{history}, find_{std::move(find)} {}

net::Response EventStream::head() {
  net::Response answer = made_with(200, "X-Accel-Buffering", "no");  // nginx would keep events back
  answer.content_type = "text/event-stream";
  return answer;
}

void EventStream::Reader::tell(std::string_view text) {
  const auto sent = feed.send(text);
  told = net::Loop::now();
  is_behind = sent == net::Feed::Sent::not_now;
  is_gone = sent == net::Feed::Sent::never;
}

bool EventStream::has_room(const std::string& name, bool in_full) const {
  const auto count = std::ranges::count_if(readers_, [&](const Reader& it) {
    return it.name.empty() == name.empty() && (it.in_full || !in_full);
  });
  return std::cmp_less(count, in_full ? full_readers_max : readers_max);
}

void EventStream::add(const std::string& name, net::Responder responder, bool in_full) {
  find_(name, [this, name, in_full, responder = std::move(responder)](const auto& status) mutable {
    if (!status) return responder.answer(answer_of(status.error()));
    if (!has_room(name, in_full)) {
      const std::size_t most = in_full ? full_readers_max : readers_max;
      return responder.answer(answer_of(
          unavailable("too_many", std::to_string(most) + " others read the events; try again.")));
    }
    tell_changes(name, *status);  // the new reader and the others know the same from here on
    readers_.push_back({.feed = responder.begin(head()), .name = name, .in_full = in_full});
    readers_.back().tell(wire::state_event(*status));
    if (!timer_.was_set()) resume();
  });
}

void EventStream::publish_changes() {
  if (told_.contains("")) find("");
}

void EventStream::find(const std::string& name) {
  if (!asked_.insert(name).second) return;
  find_(name, [this, name](const auto& status) {
    asked_.erase(name);
    if (status && told_.contains(name)) tell_changes(name, *status);
  });
}

void EventStream::tell_changes(const std::string& name, const wire::NameStatus& now) {
  const wire::NameStatus before = std::exchange(told_[name], now);
  const auto history = history_.of(now.cluster_id.value_or(ClusterId{}), 2);
  const std::string events = wire::events_between(before, now, history);
  if (events.empty()) return;
  for (Reader& it : readers_) {
    if (it.name == name && !it.is_behind) it.tell(it.in_full ? wire::state_event(now) : events);
  }
}

void EventStream::resume() {
  std::set<std::string> names;
  for (const Reader& it : readers_) names.insert(it.name);
  std::erase_if(told_, [&](const auto& it) { return !names.contains(it.first); });
  for (const std::string& name : names) find(name);
  for (Reader& it : readers_) {
    const Duration silence = net::Loop::now() - it.told;
    if (it.is_behind || (it.in_full && silence >= full_every)) {
      it.tell(wire::state_event(told_.at(it.name)));
    } else if (silence >= comment_every) {
      it.tell(wire::comment_line);
    } else {
      it.is_gone = it.feed.send({}) == net::Feed::Sent::never;
    }
  }
  readers_.remove_if([](const Reader& it) { return it.is_gone; });
  timer_.cancel();
  if (readers_.empty()) return told_.clear();
  timer_ = loop_.timer_at(net::Loop::now() + poll_interval, [this] { resume(); });
}

}  // namespace duckduckgoose::node
