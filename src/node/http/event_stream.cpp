#include "node/http/event_stream.hpp"

#include <algorithm>
#include <utility>

#include "wire/events.hpp"

namespace duckduckgoose::node {

EventStream::EventStream(net::Loop& loop, const History& history, FindFn find)
    : loop_{loop}, history_{history}, find_{std::move(find)} {}

net::Response EventStream::head() {
  // Without this header, nginx would buffer the events.
  return {.content_type = "text/event-stream", .headers = {{"X-Accel-Buffering", "no"}}};
}

void EventStream::Reader::send(std::string_view text) {
  const auto sent = feed.send(text);
  last_sent = net::Loop::now();
  is_behind = sent == net::ResponseStream::SendResult::would_block;
  is_gone = sent == net::ResponseStream::SendResult::closed;
}

void EventStream::add(const std::string& name, net::Responder responder, bool wants_full_state) {
  find_(name, [this, name, wants_full_state,
               responder = std::move(responder)](const auto& status) mutable {
    if (!status) return responder.answer(response_of(status.error()));
    const std::size_t most = wants_full_state ? full_readers_max : readers_max;
    const auto competes = [&](const Reader& it) {
      return it.name.empty() == name.empty() && (it.wants_full_state || !wants_full_state);
    };
    if (std::cmp_greater_equal(std::ranges::count_if(readers_, competes), most)) {
      return responder.answer(
          response_of(unavailable("too_many", "The event stream has reached its limit of " +
                                                  std::to_string(most) + " clients; try again.")));
    }
    send_changes(name, *status);  // brings the existing readers up to the new reader's state
    readers_.push_back({.feed = responder.begin_stream(head()),
                        .name = name,
                        .wants_full_state = wants_full_state});
    readers_.back().send(wire::state_event(*status));
    if (!timer_.was_set()) poll();
  });
}

void EventStream::publish_changes() {
  if (states_.contains("")) find("");
}

void EventStream::find(const std::string& name) {
  if (!in_flight_.insert(name).second) return;
  find_(name, [this, name](const auto& status) {
    in_flight_.erase(name);
    if (status && states_.contains(name)) send_changes(name, *status);
  });
}

void EventStream::send_changes(const std::string& name, const wire::NameStatus& now) {
  const wire::NameStatus before = std::exchange(states_[name], now);
  const auto history = history_.latest(now.cluster_id.value_or(ClusterId{}), 2);
  const std::string events = wire::events_between(before, now, history);
  if (events.empty()) return;
  for (Reader& it : readers_) {
    if (it.name == name && !it.is_behind)
      it.send(it.wants_full_state ? wire::state_event(now) : events);
  }
}

void EventStream::poll() {
  std::set<std::string> names;
  for (const Reader& it : readers_) names.insert(it.name);
  std::erase_if(states_, [&](const auto& it) { return !names.contains(it.first); });
  for (const std::string& name : names) find(name);
  for (Reader& it : readers_) {
    const Duration silence = net::Loop::now() - it.last_sent;
    if (it.is_behind || (it.wants_full_state && silence >= full_state_interval)) {
      it.send(wire::state_event(states_.at(it.name)));
    } else if (silence >= keepalive_interval) {
      it.send(wire::keep_alive_line);
    } else {
      it.is_gone = it.feed.send({}) == net::ResponseStream::SendResult::closed;
    }
  }
  readers_.remove_if([](const Reader& it) { return it.is_gone; });
  timer_.cancel();
  if (readers_.empty()) return states_.clear();
  timer_ = loop_.timer_at(net::Loop::now() + poll_interval, [this] { poll(); });
}

}  // namespace duckduckgoose::node
