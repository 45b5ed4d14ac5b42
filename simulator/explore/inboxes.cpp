#include "explore/inboxes.hpp"

#include <algorithm>

#include "base/ensure.hpp"

namespace duckduckgoose::sim {

namespace {

std::uint64_t key_of(Inboxes::Inbox inbox, Inboxes::MessageIndex message) {
  return std::uint64_t{inbox} << 32U | message;
}

}  // namespace

Inboxes::Inboxes(std::vector<Renaming> renamings) : renamings_(std::move(renamings)) {
  keep_inbox({});
}

Inboxes::MessageIndex Inboxes::keep(Message message) {
  const auto next = static_cast<MessageIndex>(messages_.size());
  const std::uint64_t own = fingerprint(message, renamings_.front());
  if (!message_of_.add(own, next)) return *message_of_.find(own);
  message_prints_.push_back(own);
  for (std::size_t i = 1; i < renamings_.size(); ++i) {
    message_prints_.push_back(fingerprint(message, renamings_[i]));
  }
  messages_.push_back(std::move(message));
  return next;
}

Inboxes::Inbox Inboxes::with(Inbox inbox, MessageIndex message) {
  if (const auto known = with_.find(key_of(inbox, message))) return *known;
  std::vector<MessageIndex> messages = inboxes_[inbox];
  const auto place = std::ranges::lower_bound(messages, message);
  if (place == messages.end() || *place != message) messages.insert(place, message);
  const Inbox result = keep_inbox(std::move(messages));
  with_.add(key_of(inbox, message), result);
  return result;
}

Inboxes::Inbox Inboxes::without(Inbox inbox, MessageIndex message) {
  if (const auto known = without_.find(key_of(inbox, message))) return *known;
  std::vector<MessageIndex> messages = inboxes_[inbox];
  ensure(std::erase(messages, message) == 1);
  const Inbox result = keep_inbox(std::move(messages));
  without_.add(key_of(inbox, message), result);
  return result;
}

Inboxes::Inbox Inboxes::keep_inbox(std::vector<MessageIndex> messages) {
  const auto sum = [&](std::size_t renaming) {
    std::uint64_t all = 0;
    for (const MessageIndex it : messages) {
      all += stirred(message_prints_[it * renamings_.size() + renaming]);
    }
    return all;
  };
  const auto next = static_cast<Inbox>(inboxes_.size());
  const std::uint64_t own = sum(0);
  if (!inbox_of_.add(own, next)) return *inbox_of_.find(own);
  inbox_prints_.push_back(own);
  for (std::size_t i = 1; i < renamings_.size(); ++i) inbox_prints_.push_back(sum(i));
  inboxes_.push_back(std::move(messages));
  return next;
}

}  // namespace duckduckgoose::sim
