#pragma once

#include <list>

#include "node/jobs/job_replica.hpp"
#include "node/names/name_granter.hpp"

namespace duckduckgoose::node {

/// Decides the requests about jobs while this node is the goose. It reads the table from a quorum
/// once per term, and responds only after a quorum has saved the change (rule J6). It sends nothing
/// until the first request arrives.
class JobCoordinator {
 public:
  JobCoordinator(const Context& context, const Engine& engine, Peers& peers,
                 const NameGranter& granter)
      : context_{context}, engine_{engine}, peers_{peers}, granter_{granter} {}

  /// The callback receives no response if this node is no longer the goose.
  using OnResponse = std::move_only_function<void(std::optional<jobs::JobResponse>)>;
  /// If `request` is none, this only waits until the table has been read, and then responds with
  /// the verdict `waiting`.
  void decide(std::optional<jobs::JobRequest> request, OnResponse on_response);
  /// Must be called when the goose or the voters have changed, or when node `linked` has connected.
  void on_cluster_change(NodeId linked = {});

  /// The latest runs. They come from this node's own copy unless it has read them from a quorum.
  [[nodiscard]] wire::JobList list();
  [[nodiscard]] bool has_record(const std::string& name) { return table().find(name) != nullptr; }
  [[nodiscard]] JobReplica& replica() { return replica_; }

  /// How long a request waits for a quorum. The invocation then sends a new one.
  static constexpr Duration timeout = std::chrono::seconds{1};

 private:
  struct Voter {
    std::optional<std::uint64_t> call{};  ///< The number of the call in progress.
    bool has_sent_table = false;
    bool is_too_old = false;
    ConfigVersion saved_stamp{};  ///< The stamp of the last table that the voter has saved.
  };
  struct Pending {
    std::optional<jobs::JobRequest> request;
    OnResponse on_response;
    Instant until;
    std::optional<jobs::JobResponse> response{};
    ConfigVersion needed_stamp{};  ///< The table that a quorum must save before `response` is sent.
  };

  [[nodiscard]] const jobs::JobTable& table();
  [[nodiscard]] bool has_quorum(const std::function<bool(const Voter&)>& holds);
  [[nodiscard]] std::string why_refused(const std::optional<jobs::JobRequest>& request);
  void apply(Pending& pending);
  void note_waiting(const jobs::JobRequest& request, jobs::JobVerdict verdict);
  void call(NodeId id);
  void on_reply(Voter& voter, const std::optional<ConfigVersion>& written,
                const wire::Reply& reply);
  void resume();
  void resume_at(Instant at);

  const Context& context_;
  const Engine& engine_;
  Peers& peers_;
  const NameGranter& granter_;
  JobReplica replica_{context_, engine_};
  Term term_;  ///< The term to which the next five members belong.
  std::map<NodeId, Voter> voters_;
  jobs::JobTable table_;
  Instant updated_at_;  ///< When the table's clock was last advanced.
  /// How far that clock is ahead of the slowest voter's. None: no voter has sent records yet.
  std::optional<Duration> clock_lead_;
  bool is_loaded_ = false;
  std::uint64_t last_call_ = 0;
  std::list<Pending> pending_;
  /// For each job with a waiting invocation, when that invocation counts as gone.
  std::map<std::string, Instant> awaited_until_;
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
