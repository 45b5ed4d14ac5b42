#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>

#include "net/http.hpp"
#include "net/loop.hpp"
#include "node/admin/result.hpp"
#include "node/history/history.hpp"
#include "wire/names_status.hpp"

namespace duckduckgoose::node {

/// Tells the readers of GET /events what changes, and those of GET /names/NAME/events when the name
/// moves. The node never waits for a reader. If its connection is full, it misses events, and gets
/// the whole state as soon as it reads again.
class EventStream {
 public:
  /// An error: nobody can say now where the name is.
  using OnStatus =
      std::move_only_function<void(const std::expected<wire::NameStatus, Result>& status)>;
  /// Finds the status of a name, or that of the cluster if `name` is empty.
  using Find = std::function<void(const std::string& name, OnStatus on_status)>;
  EventStream(net::Loop& loop, const History& history, Find find);
  EventStream(const EventStream&) = delete;
  EventStream& operator=(const EventStream&) = delete;

  /// The head of the answer. HEAD gets only this.
  [[nodiscard]] static net::Response head();
  /// `in_full`: the reader wants the whole state after each change, and once a second. The page of
  /// this node reads like this.
  void add(const std::string& name, net::Responder responder, bool in_full = false);

  /// To be called when there is another goose, or none, or when the voters have changed.
  void publish_changes();

  /// Of the cluster, and as many of names.
  static constexpr std::size_t readers_max = 32;
  /// The rest of the places is for programs, however many people have the page open.
  static constexpr std::size_t full_readers_max = 16;
  /// How often the states are compared even if publish_changes() was not called. So the readers
  /// also hear of a node that does not answer any more. A duck asks the goose for names this often,
  /// for all their readers at once. Without readers it asks nothing.
  static constexpr Duration poll_interval = std::chrono::milliseconds{200};
  /// Less than a second by half a look.
  static constexpr Duration full_every = std::chrono::milliseconds{900};
  static constexpr Duration comment_every = std::chrono::seconds{10};

 private:
  struct Reader {
    net::Feed feed;
    std::string name;
    bool in_full = false;    ///< It gets states instead of changes.
    Instant told{};          ///< When it was sent something last.
    bool is_behind = false;  ///< It has missed an event.
    bool is_gone = false;
    void tell(std::string_view text);
  };
  [[nodiscard]] bool has_room(const std::string& name, bool in_full) const;
  void find(const std::string& name);
  void tell_changes(const std::string& name, const wire::NameStatus& now);
  void resume();

  net::Loop& loop_;
  const History& history_;
  Find find_;
  std::list<Reader> readers_;
  /// The states that all readers know, except those that are behind, by name.
  std::map<std::string, wire::NameStatus> told_;
  std::set<std::string> asked_;  ///< For these names the answer is still to come.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
