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

/// Streams changes to HTTP clients ("readers"). GET /events reports cluster changes, and GET
/// /names/NAME/events reports the moves of one name. The node never blocks on a reader: if its send
/// buffer is full, the reader misses events and gets the full state once it resumes reading.
class EventStream {
 public:
  /// Receives a name's status, or an error explaining why it is currently unavailable.
  using OnStatus =
      std::move_only_function<void(const std::expected<wire::NameStatus, Result>& status)>;
  /// Looks up a name's status, or the cluster's if `name` is empty.
  using FindFn = std::function<void(const std::string& name, OnStatus on_status)>;
  EventStream(net::Loop& loop, const History& history, FindFn find);
  EventStream(const EventStream&) = delete;
  EventStream& operator=(const EventStream&) = delete;

  /// A stream's status code and headers, which are all that a HEAD request gets.
  [[nodiscard]] static net::Response head();
  /// Subscribes a reader to a name's events, or to the cluster's if `name` is empty. With
  /// `wants_full_state`, which the web UI uses, the reader gets the full state after every change
  /// and once a second.
  void add(const std::string& name, net::Responder responder, bool wants_full_state = false);

  /// Call when the goose changes or is lost, or when the voters change.
  void publish_changes();

  /// The maximum number of readers of cluster events. Readers of name events share a separate limit
  /// of the same size.
  static constexpr std::size_t readers_max = 32;
  /// The maximum number of `wants_full_state` readers, such as the web UI. The rest of
  /// `readers_max` stays available to programs, no matter how many people have the page open.
  static constexpr std::size_t full_readers_max = 16;
  /// How often to check for changes even without publish_changes(), so that readers also learn of a
  /// node that has stopped responding. While any name has readers, a duck queries the goose at this
  /// interval, with a single request for all of them.
  static constexpr Duration poll_interval = std::chrono::milliseconds{200};
  /// After this long, the next poll resends the full state to an `wants_full_state` reader. The
  /// value is 1 s minus half a `poll_interval`, so that the state is sent once a second.
  static constexpr Duration full_state_interval = std::chrono::milliseconds{900};
  /// How long a stream can be idle before a comment line is sent as a keepalive.
  static constexpr Duration keepalive_interval = std::chrono::seconds{10};

 private:
  /// One client with an open stream.
  struct Reader {
    net::ResponseStream feed;
    std::string name;               ///< The name that the reader subscribed to. Empty: the cluster.
    bool wants_full_state = false;  ///< The reader gets full states instead of changes.
    Instant last_sent{};
    bool is_behind = false;  ///< The reader missed an event, so it gets the full state next.
    bool is_gone = false;    ///< The connection has closed, so the next poll removes the reader.
    void send(std::string_view text);
  };

  void find(const std::string& name);
  void send_changes(const std::string& name, const wire::NameStatus& now);
  void poll();

  net::Loop& loop_;
  const History& history_;
  FindFn find_;
  std::list<Reader> readers_;
  /// The last published state of each name. Every reader has seen it, unless `is_behind` is set.
  std::map<std::string, wire::NameStatus> states_;
  std::set<std::string> in_flight_;  ///< The names with a `find_` call in flight.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
