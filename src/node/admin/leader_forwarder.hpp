#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "node/admin/admin_handler.hpp"

namespace duckduckgoose::node {

/// Brings requests to the goose. If this node is the goose, they are carried out here, else they
/// are passed on over the link to the goose. If another node becomes the goose before the answer
/// has come, the request is sent to that one, until `change_time` is over.
class LeaderForwarder {
 public:
  struct Request {
    std::string method;
    std::string target;
    std::string body;
    /// Any other goose will do. So the request is done as soon as there is another goose, even if
    /// the answer of the first one got lost.
    bool wants_another_goose = false;
    /// If it was done already, a repetition would do it again. So it is never asked for twice.
    bool is_once = false;
    /// Gives up at this time, if it comes before the end of `change_time`.
    std::optional<Instant> until{};
  };

  LeaderForwarder(const Context& context, Engine& engine, Peers& peers, const Names& names,
                  AdminHandler& changes, const Reporter& reporter);
  LeaderForwarder(const LeaderForwarder&) = delete;
  LeaderForwarder& operator=(const LeaderForwarder&) = delete;

  void run(Request request, OnResult on_result);

  /// The node stops, or begins anew. Answers all requests that still wait.
  void end();

  /// There is another goose, or a new link: tries again the requests that wait for that.
  void retry_waiting();

  static constexpr std::size_t requests_max = 256;
  static constexpr Duration retry_time = std::chrono::milliseconds{50};
  /// The goose answers within `change_time`. This time is for the way of its answer to this node.
  static constexpr Duration travel_time = std::chrono::milliseconds{500};

 private:
  using Id = std::uint64_t;
  struct Pending {
    Request request;
    OnResult on_result;
    std::optional<NodeId> first_goose;
    std::uint64_t attempt = 0;
    bool is_with_goose = false;
    bool may_be_done = false;  ///< A goose has begun with it, and was lost then.
    std::optional<Peers::CallId> call;
    Instant until;
    net::Timer timer;  ///< For the end of the time.
    net::Timer retry;
  };

  void go(Id id);
  void answered(Id id, std::uint64_t attempt, Result result);
  [[nodiscard]] static Result in_doubt(const Pending& pending, Result result);
  void finish(Id id, Result result);
  void out_of_time(Id id);
  [[nodiscard]] std::string why_no_goose() const;

  const Context& context_;
  Engine& engine_;
  Peers& peers_;
  const Names& names_;
  AdminHandler& admin_;
  const Reporter& reporter_;
  std::map<Id, Pending> pending_;
  Id last_ = 0;
};

}  // namespace duckduckgoose::node
