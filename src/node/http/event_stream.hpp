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

/// Streams changes to HTTP clients, the readers. GET /events has the changes of the cluster, and
/// GET /names/NAME/events the moves of one name. The node never waits for a reader. A reader whose
/// connection is full misses events, and gets the whole state as soon as it reads again.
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
  /// Adds a reader for the events of a name, or of the cluster if `name` is empty. With `in_full`
  /// the reader gets the whole state after each change, and once a second. The node's web page uses
  /// that mode.
  void add(const std::string& name, net::Responder responder, bool in_full = false);

  /// To be called when there is another goose, or none, or when the voters have changed.
  void publish_changes();

  /// The most readers of the cluster's events. The readers of the events of all names together have
  /// a separate limit of the same size.
  static constexpr std::size_t readers_max = 32;
  /// The most readers that get whole states (`in_full`), as the web page does. The rest of
  /// `readers_max` stays free for programs, however many people have the page open.
  static constexpr std::size_t full_readers_max = 16;
  /// The interval at which the states are checked for changes even without publish_changes(). In
  /// this way the readers also hear of a node that has fallen silent. While names have readers, a
  /// duck asks the goose about the names at this interval, in one request for all readers.
  static constexpr Duration poll_interval = std::chrono::milliseconds{200};
  /// The time after which a reader with `in_full` gets the whole state again, at the next poll. The
  /// value is 1 s minus half a `poll_interval`, so that the state comes once a second.
  static constexpr Duration full_every = std::chrono::milliseconds{900};
  /// The idle time after which a reader gets a comment line, which keeps its connection alive.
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
