#include "node/http/metrics_page.hpp"

#include "os/open_files.hpp"
#include "wire/ids.hpp"

namespace duckduckgoose::node {

namespace {

void show_state(wire::MetricsWriter& out, const wire::Status& status, Duration lease_left) {
  out.gauge("duckduckgoose_build_info", "The version of the program; always 1.")
      .add(1, {{"version", status.version}});
  out.gauge("duckduckgoose_is_goose", "1: this node is the goose.")
      .add(status.mode == wire::Mode::goose);
  out.gauge("duckduckgoose_has_goose", "1: this node knows a goose.").add(status.goose.has_value());
  out.gauge("duckduckgoose_lease_remaining_seconds",
            "How long the lease of this node still lasts if it is not renewed.")
      .add(lease_left);
  out.gauge("duckduckgoose_healthy", "0: a command or hook of this node has failed.")
      .add(status.healthy);
  out.gauge("duckduckgoose_guarded", "1: a keeper watches this node.").add(status.guarded);
  if (status.has_vip) {
    out.gauge("duckduckgoose_has_vip", "1: this machine has the addresses of --vip.")
        .add(*status.has_vip);
  }
  if (status.has_vip || status.vip_trouble) {
    out.gauge("duckduckgoose_vip_trouble",
              "1: clients may not reach the goose at an address of --vip, or through its Service.")
        .add(status.vip_trouble.has_value());
  }
  if (status.goose) {
    out.gauge("duckduckgoose_work_is_done",
              "0: other nodes are there for work that the goose cannot do, so nobody does it.")
        .add(!status.undone);
  }
  if (status.token) {
    out.gauge("duckduckgoose_token", "The token of the goose.").add(status.token->value);
  }
}

/// Only for a node that is in a cluster.
void show_cluster(wire::MetricsWriter& out, const Configuration& config,
                  const wire::Status& status) {
  out.gauge("duckduckgoose_term", "The term of the goose.").add(status.term->value);
  out.gauge("duckduckgoose_promise_seconds", "How long the cluster waits for a silent goose.")
      .add(config.promise);
  out.gauge("duckduckgoose_config_version", "Grows with each change of the membership.")
      .add(config.stamp.version);
  out.gauge("duckduckgoose_voters", "How many nodes vote.").add(*status.voters);
  out.gauge("duckduckgoose_voters_connected", "The voters that this node reaches, and itself.")
      .add(*status.voters_connected);
  out.gauge("duckduckgoose_failures_tolerated",
            "How many of the connected voters may fail before there is no majority.")
      .add(*status.tolerates);
  out.gauge("duckduckgoose_host_failures_tolerated",
            "How many hosts may fail at the same time before there is no majority.")
      .add(*status.tolerates_hosts);
  out.gauge("duckduckgoose_observers", "The nodes without a vote that this node knows.")
      .add(*status.observers);
  if (!config.disabled.empty()) {
    out.gauge("duckduckgoose_name_disabled", "1 for each service that an operator has disabled.");
    for (const DisabledName& it : config.disabled) out.add(1, {{"name", it.name}});
  }
  out.gauge("duckduckgoose_link_up", "1: this voter is connected to this node.");
  for (const wire::MemberStatus& it : status.members) {
    if (it.voter && it.id != status.id) out.add(it.connected, {{"peer", wire::to_text(it.id)}});
  }
}

void show_history(wire::MetricsWriter& out, const Metrics& metrics, const Configuration& config,
                  Instant now) {
  out.tally("duckduckgoose_elections_started_total", "The elections that this node has started.",
            "kind", metrics.elections);
  out.tally("duckduckgoose_goose_changes_total", "How often another goose came, and why.", "cause",
            metrics.goose_changes);
  out.tally("duckduckgoose_tenure_end_total", "How often this node stopped being the goose.",
            "cause", metrics.tenure_ends);
  out.counter("duckduckgoose_no_goose_seconds_total", "How long this node has known no goose.")
      .add(metrics.time_without_goose(now));
  out.histogram("duckduckgoose_goose_gap_seconds",
                "How long this node knew no goose before another one came.", metrics.gaps);
  out.histogram("duckduckgoose_lease_slack_seconds",
                "What was left of the lease of this node at each renewal.", metrics.lease_slack);
  out.gauge("duckduckgoose_heartbeat_round_trip_seconds",
            "How long a voter took to acknowledge the last heartbeat of this node.");
  for (const Metrics::RoundTrip& it : metrics.round_trips) {
    if (it.took && config.has(it.voter)) out.add(*it.took, {{"peer", wire::to_text(it.voter)}});
  }
  out.counter("duckduckgoose_keeper_releases_total",
              "How often a keeper has proven to this node that another node is dead.")
      .add(metrics.keeper_releases);
  out.counter("duckduckgoose_foreign_cluster_seen_total",
              "How often this node met another cluster of the same name.")
      .add(metrics.foreign_clusters);
}

void show_traffic(wire::MetricsWriter& out, const StatusInputs& facts) {
  out.histogram("duckduckgoose_record_write_seconds", "How long this node took to save its record.",
                facts.engine.record_writes());
  const Counts& links = facts.peers.counts();
  out.counter("duckduckgoose_messages_total", "Messages between this node and others.");
  for (const auto& [type, count] : links.sent) {
    out.add(count, {{"type", type}, {"direction", "sent"}});
  }
  for (const auto& [type, count] : links.received) {
    out.add(count, {{"type", type}, {"direction", "received"}});
  }
  wire::Tally refused = facts.metrics.refusals;
  refused["malformed"] = links.malformed_frames;
  refused["unknown_type"] = links.unknown_frames;
  out.tally("duckduckgoose_messages_refused_total", "Messages that this node has refused.",
            "reason", refused);
  out.counter("duckduckgoose_http_requests_total", "Requests that this node has answered.");
  for (const auto& [answer, count] : facts.context.server.answers()) {
    out.add(count, {{"path", answer.first}, {"code", std::to_string(answer.second)}});
  }
  const supervise::Service::Counts& commands = facts.work.supervisor().service().counts();
  out.counter("duckduckgoose_command_starts_total", "How often the command of the goose started.")
      .add(commands.starts);
  out.tally("duckduckgoose_command_exits_total", "How the command of the goose has ended.", "how",
            commands.exits);
}

/// A node without runners, in a cluster without names, shows nothing here.
void show_names(wire::MetricsWriter& out, const NameExchange& exchange,
                const NameHistory::MoveCounts& changes, Instant now) {
  const names::NameAgent& agent = exchange.agent();
  if (!changes.empty()) {
    out.counter("duckduckgoose_name_changes_total",
                "How often a machine got the service while this node was the goose, and why.");
  }
  for (const auto& [name, causes] : changes) {
    for (const auto& [cause, count] : causes) out.add(count, {{"name", name}, {"cause", cause}});
  }
  const RunnerSync::OfMachine runners = exchange.runners_here();
  if (runners.empty()) return;
  using enum names::ServiceState;
  // `value_of` returns the value for one runner, or none if the runner does not tell it.
  const auto each = [&](const wire::Metric& metric, auto value_of) {
    out.gauge(metric);
    for (const auto& [name, runner] : runners) {
      const std::optional<std::uint64_t> value = value_of(runner.status);
      if (value) out.add(*value, {{"name", name}});
    }
  };
  const auto is_here = [&](const auto& it) { return turn_here(agent, it.name, now) != nullptr; };
  each(wire::name_is_goose, is_here);
  each(wire::name_healthy, [&](const auto& it) { return !exchange.is_ill(it.name, it.state); });
  each(wire::name_running, [&](const auto& it) {
    return it.state == unknown ? std::nullopt : std::optional{it.state == running && is_here(it)};
  });
  each(wire::name_spare, [](const auto& it) {
    return it.state == unknown ? std::nullopt : std::optional{it.state == waiting};
  });
  each(wire::name_expects_spare, wire::expects_spare);
  each({"duckduckgoose_name_settings", "A hash of the kind and the addresses of the service."},
       [](const auto& it) {
         return it.job.empty() ? std::nullopt
                               : std::optional{wire::hash_of(wire::identity_in(it.job))};
       });
  out.gauge(wire::name_state);
  for (const auto& [name, runner] : runners) {
    out.add(1, {{"name", name}, {"state", std::string{wire::word_of(runner.status.state)}}});
  }
  out.counter("duckduckgoose_name_failures_total",
              "How often the service has begun to fail here since its runner reached this node.");
  for (const auto& [name, runner] : runners) out.add(exchange.failures_of(name), {{"name", name}});
}

void show_process(wire::MetricsWriter& out, const Context& context, const os::Usage& usage) {
  out.histogram("duckduckgoose_loop_stall_seconds", "How late this node was for its timers.",
                context.loop.delays());
  out.counter("process_cpu_seconds_total", "Processor time of this process.")
      .add(usage.processor_time);
  out.gauge("process_resident_memory_bytes", "Memory of this process.").add(usage.resident_bytes);
  out.gauge("process_virtual_memory_bytes", "Address space of this process.")
      .add(usage.virtual_bytes);
  out.gauge("process_open_fds", "Open files and sockets.").add(usage.open_files);
  out.gauge("process_max_fds", "How many files and sockets may be open.").add(os::open_files_max());
  out.gauge("process_start_time_seconds", "When this process started, since 1970.")
      .add(context.began_at.time_since_epoch());
}

}  // namespace

net::Response MetricsPage::get(const net::Request& request) {
  using Format = wire::MetricsFormat;
  return render(request.takes_openmetrics ? Format::openmetrics : Format::prometheus);
}

net::Response MetricsPage::render(wire::MetricsFormat format) {
  const Instant now = net::Loop::now();
  if (now >= usage_until_) {
    usage_ = os::usage();
    facts_.name_exchange.units().refresh();
    usage_until_ = now + usage_kept;
  }
  const wire::Status status = status_of(facts_, now);
  const auto lease_end = claim_ends(facts_.engine, now);
  const Configuration& config = facts_.engine.config();
  wire::MetricsWriter out{format};
  show_state(out, status, lease_end.value_or(now) - now);
  if (status.config) show_cluster(out, config, status);
  show_history(out, facts_.metrics, config, now);
  show_traffic(out, facts_);
  show_names(out, facts_.name_exchange, facts_.context.history.names().changes(), now);
  show_process(out, facts_.context, usage_);
  net::Response answer{.body = std::move(out).finish(), .content_type = content_type_of(format)};
  answer.valid_until = lease_end;
  if (lease_end) answer.refresh = [this, format] { return render(format); };
  return answer;
}

}  // namespace duckduckgoose::node
