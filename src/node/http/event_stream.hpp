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
  /// Gets the status of a name, or the error that says why that status is not available now.
  using OnStatus =
      std::move_only_function<void(const std::expected<wire::NameStatus, Result>& status)>;
  /// Finds the status of a name, or that of the cluster if `name` is empty.
  using Find = std::function<void(const std::string& name, OnStatus on_status)>;
  EventStream(net::Loop& loop, const History& history, Find find);
  EventStream(const EventStream&) = delete;
  EventStream& operator=(const EventStream&) = delete;

  /// The status and the headers of a stream. A HEAD request gets only these.
  [[nodiscard]] static net::Response head();
  /// Adds a reader for the events of a name, or of the cluster if `name` is empty. `in_full`: the
  /// reader wants the whole state after each change, and once a second. The page of this node reads
  /// like this.
  void add(const std::string& name, net::Responder responder, bool in_full = false);

  /// To be called when there is another goose, or none, or when the voters have changed.
  void publish_changes();

  /// The most readers of the cluster's events. The readers of the events of all names together have
  /// a separate limit of the same size.
  static constexpr std::size_t readers_max = 32;
  /// The most readers that get whole states (`in_full`), as the web page does. The rest of
  /// `readers_max` stays free for programs, however many people have the page open.
  static constexpr std::size_t full_readers_max = 16;
  /// How often the states are compared even if publish_changes() was not called. So the readers
  /// also hear of a node that does not answer any more. A duck asks the goose for names this often,
  /// for all their readers at once. Without readers it asks nothing.
  static constexpr Duration poll_interval = std::chrono::milliseconds{200};
  /// A reader with `in_full` gets the state at the first poll after this time. This is half a
  /// `poll_interval` less than a second, so the state comes once a second.
  static constexpr Duration full_every = std::chrono::milliseconds{900};
  /// A reader that has got nothing for this time gets a comment line, so that its connection is not
  /// idle.
  static constexpr Duration comment_every = std::chrono::seconds{10};

 private:
  /// One client with an open stream.
  struct Reader {
    net::Feed feed;
    std::string name;      ///< The name whose events the reader gets. Empty: those of the cluster.
    bool in_full = false;  ///< True if the reader gets whole states instead of changes.
    Instant last_sent{};   ///< When something was sent to the reader last.
    bool is_behind = false;  ///< The reader has missed an event, and gets the whole state next.
    bool is_gone = false;    ///< The connection has ended, so the next poll removes the reader.
    void send(std::string_view text);
  };

  void find(const std::string& name);
  void send_changes(const std::string& name, const wire::NameStatus& now);
  void poll();

  net::Loop& loop_;
  const History& history_;
  Find find_;
  std::list<Reader> readers_;
  /// The last published state of each name. All readers know it, except those with `is_behind`.
  std::map<std::string, wire::NameStatus> states_;
  std::set<std::string> asked_;  ///< The names for which `find_` has not answered yet.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
