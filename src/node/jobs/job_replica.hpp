#pragma once

#include "node/engine/engine.hpp"
#include "node/history/background_file.hpp"
#include "wire/frame.hpp"
#include "wire/jobs.hpp"

namespace duckduckgoose::node {

/// This node's copy of the job records, which it keeps in the file `jobs`. The file is created when
/// the cluster runs its first job.
class JobReplica {
 public:
  JobReplica(const Context& context, const Engine& engine);

  /// Advances the table's clock to the present, and returns the table.
  const jobs::JobTable& table();

  using OnReply = std::move_only_function<void(wire::Reply)>;
  /// Handles the goose's call (rule J6). `on_reply` might be called immediately.
  void serve(wire::JobTableCall call, OnReply on_reply);
  /// The status of the reply if the caller is not the goose of this node's term.
  static constexpr unsigned wrong_term_status = 409;

  /// Tells the goose about this machine's previous invocation of the job (rule J2).
  void add_previous_run(jobs::JobRequest& request);
  void record_joined(const jobs::JobRequest& request, const jobs::JobResponse& response);
  /// Remembers whether the attempt that this request reports has failed (rule J10).
  void record_result(const jobs::JobRequest& request);
  [[nodiscard]] bool has_failed_here(const std::string& name) const;

 private:
  void advance();
  void save();
  void await_disk();

  const Context& context_;
  const Engine& engine_;
  BackgroundFile file_;
  wire::SavedJobs saved_;
  Instant updated_at_;                    ///< When the table's clock was last advanced.
  std::vector<OnReply> pending_replies_;  ///< The writes that have not reached the disk yet.
  net::Timer timer_;
};

}  // namespace duckduckgoose::node
