#include "node/http/metrics_page.hpp"

#include "os/open_files.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::node {

namespace {

void show_state(wire::MetricsWriter& out, const wire::Status& status, Duration lease_left) {
  out.gauge("duckduckgoose_build_info", "Always 1; the label holds the DuckDuckGoose version.")
      .add(1, {{"version", status.version}});
  out.gauge("duckduckgoose_is_goose", "1 if this node is the goose (the leader).")
      .add(status.mode == wire::Mode::goose);
  out.gauge("duckduckgoose_has_goose", "1 if this node sees a goose.")
      .add(status.goose.has_value());
  out.gauge("duckduckgoose_lease_remaining_seconds",
            "Time until this node's lease expires unless it is renewed.")
      .add(lease_left);
  out.gauge("duckduckgoose_healthy", "0 if this node's command or one of its hooks has failed.")
      .add(status.healthy);
  out.gauge("duckduckgoose_guarded", "1 if a keeper (watchdog process) is watching this node.")
      .add(status.guarded);
  if (status.has_vip) {
    out.gauge("duckduckgoose_has_vip", "1 if this machine holds the virtual IPs (--vip).")
        .add(*status.has_vip);
  }
  if (status.has_vip || status.vip_trouble) {
    out.gauge("duckduckgoose_vip_trouble",
              "1 if clients might be unable to reach the goose at a virtual IP or through its "
              "Kubernetes Service.")
        .add(status.vip_trouble.has_value());
  }
  if (status.goose) {
    out.gauge("duckduckgoose_work_is_done",
              "0 if a command, hook or virtual IP is configured on other nodes but not on the "
              "goose, and is therefore not active.")
        .add(!status.undone);
  }
  if (status.token) {
    out.gauge("duckduckgoose_token", "Fencing token of the goose.").add(status.token->value);
  }
}

/// Requires the node to be in a cluster.
void show_cluster(wire::MetricsWriter& out, const Configuration& config,
                  const wire::Status& status) {
  out.gauge("duckduckgoose_term", "Raft term of the goose.").add(status.term->value);
  out.gauge("duckduckgoose_promise_seconds",
            "Election timeout: how long the voters wait for an unresponsive goose.")
      .add(config.promise);
  out.gauge("duckduckgoose_config_version",
            "Configuration version, which increases with each membership change.")
      .add(config.stamp.version);
  out.gauge("duckduckgoose_is_voter", "1 if this node is a voter.").add(config.has(status.id));
  out.gauge("duckduckgoose_voters", "Number of voters.").add(*status.voters);
  out.gauge("duckduckgoose_voters_connected",
            "Number of voters that this node can reach, including itself.")
      .add(*status.voters_connected);
  out.gauge("duckduckgoose_failures_tolerated",
            "Number of connected voters that can fail without loss of quorum.")
      .add(*status.tolerates);
  out.gauge("duckduckgoose_host_failures_tolerated",
            "Number of hosts that can fail at the same time without loss of quorum.")
      .add(*status.tolerates_hosts);
  out.gauge("duckduckgoose_observers", "Number of non-voting nodes known to this node.")
      .add(*status.observers);
  if (!config.disabled.empty()) {
    out.gauge("duckduckgoose_name_disabled", "1 for each service that an operator has disabled.");
    for (const DisabledName& it : config.disabled) out.add(1, {{"name", it.name}});
  }
  out.gauge("duckduckgoose_link_up", "1 if the voter is connected to this node.");
  for (const wire::MemberStatus& it : status.members) {
    if (it.voter && it.id != status.id) out.add(it.connected, {{"peer", wire::to_text(it.id)}});
  }
}

void show_history(wire::MetricsWriter& out, const Metrics& metrics, const Configuration& config,
                  Instant now) {
  out.tally("duckduckgoose_elections_started_total", "Number of elections started by this node.",
            "kind", metrics.elections);
  out.tally("duckduckgoose_goose_changes_total",
            "Number of times a new goose was elected, by cause.", "cause", metrics.goose_changes);
  out.tally("duckduckgoose_tenure_end_total",
            "Number of times this node stopped being the goose, by cause.", "cause",
            metrics.tenure_ends);
  out.counter("duckduckgoose_no_goose_seconds_total",
              "Total time during which this node saw no goose.")
      .add(metrics.time_without_goose(now));
  out.histogram("duckduckgoose_goose_gap_seconds",
                "Duration of each period without a goose, as seen by this node.", metrics.gaps);
  out.histogram("duckduckgoose_lease_slack_seconds",
                "Time left on this node's lease at each renewal.", metrics.lease_slack);
  out.gauge("duckduckgoose_heartbeat_round_trip_seconds",
            "Time the voter took to acknowledge this node's last heartbeat.");
  for (const Metrics::RoundTrip& it : metrics.round_trips) {
    if (it.took && config.has(it.voter)) out.add(*it.took, {{"peer", wire::to_text(it.voter)}});
  }
  out.counter("duckduckgoose_keeper_releases_total",
              "Number of times another node's keeper (watchdog process) reported that its node had "
              "died.")
      .add(metrics.keeper_releases);
  out.counter("duckduckgoose_foreign_cluster_seen_total",
              "Number of times this node encountered another cluster with the same name.")
      .add(metrics.foreign_clusters);
}

void show_traffic(wire::MetricsWriter& out, const StatusInputs& inputs) {
  out.histogram("duckduckgoose_record_write_seconds", "Time taken to save this node's state file.",
                inputs.engine.save_latency());
  const LinkCounts& links = inputs.peers.counts();
  out.counter("duckduckgoose_messages_total", "Number of messages exchanged with other nodes.");
  for (const auto& [type, count] : links.sent) {
    out.add(count, {{"type", type}, {"direction", "sent"}});
  }
  for (const auto& [type, count] : links.received) {
    out.add(count, {{"type", type}, {"direction", "received"}});
  }
  wire::Tally refused = inputs.metrics.refusals;
  refused["malformed"] = links.malformed_frames;
  refused["unknown_type"] = links.unknown_frames;
  out.tally("duckduckgoose_messages_refused_total",
            "Number of messages rejected by this node, by reason.", "reason", refused);
  out.counter("duckduckgoose_http_requests_total", "Number of HTTP requests served by this node.");
  for (const auto& [answer, count] : inputs.context.server.response_counts()) {
    out.add(count, {{"path", answer.first}, {"code", std::to_string(answer.second)}});
  }
  const supervise::Service::Counts& commands = inputs.work.supervisor().service().counts();
  out.counter("duckduckgoose_command_starts_total",
              "Number of times this node started the goose's command.")
      .add(commands.starts);
  out.tally("duckduckgoose_command_exits_total",
            "Number of times the goose's command exited, by outcome.", "how", commands.exits);
}

/// Writes nothing if the node has no runners and the cluster has no names.
void show_names(wire::MetricsWriter& out, const StatusInputs& inputs, Instant now) {
  const LocalServices& local = inputs.local;
  const NameHistory::MoveCounts& changes = inputs.context.history.names().changes();
  const names::NameAgent& agent = local.agent();
  if (!changes.empty()) {
    out.counter(
        "duckduckgoose_name_changes_total",
        "Number of times this node, as the goose, assigned the service to a machine, by cause.");
  }
  for (const auto& [name, causes] : changes) {
    for (const auto& [cause, count] : causes) out.add(count, {{"name", name}, {"cause", cause}});
  }
  const RunnerSync::MachineRunners runners = local.local_runners();
  // The goose stands in for programs that have vanished, so that the alert still has a series.
  std::vector<std::string> vanished = inputs.granter.expected().all();
  std::erase_if(vanished, [&](const std::string& it) {
    return !inputs.engine.leads(now) || runners.contains(it) ||
           inputs.granter.services().contains(it);
  });
  const auto add_vanished = [&] {
    for (const std::string& it : vanished) out.add(0, {{"name", it}});
  };
  if (runners.empty()) {
    if (!vanished.empty()) out.gauge(wire::running_metric);
    return add_vanished();
  }
  using enum names::ServiceState;
  // `value_of` returns the value for one runner, or none if the runner does not report it.
  const auto each = [&](const wire::Metric& metric, auto value_of) {
    out.gauge(metric);
    for (const auto& [name, runner] : runners) {
      const std::optional<std::uint64_t> value = value_of(runner.status);
      if (value) out.add(*value, {{"name", name}});
    }
  };
  const auto is_here = [&](const auto& it) { return local_turn(agent, it.name, now) != nullptr; };
  each(wire::is_goose_metric, is_here);
  each(wire::healthy_metric, [&](const auto& it) { return !local.needs_attention(it); });
  each(wire::running_metric, [&](const auto& it) {
    return it.state == unknown ? std::nullopt : std::optional{it.state == running && is_here(it)};
  });
  add_vanished();
  each(wire::spare_metric, [](const auto& it) {
    return it.state == unknown ? std::nullopt : std::optional{it.state == waiting};
  });
  each(wire::expects_spare_metric, wire::expects_spare);
  each({"duckduckgoose_name_settings",
        "Hash of the service's type (such as UNIT= or CMD=), virtual IPs and takeover delay; it "
        "should be the same on all machines."},
       [](const auto& it) {
         return it.fingerprints.empty()
                    ? std::nullopt
                    : std::optional{wire::fingerprint_hash(wire::shared_fingerprints(it))};
       });
  out.gauge(wire::state_metric);
  for (const auto& [name, runner] : runners) {
    out.add(1, {{"name", name}, {"state", std::string{wire::enum_name(runner.status.state)}}});
  }
  out.counter("duckduckgoose_name_failures_total",
              "Number of times the service has entered the failing state on this machine since its "
              "runner connected. With the library: reported problems, and turns during which a "
              "program died, since this node started.");
  for (const auto& [name, runner] : runners) out.add(local.failures_of(name), {{"name", name}});
  out.counter("duckduckgoose_name_lapses_total",
              "Number of times the service was stopped on this machine only because its lease was "
              "not renewed in time.");
  for (const auto& [name, runner] : runners)
    out.add(local.lapses().count_of(name), {{"name", name}});
}

/// Every voter exports each job's last success, so that alerts on that metric keep working without
/// a goose.
void show_jobs(wire::MetricsWriter& out, const StatusInputs& inputs) {
  if (!inputs.engine.config().has(inputs.engine.id())) return;
  const std::vector<wire::JobStatus> jobs = inputs.jobs.list().jobs;
  if (jobs.empty()) return;
  const auto each = [&](std::string_view name, std::string_view help, auto value_of) {
    out.gauge(name, help);
    for (const auto& it : jobs) out.add(value_of(it), {{"name", it.name}});
  };
  each("duckduckgoose_job_last_success_timestamp_seconds",
       "When the job last exited with 0, in seconds since the Unix epoch; 0 if it never has.",
       [](auto& it) { return it.last_success.value_or(wire::WallTime{}).time_since_epoch(); });
  if (!inputs.engine.leads(net::Loop::now())) return;
  each("duckduckgoose_job_last_run_timestamp_seconds", "When the job's latest run was invoked.",
       [](auto& it) { return it.invoked.time_since_epoch(); });
  each("duckduckgoose_job_last_run_duration_seconds", "How long the job's latest run has taken.",
       [](auto& it) { return std::chrono::milliseconds{it.lasted_ms.value_or(0)}; });
  each("duckduckgoose_job_in_doubt",
       "1 if the job's latest run might be incomplete, because its background processes were "
       "killed or its service went down.",
       [](auto& it) { return it.is_in_doubt() ? 1U : 0U; });
  each("duckduckgoose_job_failing",
       "1 if the job's runs have failed, or no machine has completed them, until a run succeeds.",
       [](auto& it) { return it.failing ? 1U : 0U; });
  out.gauge("duckduckgoose_job_state",
            "Always 1; the labels give the latest run's state and node.");
  for (const auto& it : jobs) {
    const std::string node = it.id ? wire::to_text(*it.id) : "";
    out.add(1, {{"name", it.name}, {"state", wire::enum_name(it.state)}, {"node", node}});
  }
}

void show_process(wire::MetricsWriter& out, const Context& context, const os::Usage& usage) {
  out.histogram("duckduckgoose_loop_stall_seconds", "How late this node's timers fired.",
                context.loop.delays());
  out.counter("process_cpu_seconds_total", "Total CPU time used by this process.")
      .add(usage.cpu_time);
  out.gauge("process_resident_memory_bytes", "Resident memory size in bytes.")
      .add(usage.resident_bytes);
  out.gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.")
      .add(usage.virtual_bytes);
  out.gauge("process_open_fds", "Number of open file descriptors.").add(usage.open_files);
  out.gauge("process_max_fds", "Maximum number of open file descriptors.")
      .add(os::open_files_max());
  out.gauge("process_start_time_seconds", "Process start time in seconds since the Unix epoch.")
      .add(context.started_at.time_since_epoch());
}

}  // namespace

net::Response MetricsPage::get(const net::Request& request) {
  using Format = wire::MetricsFormat;
  return render(request.accepts_openmetrics ? Format::openmetrics : Format::prometheus);
}

net::Response MetricsPage::render(wire::MetricsFormat format) {
  const Instant now = net::Loop::now();
  if (now >= usage_until_) {
    usage_ = os::usage();
    local_.refresh_units();
    usage_until_ = now + usage_ttl;
  }
  const wire::Status status = status_of(inputs_, now);
  const auto lease_end = claim_deadline(inputs_.engine, now);
  const Configuration& config = inputs_.engine.config();
  wire::MetricsWriter out{format};
  show_state(out, status, lease_end.value_or(now) - now);
  if (status.config) show_cluster(out, config, status);
  show_history(out, inputs_.metrics, config, now);
  show_traffic(out, inputs_);
  show_names(out, inputs_, now);
  show_jobs(out, inputs_);
  show_process(out, inputs_.context, usage_);
  net::Response answer{.body = std::move(out).finish(), .content_type = content_type_of(format)};
  answer.valid_until = lease_end;
  if (lease_end) answer.refresh = [this, format] { return render(format); };
  return answer;
}

}  // namespace duckduckgoose::node
