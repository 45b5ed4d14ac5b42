#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "explore/fingerprint.hpp"
#include "explore/table.hpp"

namespace duckduckgoose::sim {

/// All messages of a search, and all sets of messages that have been under way to a node. Each of
/// them is stored once and has a number. So a state of the world needs little memory, and it takes
/// little time to compare it with others.
class Inboxes {
 public:
  using MessageIndex = std::uint32_t;
  using Inbox = std::uint32_t;
  static constexpr Inbox empty = 0;

  explicit Inboxes(std::vector<Renaming> renamings);

  MessageIndex keep(Message message);
  [[nodiscard]] const Message& message(MessageIndex index) const { return messages_[index]; }

  /// The messages in an inbox, ascending. An older message has a smaller number, unless an equal
  /// message was kept before.
  [[nodiscard]] std::span<const MessageIndex> in(Inbox inbox) const { return inboxes_[inbox]; }

  /// The inbox with one more message. An inbox holds two equal messages only once, as if the other
  /// one was lost.
  [[nodiscard]] Inbox with(Inbox inbox, MessageIndex message);
  /// The inbox without this message, which must be in it.
  [[nodiscard]] Inbox without(Inbox inbox, MessageIndex message);

  /// The fingerprint of an inbox under the renaming with this index.
  [[nodiscard]] std::uint64_t fingerprint_of(Inbox inbox, std::size_t renaming) const {
    return inbox_prints_[inbox * renamings_.size() + renaming];
  }

 private:
  Inbox keep_inbox(std::vector<MessageIndex> messages);

  std::vector<Renaming> renamings_;
  std::deque<Message> messages_;
  /// One fingerprint for each renaming of each message.
  std::vector<std::uint64_t> message_prints_;
  Table message_of_;
  std::deque<std::vector<MessageIndex>> inboxes_;
  std::vector<std::uint64_t> inbox_prints_;
  Table inbox_of_;
  Table with_;     ///< The known results of with(), by inbox and message.
  Table without_;  ///< The known results of without().
};

}  // namespace duckduckgoose::sim
