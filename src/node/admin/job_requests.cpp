#include "node/admin/name_requests.hpp"

#include "wire/jobs.hpp"

namespace duckduckgoose::node {

void NameRequests::list_jobs(const AdminRequest& /*request*/, OnResult on_result) {
  inputs_.jobs.decide(
      std::nullopt, [this, on_result = std::move(on_result)](const auto& response) mutable {
        if (!response) return on_result(not_goose());
        if (response->verdict != jobs::JobVerdict::unconfirmed)
          return on_result({200, wire::to_job_json(inputs_.jobs.list())});
        on_result(unavailable("no_quorum", "Timed out reading the job records from a quorum."));
      });
}

/// A new goose must first learn which names belong to services.
void NameRequests::decide_job(const AdminRequest& request, OnResult on_result) {
  const auto read = wire::parse_job_json<jobs::JobRequest>(request.body);
  if (!read) return on_result(invalid_request(read.error().reason));
  const auto decide = [this, read](OnResult then) {
    inputs_.jobs.decide(*read, [then = std::move(then)](const auto& response) mutable {
      then(response ? Result{200, wire::to_job_json(*response)} : not_goose());
    });
  };
  run_once_names_known(decide, std::move(on_result));
}

}  // namespace duckduckgoose::node
