# Prometheus alerting rules. They assume one job per cluster. See docs/monitoring.md for how to
# respond to each alert.
groups:
  - name: duckduckgoose
    rules:
      # Nodes are scraped at different times. Around a handover, every node might be scraped while
      # it is a duck, so this checks whether any node sees a goose (the leader).
      - alert: DuckDuckGooseNoGoose
        expr: max by (job) (duckduckgoose_has_goose) == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no goose (leader)"
          description: "Run `duckduckgoose status` on any node to find the cause."

      # `up` covers targets that are not responding, but does not say which targets are nodes.
      - alert: DuckDuckGooseNoNode
        expr: max by (job) (up and last_over_time(duckduckgoose_has_goose[7d])) == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "No node in {{ $labels.job }} is responding"
          description: "The nodes are down, or Prometheus cannot reach them."

      # Only nodes with --vip export this metric.
      - alert: DuckDuckGooseNoAddress
        expr: max by (job) (duckduckgoose_has_vip) == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "No machine in {{ $labels.job }} has the virtual IP"
          description: "The goose was started without --vip or cannot add the address. Check its log."

      - alert: DuckDuckGooseAddressTrouble
        expr: max by (job, instance) (duckduckgoose_vip_trouble) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The virtual IP of {{ $labels.job }} might be unreachable"
          description: "Run `duckduckgoose status` on {{ $labels.instance }} to find the cause."

      # Only the goose is connected to every node, so it has the best view of the configured work.
      - alert: DuckDuckGooseNobodyWorks
        expr: max by (job) (duckduckgoose_work_is_done and duckduckgoose_is_goose == 1) == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "The workload of {{ $labels.job }} is not running"
          description: >-
            The goose was started without the workload. Run `duckduckgoose status` to see what is
            missing.

      # A slow start also makes a node unhealthy, and so does the minute after it has failed over.
      - alert: DuckDuckGooseNodeUnhealthy
        expr: max by (job, instance) (duckduckgoose_healthy) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The workload of {{ $labels.job }} keeps failing on {{ $labels.instance }}"
          description: "Run `duckduckgoose status` on {{ $labels.instance }} to find the cause."

      # Nodes are scraped at different times, so after a move every node might report 0 once.
      # Clients such as wait.js do not report whether their service is running. For those,
      # holding the service counts as running it.
      # A node that is cut off from the goose might have missed `enable`, so its list of disabled
      # services is ignored here and in the next alert.
      - alert: DuckDuckGooseNobodyHasName
        expr: >-
          max by (job, name) (duckduckgoose_name_running or duckduckgoose_name_is_goose) == 0
          unless on (job, name) (duckduckgoose_name_disabled unless on (job, instance)
            (duckduckgoose_has_goose == 0 and on (job) duckduckgoose_has_goose == 1))
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.name }} is not running on any machine in {{ $labels.job }}"
          description: "Run `duckduckgoose status --name {{ $labels.name }}` on any node to find the cause."

      # A service that fails immediately on every start is counted as only one failure, but it
      # remains in the `failing` state.
      - alert: DuckDuckGooseServiceKeepsFailing
        expr: >-
          (sum by (job, name) (increase(duckduckgoose_name_failures_total[10m])) > 3.5
          or max by (job, name) (duckduckgoose_name_state{state="failing"}))
          unless on (job, name) (duckduckgoose_name_disabled unless on (job, instance)
            (duckduckgoose_has_goose == 0 and on (job) duckduckgoose_has_goose == 1))
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.name }} keeps failing in {{ $labels.job }}"
          description: >-
            Run `journalctl -u duckduckgoose@{{ $labels.name }}` on the active machine to see the
            errors. With the library, read the application's log.

      - alert: DuckDuckGooseServiceLostLease
        expr: increase(duckduckgoose_name_lapses_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.name }} was stopped on {{ $labels.instance }} because its lease was not
            renewed in time
          description: "Run `duckduckgoose status --all` to see whether a longer election timeout would help."

      # Excludes single-node clusters, which cannot have a spare. Includes runners that use an
      # external store, which have no cluster.
      - alert: DuckDuckGooseServiceHasNoSpare
        expr: >-
          max by (job, name) (duckduckgoose_name_spare or 1 - duckduckgoose_name_is_goose) == 0
          and on (job, name) duckduckgoose_name_is_goose == 1
          and on (job) (duckduckgoose_voters + duckduckgoose_observers > 1 or duckduckgoose_store_up)
          unless on (job, name) duckduckgoose_name_expects_spare == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.name }} has no spare machine in {{ $labels.job }}"
          description: "Run `duckduckgoose status --all` to see why no other machine can take over."

      - alert: DuckDuckGooseServiceDiffers
        expr: >-
          max by (job, name) (duckduckgoose_name_settings)
          != min by (job, name) (duckduckgoose_name_settings)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.name }} has different virtual IPs, service types or takeover delays across
            the machines in {{ $labels.job }}
          description: "Run `duckduckgoose status --all` to see the differences."

      - alert: DuckDuckGooseNameTrouble
        expr: max by (job, instance, name) (duckduckgoose_name_healthy) == 0
        for: 30s  # If another machine takes over, this one backs off for only a minute.
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot run {{ $labels.name }} in {{ $labels.job }}"
          description: >-
            Run `duckduckgoose status --name {{ $labels.name }}` on {{ $labels.instance }} to find
            the cause.

      # Only the goose exports this metric, so it has a gap when the goose changes.
      - alert: DuckDuckGooseJobFailing
        expr: max by (job, name) (last_over_time(duckduckgoose_job_failing[1m])) == 1
        labels:
          severity: warning
        annotations:
          summary: "The cron job {{ $labels.name }} is failing in {{ $labels.job }}"
          description: "Run `duckduckgoose status --all` to see what has happened to its latest run."

      # The next three alerts apply to runners that use an external store and --probe-port.
      - alert: DuckDuckGooseNoRunner
        expr: max by (job) (up) == 0 and on (job) last_over_time(duckduckgoose_store_up[7d])
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No runner in {{ $labels.job }} is responding"
          description: "The runners are down or in CrashLoopBackOff, or Prometheus cannot reach them."

      # Kubernetes restarts a runner that the store rejects, so this metric has gaps.
      - alert: DuckDuckGooseStoreRefuses
        expr: max by (job, instance, name) (last_over_time(duckduckgoose_store_refuses[6m])) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: >-
            The external store for {{ $labels.name }} is rejecting requests from
            {{ $labels.instance }} in {{ $labels.job }}
          description: "A token, a permission or the Lease is missing. Check the runner's log or /readyz."

      - alert: DuckDuckGooseStoreAway
        expr: max by (job, instance, name) (duckduckgoose_store_up + duckduckgoose_store_refuses) == 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.instance }} in {{ $labels.job }} cannot use the external store for
            {{ $labels.name }}
          description: "The command will stop when its lease expires. Check the runner's log for the cause."

      # The goose cannot see a partition between the other voters. If it fails, at least one of them
      # must still reach a quorum.
      - alert: DuckDuckGooseNoFailureTolerated
        expr: >-
          max by (job) (duckduckgoose_failures_tolerated and duckduckgoose_is_goose == 1) == 0
          or max by (job) (duckduckgoose_failures_tolerated and duckduckgoose_is_voter == 1
            and duckduckgoose_is_goose == 0 and duckduckgoose_has_goose == 1) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} will lose its quorum if one more voter fails"
          description: "Run `duckduckgoose status --all` to see which voters are missing."

      # A dead voter's last round trip is still exported.
      - alert: DuckDuckGooseVoterTooSlow
        expr: >-
          duckduckgoose_heartbeat_round_trip_seconds
          > ignoring (peer) group_left () 0.88 * duckduckgoose_promise_seconds
          and duckduckgoose_link_up == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Voter {{ $labels.peer }} is too slow to add fault tolerance to {{ $labels.job }}"
          description: >-
            Run `duckduckgoose status --all` while there is still a goose. Fix the network, or raise
            the election timeout.

      # The threshold is 3.5 because increase() extrapolates 3 changes to slightly more than 3.
      - alert: DuckDuckGooseChangesOften
        expr: >-
          max by (job) (sum by (job, instance) (increase(duckduckgoose_goose_changes_total[10m])))
          > 3.5
        labels:
          severity: warning
        annotations:
          summary: "The goose of {{ $labels.job }} has changed more than 3 times in 10 minutes"
          description: "See the `cause` label of duckduckgoose_goose_changes_total for the reasons."

      - alert: DuckDuckGooseLeaseRunsLow
        expr: >-
          histogram_quantile(0.01, rate(duckduckgoose_lease_slack_seconds_bucket[10m]))
          < 0.3 * min_over_time(duckduckgoose_promise_seconds[10m])
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}, the goose of {{ $labels.job }}, is at risk of losing its lease"
          description: >-
            1% of lease renewals had only {{ $value | humanizeDuration }} or less to spare. The
            network, the machine or its disk is slow.

      # For a short time after a handover, both the old and the new goose appear in the metrics.
      - alert: DuckDuckGooseTwoClusters
        expr: sum by (job) (min_over_time(duckduckgoose_is_goose[2m])) > 1
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has split into {{ $value }} clusters, each with its own goose"
          description: >-
            A node was recovered while the others were still running, or was started as a
            single-node cluster.

      # Two geese with different tokens are not a conflict: the old goose was scraped before the new
      # one took over.
      - alert: DuckDuckGooseTwoGeese
        expr: >-
          count_values by (job) ("token", duckduckgoose_token and duckduckgoose_is_goose == 1) > 1
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.job }} has {{ $value }} geese with the same fencing token
            ({{ $labels.token }})
          description: >-
            Either Prometheus is scraping one node at two addresses, or a machine was cloned. Remove
            the duplicate.
