# When each alert must come and when not: promtool test rules tests/packaging/alerts_test.yml
rule_files: [../../packaging/alerts.yml]
evaluation_interval: 5s

tests:
  - name: No goose for 10 s. A handover is none, although for a while no node said that it was the goose.
    interval: 5s
    input_series:
      - series: duckduckgoose_has_goose{job="pond", instance="a"}
        values: 1 1 0 1 1 1 0 0 0 0 1
      - series: duckduckgoose_has_goose{job="pond", instance="b"}
        values: 1 1 1 1 1 1 0 0 0 _ 1
      - series: duckduckgoose_is_goose{job="pond", instance="a"}
        values: 1 0 0 0 0 0 0 0 0 0 1
      - series: duckduckgoose_is_goose{job="pond", instance="b"}
        values: 0 0 0 0 1 1 0 0 0 _ 0
    alert_rule_test:
      - {eval_time: 15s, alertname: DuckDuckGooseNoGoose}
      - {eval_time: 35s, alertname: DuckDuckGooseNoGoose}
      - eval_time: 40s
        alertname: DuckDuckGooseNoGoose
        exp_alerts:
          - exp_labels: {job: pond, severity: critical}
            exp_annotations:
              summary: pond has no goose (leader)
              description: "Run `duckduckgoose status` on any node to find the cause."
      - {eval_time: 50s, alertname: DuckDuckGooseNoGoose}

  - name: No node answers for 10 s. The other job has no nodes.
    interval: 5s
    input_series:
      - series: up{job="pond", instance="a"}
        values: 1 0 0 0 0 0 1
      - series: up{job="pond", instance="b"}
        values: 1 1 0 0 0 0 0
      - series: up{job="web", instance="c"}
        values: 0x6
      - series: duckduckgoose_has_goose{job="pond", instance="a"}
        values: 1 stale _ _ _ _ 1
      - series: duckduckgoose_has_goose{job="pond", instance="b"}
        values: 1 1 stale _ _ _ _
    alert_rule_test:
      - {eval_time: 15s, alertname: DuckDuckGooseNoNode}
      - eval_time: 20s
        alertname: DuckDuckGooseNoNode
        exp_alerts:
          - exp_labels: {job: pond, severity: critical}
            exp_annotations:
              summary: No node in pond is responding
              description: "The nodes are down, or Prometheus cannot reach them."
      - {eval_time: 30s, alertname: DuckDuckGooseNoNode}

  - name: Machines wait for a name, and none has it for a minute. Another name only moves.
    interval: 15s
    input_series:
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="mail"}
        values: 1 0 0 0 0 0 1
      - series: duckduckgoose_name_is_goose{job="pond", instance="b", name="mail"}
        values: 0 0 0 0 0 0 0
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="web"}
        values: 1 0 0 0 0 0 0
      - series: duckduckgoose_name_is_goose{job="pond", instance="b", name="web"}
        values: 0 0 1 1 1 1 1
    alert_rule_test:
      - {eval_time: 60s, alertname: DuckDuckGooseNobodyHasName}
      - eval_time: 75s
        alertname: DuckDuckGooseNobodyHasName
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: critical}
            exp_annotations:
              summary: mail is not running on any machine in pond
              description: "Run `duckduckgoose status --name mail` on any node to find the cause."
      - {eval_time: 90s, alertname: DuckDuckGooseNobodyHasName}

  - name: A machine has a service that does not run, and that fails all the time.
    interval: 30s
    input_series:
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="mail"}
        values: 1x6
      - series: duckduckgoose_name_running{job="pond", instance="a", name="mail"}
        values: 1 0 0 0 0 1 1
      - series: duckduckgoose_name_state{job="pond", instance="a", name="mail", state="failing"}
        values: _ 1 1 1 1 stale
    alert_rule_test:
      - {eval_time: 60s, alertname: DuckDuckGooseNobodyHasName}
      - eval_time: 90s
        alertname: DuckDuckGooseNobodyHasName
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: critical}
            exp_annotations:
              summary: mail is not running on any machine in pond
              description: "Run `duckduckgoose status --name mail` on any node to find the cause."
      - eval_time: 90s
        alertname: DuckDuckGooseServiceKeepsFailing
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: warning}
            exp_annotations:
              summary: mail keeps failing in pond
              description: &keeps_failing >-
                Run `journalctl -u duckduckgoose@mail` on the active machine to see the errors. With
                the library, read the application's log.
      - {eval_time: 150s, alertname: DuckDuckGooseNobodyHasName}
      - {eval_time: 150s, alertname: DuckDuckGooseServiceKeepsFailing}

  - name: A service that kept failing has been disabled.
    interval: 1m
    input_series:
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="mail"}
        values: 0x10
      - series: duckduckgoose_name_failures_total{job="pond", instance="a", name="mail"}
        values: 0 5 10x8
      - series: duckduckgoose_name_disabled{job="pond", instance="b", name="mail"}
        values: 1x10
    alert_rule_test:
      - {eval_time: 6m, alertname: DuckDuckGooseNobodyHasName}
      - {eval_time: 6m, alertname: DuckDuckGooseServiceKeepsFailing}

  - name: The node c is cut off and has missed `enable`. In the job lake, no node has a goose.
    interval: 1m
    input_series:
      - series: duckduckgoose_has_goose{job="pond", instance="a"}
        values: 1x10
      - series: duckduckgoose_has_goose{job="pond", instance="c"}
        values: 0x10
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="mail"}
        values: 0x10
      - series: duckduckgoose_name_state{job="pond", instance="a", name="mail", state="failing"}
        values: 1x10
      - series: duckduckgoose_name_disabled{job="pond", instance="c", name="mail"}
        values: 1x10
      - series: duckduckgoose_name_is_goose{job="pond", instance="c", name="web"}
        values: 0x10
      - series: duckduckgoose_name_disabled{job="pond", instance="a", name="web"}
        values: 1x10
      - series: duckduckgoose_has_goose{job="lake", instance="d"}
        values: 0x10
      - series: duckduckgoose_name_is_goose{job="lake", instance="d", name="mail"}
        values: 0x10
      - series: duckduckgoose_name_disabled{job="lake", instance="d", name="mail"}
        values: 1x10
    alert_rule_test:
      - eval_time: 2m
        alertname: DuckDuckGooseNobodyHasName
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: critical}
            exp_annotations:
              summary: mail is not running on any machine in pond
              description: "Run `duckduckgoose status --name mail` on any node to find the cause."
      - eval_time: 2m
        alertname: DuckDuckGooseServiceKeepsFailing
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: warning}
            exp_annotations:
              summary: mail keeps failing in pond
              description: *keeps_failing

  - name: One service crashes each minute, and another one has crashed once.
    interval: 1m
    input_series:
      - series: duckduckgoose_name_failures_total{job="pond", instance="a", name="mail"}
        values: 0+1x10
      - series: duckduckgoose_name_failures_total{job="pond", instance="a", name="web"}
        values: 0 0 1x8
    alert_rule_test:
      - {eval_time: 3m, alertname: DuckDuckGooseServiceKeepsFailing}
      - eval_time: 6m
        alertname: DuckDuckGooseServiceKeepsFailing
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: warning}
            exp_annotations:
              summary: mail keeps failing in pond
              description: *keeps_failing

  # Each replica reports from its third exception in a row, and then ends its turn after the pause.
  - name: A task fails on both replicas, at intervals of 1 s (the job fast) and 30 s (the job slow).
    interval: 30s
    input_series:
      - series: duckduckgoose_name_failures_total{job="fast", instance="a", name="mail"}
        values: 0+15x14
      - series: duckduckgoose_name_failures_total{job="fast", instance="b", name="mail"}
        values: 0+15x14
      - series: duckduckgoose_name_failures_total{job="slow", instance="a", name="mail"}
        values: 0 0 1x5 2x5 3
      - series: duckduckgoose_name_failures_total{job="slow", instance="b", name="mail"}
        values: 0x4 1x5 2x3
    alert_rule_test:
      - eval_time: 7m
        alertname: DuckDuckGooseServiceKeepsFailing
        exp_alerts:
          - exp_labels: {job: fast, name: mail, severity: warning}
            exp_annotations: {summary: mail keeps failing in fast, description: *keeps_failing}
          - exp_labels: {job: slow, name: mail, severity: warning}
            exp_annotations: {summary: mail keeps failing in slow, description: *keeps_failing}

  - name: A task fails at intervals of 300 s, first on a and then on b. Later, it hangs on a.
    interval: 1m
    input_series:
      - series: duckduckgoose_name_healthy{job="pond", instance="a", name="mail"}
        values: 1x9 0x4 1x15 0x30
      - series: duckduckgoose_name_healthy{job="pond", instance="b", name="mail"}
        values: 1x24 0x4 1x31
    alert_rule_test:
      - {eval_time: 9m, alertname: DuckDuckGooseNameTrouble}
      - eval_time: 11m
        alertname: DuckDuckGooseNameTrouble
        exp_alerts: &trouble_on_a
          - exp_labels: {job: pond, instance: a, name: mail, severity: warning}
            exp_annotations:
              summary: a cannot run mail in pond
              description: "Run `duckduckgoose status --name mail` on a to find the cause."
      - {eval_time: 32m, alertname: DuckDuckGooseNameTrouble, exp_alerts: *trouble_on_a}

  - name: The goose's command starts slowly, and later keeps crashing.
    interval: 30s
    input_series:
      - series: duckduckgoose_healthy{job="pond", instance="a"}
        values: 1 0 0 0 0 1 0x9 1
    alert_rule_test:
      - {eval_time: 2m25s, alertname: DuckDuckGooseNodeUnhealthy}
      - eval_time: 5m
        alertname: DuckDuckGooseNodeUnhealthy
        exp_alerts:
          - exp_labels: {job: pond, instance: a, severity: warning}
            exp_annotations:
              summary: The workload of pond keeps failing on a
              description: "Run `duckduckgoose status` on a to find the cause."
      - {eval_time: 8m, alertname: DuckDuckGooseNodeUnhealthy}

  - name: The lease of one service lapses once.
    interval: 1m
    input_series:
      - series: duckduckgoose_name_lapses_total{job="pond", instance="a", name="mail"}
        values: 0 0 1x70
      - series: duckduckgoose_name_lapses_total{job="pond", instance="a", name="web"}
        values: 0x72
    alert_rule_test:
      - {eval_time: 1m, alertname: DuckDuckGooseServiceLostLease}
      - eval_time: 3m
        alertname: DuckDuckGooseServiceLostLease
        exp_alerts:
          - exp_labels: {job: pond, instance: a, name: mail, severity: warning}
            exp_annotations:
              summary: mail was stopped on a because its lease was not renewed in time
              description: "Run `duckduckgoose status --all` to see whether a longer election timeout would help."
      - {eval_time: 65m, alertname: DuckDuckGooseServiceLostLease}

  - name: One service has no spare. The spare of the other one sends no reports.
    interval: 1m
    input_series:
      - series: duckduckgoose_voters{job="pond", instance="a"}
        values: 3x6
      - series: duckduckgoose_observers{job="pond", instance="a"}
        values: 0x6
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="mail"}
        values: 1x6
      - series: duckduckgoose_name_spare{job="pond", instance="a", name="mail"}
        values: 0x6
      - series: duckduckgoose_name_is_goose{job="pond", instance="b", name="mail"}
        values: 0x6
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="web"}
        values: 1x6
      - series: duckduckgoose_name_spare{job="pond", instance="a", name="web"}
        values: 0x6
      - series: duckduckgoose_name_is_goose{job="pond", instance="b", name="web"}
        values: 0x6
      - series: duckduckgoose_name_spare{job="pond", instance="b", name="mail"}
        values: 1 0x5
      - series: duckduckgoose_name_expects_spare{job="pond", instance="a", name="mail"}
        values: 1x6
      - series: duckduckgoose_name_is_goose{job="pond", instance="a", name="db"}
        values: 1x6
      - series: duckduckgoose_name_expects_spare{job="pond", instance="a", name="db"}
        values: 0x6
    alert_rule_test:
      - {eval_time: 5m, alertname: DuckDuckGooseServiceHasNoSpare}
      - eval_time: 6m
        alertname: DuckDuckGooseServiceHasNoSpare
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: warning}
            exp_annotations:
              summary: mail has no spare machine in pond
              description: "Run `duckduckgoose status --all` to see why no other machine can take over."

  - name: Of two runners with a store one is refused, and restarts. The store is away for the other. Then both end.
    interval: 1m
    input_series:
      - series: up{job="pods", instance="a"}
        values: 1x7 0x3
      - series: up{job="pods", instance="b"}
        values: 1 1 0x9
      - series: duckduckgoose_name_is_goose{job="pods", instance="a", name="mail"}
        values: 1x7 stale
      - series: duckduckgoose_name_spare{job="pods", instance="a", name="mail"}
        values: 0x7 stale
      - series: duckduckgoose_store_up{job="pods", instance="a", name="mail"}
        values: 1 1 1 0 0 1 1 1 stale
      - series: duckduckgoose_store_refuses{job="pods", instance="a", name="mail"}
        values: 0x7 stale
      - series: duckduckgoose_store_up{job="pods", instance="b", name="mail"}
        values: 1 0 stale
      - series: duckduckgoose_store_refuses{job="pods", instance="b", name="mail"}
        values: 0 1 stale
    alert_rule_test:
      - {eval_time: 1m, alertname: DuckDuckGooseStoreRefuses}
      - eval_time: 6m
        alertname: DuckDuckGooseStoreRefuses
        exp_alerts:
          - exp_labels: {job: pods, instance: b, name: mail, severity: critical}
            exp_annotations:
              summary: The external store for mail is rejecting requests from b in pods
              description: "A token, a permission or the Lease is missing. Check the runner's log or /readyz."
      - {eval_time: 110s, alertname: DuckDuckGooseStoreAway}
      - eval_time: 4m
        alertname: DuckDuckGooseStoreAway
        exp_alerts:
          - exp_labels: {job: pods, instance: a, name: mail, severity: warning}
            exp_annotations:
              summary: a in pods cannot use the external store for mail
              description: >-
                The command will stop when its lease expires. Check the runner's log for the cause.
      - eval_time: 6m
        alertname: DuckDuckGooseServiceHasNoSpare
        exp_alerts:
          - exp_labels: {job: pods, name: mail, severity: warning}
            exp_annotations:
              summary: mail has no spare machine in pods
              description: "Run `duckduckgoose status --all` to see why no other machine can take over."
      - {eval_time: 8m, alertname: DuckDuckGooseNoRunner}
      - eval_time: 10m
        alertname: DuckDuckGooseNoRunner
        exp_alerts:
          - exp_labels: {job: pods, severity: critical}
            exp_annotations:
              summary: No runner in pods is responding
              description: "The runners are down or in CrashLoopBackOff, or Prometheus cannot reach them."

  - name: Two machines have different addresses for one service.
    interval: 1m
    input_series:
      - series: duckduckgoose_name_settings{job="pond", instance="a", name="mail"}
        values: 7x7
      - series: duckduckgoose_name_settings{job="pond", instance="b", name="mail"}
        values: 7 9x5 7
      - series: duckduckgoose_name_settings{job="pond", instance="a", name="web"}
        values: 3x7
    alert_rule_test:
      - {eval_time: 5m, alertname: DuckDuckGooseServiceDiffers}
      - eval_time: 6m
        alertname: DuckDuckGooseServiceDiffers
        exp_alerts:
          - exp_labels: {job: pond, name: mail, severity: warning}
            exp_annotations:
              summary: mail has different virtual IPs, service types or takeover delays across the machines in pond
              description: "Run `duckduckgoose status --all` to see the differences."
      - {eval_time: 7m, alertname: DuckDuckGooseServiceDiffers}

  - name: Two nodes are the goose for 5 min. For a minute that may be a handover.
    interval: 1m
    input_series:
      - series: duckduckgoose_is_goose{job="pond", instance="a"}
        values: 1 1 0 0 1 1 1 1 1 1 1
      - series: duckduckgoose_is_goose{job="pond", instance="b"}
        values: 0 1 1 1 1 1 1 1 1 1 1
    alert_rule_test:
      - {eval_time: 2m, alertname: DuckDuckGooseTwoClusters}
      - {eval_time: 8m, alertname: DuckDuckGooseTwoClusters}
      - eval_time: 9m
        alertname: DuckDuckGooseTwoClusters
        exp_alerts:
          - exp_labels: {job: pond, severity: critical}
            exp_annotations:
              summary: pond has split into 2 clusters, each with its own goose
              description: >-
                A node was recovered while the others were still running, or was started as a
                single-node cluster.

  - name: No machine has the address for 10 s. Each may have been without it when it was scraped.
    interval: 5s
    input_series:
      - series: duckduckgoose_has_vip{job="pond", instance="a"}
        values: 1 0 0 0 0 0 1
      - series: duckduckgoose_has_vip{job="pond", instance="b"}
        values: 0 0 1 0 0 0 0
    alert_rule_test:
      - {eval_time: 5s, alertname: DuckDuckGooseNoAddress}
      - {eval_time: 20s, alertname: DuckDuckGooseNoAddress}
      - eval_time: 25s
        alertname: DuckDuckGooseNoAddress
        exp_alerts:
          - exp_labels: {job: pond, severity: critical}
            exp_annotations:
              summary: No machine in pond has the virtual IP
              description: "The goose was started without --vip or cannot add the address. Check its log."
      - {eval_time: 30s, alertname: DuckDuckGooseNoAddress}

  - name: Another machine has the address too for 1 min.
    interval: 30s
    input_series:
      - series: duckduckgoose_vip_trouble{job="pond", instance="a"}
        values: 0 1 1 1 0
      - series: duckduckgoose_vip_trouble{job="pond", instance="b"}
        values: 0 0 0 0 0
    alert_rule_test:
      - {eval_time: 60s, alertname: DuckDuckGooseAddressTrouble}
      - eval_time: 90s
        alertname: DuckDuckGooseAddressTrouble
        exp_alerts:
          - exp_labels: {job: pond, instance: a, severity: warning}
            exp_annotations:
              summary: The virtual IP of pond might be unreachable
              description: "Run `duckduckgoose status` on a to find the cause."
      - {eval_time: 120s, alertname: DuckDuckGooseAddressTrouble}

  - name: One of two machines cannot do the work of a name for a minute.
    interval: 15s
    input_series:
      - series: duckduckgoose_name_healthy{job="pond", instance="a", name="mail"}
        values: 1 0 0 0 1
      - series: duckduckgoose_name_healthy{job="pond", instance="b", name="mail"}
        values: 1 1 1 1 1
    alert_rule_test:
      - {eval_time: 30s, alertname: DuckDuckGooseNameTrouble}
      - eval_time: 45s
        alertname: DuckDuckGooseNameTrouble
        exp_alerts:
          - exp_labels: {job: pond, instance: a, name: mail, severity: warning}
            exp_annotations:
              summary: a cannot run mail in pond
              description: "Run `duckduckgoose status --name mail` on a to find the cause."
      - {eval_time: 60s, alertname: DuckDuckGooseNameTrouble}

  - name: Nobody does the work for 10 s, as the goose sees it. A goose without it may hand over at once.
    interval: 5s
    input_series:
      - series: duckduckgoose_work_is_done{job="pond", instance="a"}
        values: 1 0 1 0 0 0 1
      - series: duckduckgoose_work_is_done{job="pond", instance="b"}
        values: 1 1 1 1 1 1 1
      - series: duckduckgoose_is_goose{job="pond", instance="a"}
        values: 1x6
      - series: duckduckgoose_is_goose{job="pond", instance="b"}
        values: 0x6
    alert_rule_test:
      - {eval_time: 20s, alertname: DuckDuckGooseNobodyWorks}
      - eval_time: 25s
        alertname: DuckDuckGooseNobodyWorks
        exp_alerts:
          - exp_labels: {job: pond, severity: critical}
            exp_annotations:
              summary: The workload of pond is not running
              description: >-
                The goose was started without the workload. Run `duckduckgoose status` to see what
                is missing.
      - {eval_time: 30s, alertname: DuckDuckGooseNobodyWorks}

  - name: No failure is tolerated for 5 min, as the goose sees it. Ducks may reach more voters, or fewer.
    interval: 1m
    input_series:
      - series: duckduckgoose_failures_tolerated{job="pond", instance="a"}
        values: 1x9 0x9
      - series: duckduckgoose_failures_tolerated{job="pond", instance="b"}
        values: 1x20
      - series: duckduckgoose_failures_tolerated{job="pond", instance="c"}
        values: 0x20
      - series: duckduckgoose_is_goose{job="pond", instance="a"}
        values: 1x20
      - series: duckduckgoose_is_goose{job="pond", instance="b"}
        values: 0x20
      - series: duckduckgoose_is_goose{job="pond", instance="c"}
        values: 0x20
    alert_rule_test:
      - {eval_time: 14m, alertname: DuckDuckGooseNoFailureTolerated}
      - eval_time: 15m
        alertname: DuckDuckGooseNoFailureTolerated
        exp_alerts:
          - exp_labels: {job: pond, severity: warning}
            exp_annotations:
              summary: pond will lose its quorum if one more voter fails
              description: "Run `duckduckgoose status --all` to see which voters are missing."

  - name: No other voter would reach a quorum without the goose. One that would is enough, but an observer is not.
    interval: 1m
    input_series:
      - {series: 'duckduckgoose_failures_tolerated{job="pond", instance="a"}', values: 1x20}
      - {series: 'duckduckgoose_is_goose{job="pond", instance="a"}', values: 1+0x20}
      - {series: 'duckduckgoose_is_voter{job="pond", instance="a"}', values: 1+0x20}
      - {series: 'duckduckgoose_has_goose{job="pond", instance="a"}', values: 1+0x20}
      - {series: 'duckduckgoose_failures_tolerated{job="pond", instance="b"}', values: 1x9 0x9}
      - {series: 'duckduckgoose_is_goose{job="pond", instance="b"}', values: 0+0x20}
      - {series: 'duckduckgoose_is_voter{job="pond", instance="b"}', values: 1+0x20}
      - {series: 'duckduckgoose_has_goose{job="pond", instance="b"}', values: 1+0x20}
      - {series: 'duckduckgoose_failures_tolerated{job="pond", instance="observer"}', values: 1x20}
      - {series: 'duckduckgoose_is_goose{job="pond", instance="observer"}', values: 0+0x20}
      - {series: 'duckduckgoose_is_voter{job="pond", instance="observer"}', values: 0+0x20}
      - {series: 'duckduckgoose_has_goose{job="pond", instance="observer"}', values: 1+0x20}
      - {series: 'duckduckgoose_failures_tolerated{job="five", instance="b"}', values: 1x20}
      - {series: 'duckduckgoose_is_goose{job="five", instance="b"}', values: 0+0x20}
      - {series: 'duckduckgoose_is_voter{job="five", instance="b"}', values: 1+0x20}
      - {series: 'duckduckgoose_has_goose{job="five", instance="b"}', values: 1+0x20}
      - {series: 'duckduckgoose_failures_tolerated{job="five", instance="c"}', values: 0x20}
      - {series: 'duckduckgoose_is_goose{job="five", instance="c"}', values: 0+0x20}
      - {series: 'duckduckgoose_is_voter{job="five", instance="c"}', values: 1+0x20}
      - {series: 'duckduckgoose_has_goose{job="five", instance="c"}', values: 1+0x20}
      - {series: 'duckduckgoose_failures_tolerated{job="isolated", instance="b"}', values: 0x20}
      - {series: 'duckduckgoose_is_goose{job="isolated", instance="b"}', values: 0+0x20}
      - {series: 'duckduckgoose_is_voter{job="isolated", instance="b"}', values: 1+0x20}
      - {series: 'duckduckgoose_has_goose{job="isolated", instance="b"}', values: 0+0x20}
    alert_rule_test:
      - {eval_time: 14m, alertname: DuckDuckGooseNoFailureTolerated}
      - eval_time: 15m
        alertname: DuckDuckGooseNoFailureTolerated
        exp_alerts:
          - exp_labels: {job: pond, severity: warning}
            exp_annotations:
              summary: pond will lose its quorum if one more voter fails
              description: "Run `duckduckgoose status --all` to see which voters are missing."

  - name: A voter is too slow for a minute. A single late response is ignored, and so is a distant or dead voter.
    interval: 15s
    input_series:
      - series: duckduckgoose_heartbeat_round_trip_seconds{job="pond", instance="a", peer="b1b2c3d4e5f60718"}
        values: 1.7x20
      - series: duckduckgoose_heartbeat_round_trip_seconds{job="pond", instance="a", peer="c1b2c3d4e5f60718"}
        values: 0.1 3 0.1 0.1 1.8x16
      - series: duckduckgoose_promise_seconds{job="pond", instance="a"}
        values: 2x20
      - series: duckduckgoose_promise_seconds{job="pond", instance="b"}
        values: 2x20
      - series: duckduckgoose_link_up{job="pond", instance="a", peer="b1b2c3d4e5f60718"}
        values: 1x20
      - series: duckduckgoose_link_up{job="pond", instance="a", peer="c1b2c3d4e5f60718"}
        values: 1x10 0x9
    alert_rule_test:
      - {eval_time: 1m45s, alertname: DuckDuckGooseVoterTooSlow}
      - {eval_time: 3m, alertname: DuckDuckGooseVoterTooSlow}
      - eval_time: 2m
        alertname: DuckDuckGooseVoterTooSlow
        exp_alerts:
          - exp_labels: {job: pond, instance: a, peer: c1b2c3d4e5f60718, severity: warning}
            exp_annotations:
              summary: Voter c1b2c3d4e5f60718 is too slow to add fault tolerance to pond
              description: >-
                Run `duckduckgoose status --all` while there is still a goose. Fix the network, or
                raise the election timeout.

  - name: Four changes in 10 min are too many, three are not.
    interval: 1m
    input_series:
      - series: duckduckgoose_goose_changes_total{job="three", instance="a", cause="handover"}
        values: 0x3 2x16
      - series: duckduckgoose_goose_changes_total{job="three", instance="a", cause="removed"}
        values: 0x5 1x14
      - series: duckduckgoose_goose_changes_total{job="four", instance="a", cause="handover"}
        values: 0x3 2x16
      - series: duckduckgoose_goose_changes_total{job="four", instance="a", cause="removed"}
        values: 0x5 2x14
    alert_rule_test:
      - eval_time: 10m30s
        alertname: DuckDuckGooseChangesOften
        exp_alerts:
          - exp_labels: {job: four, severity: warning}
            exp_annotations:
              summary: The goose of four has changed more than 3 times in 10 minutes
              description: "See the `cause` label of duckduckgoose_goose_changes_total for the reasons."
      - {eval_time: 20m, alertname: DuckDuckGooseChangesOften}

  - name: A lease was short, because the promise was.
    interval: 1m
    input_series:
      - series: duckduckgoose_promise_seconds{job="pond", instance="a"}
        values: 1x5 10x5
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="a", le="0.5"}
        values: 0x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="a", le="1.0"}
        values: 0+600x5 3000x5
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="a", le="+Inf"}
        values: 0+600x5 3000+60x5
    alert_rule_test:
      - {eval_time: 10m, alertname: DuckDuckGooseLeaseRunsLow}

  - name: The lease ran low at 2 % of the renewals of one goose, and at 0.5 % of those of the other.
    interval: 1m
    input_series:
      - series: duckduckgoose_promise_seconds{job="pond", instance="a"}
        values: 1x10
      - series: duckduckgoose_promise_seconds{job="pond", instance="b"}
        values: 1x10
      - series: duckduckgoose_promise_seconds{job="pond", instance="duck"}
        values: 1x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="a", le="0.1"}
        values: 0x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="a", le="0.2"}
        values: 0+20x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="a", le="1.0"}
        values: 0+1000x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="a", le="+Inf"}
        values: 0+1000x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="b", le="0.2"}
        values: 0+5x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="b", le="0.5"}
        values: 0+5x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="b", le="1.0"}
        values: 0+1000x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="b", le="+Inf"}
        values: 0+1000x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="duck", le="1.0"}
        values: 0x10
      - series: duckduckgoose_lease_slack_seconds_bucket{job="pond", instance="duck", le="+Inf"}
        values: 0x10
    alert_rule_test:
      - eval_time: 10m
        alertname: DuckDuckGooseLeaseRunsLow
        exp_alerts:
          - exp_labels: {job: pond, instance: a, severity: warning}
            exp_annotations:
              summary: a, the goose of pond, is at risk of losing its lease
              description: >-
                1% of lease renewals had only 150ms or less to spare. The network, the machine or
                its disk is slow.

  - name: A failing job stays an alert while the goose changes, and resolves after a success.
    interval: 10s
    input_series:
      - series: duckduckgoose_job_failing{job="pond", instance="a", name="backup"}
        values: 0 1 stale
      - series: duckduckgoose_job_failing{job="pond", instance="b", name="backup"}
        values: _ _ _ 1 0x10
    alert_rule_test:
      - {eval_time: 0s, alertname: DuckDuckGooseJobFailing}
      - eval_time: 20s
        alertname: DuckDuckGooseJobFailing
        exp_alerts:
          - exp_labels: {job: pond, name: backup, severity: warning}
            exp_annotations:
              summary: The cron job backup is failing in pond
              description: Run `duckduckgoose status --all` to see what has happened to its latest run.
      - {eval_time: 2m, alertname: DuckDuckGooseJobFailing}

  - name: Two geese with one token. With two tokens one of them was scraped earlier.
    interval: 5s
    input_series:
      - series: duckduckgoose_token{job="pond", instance="a"}
        values: 1795478400123x2
      - series: duckduckgoose_token{job="pond", instance="b"}
        values: 1795478400124 1795478400123 1795478400123
      - series: duckduckgoose_is_goose{job="pond", instance="a"}
        values: 1 1 1
      - series: duckduckgoose_is_goose{job="pond", instance="b"}
        values: 1 1 0
    alert_rule_test:
      - {eval_time: 0s, alertname: DuckDuckGooseTwoGeese}
      - eval_time: 5s
        alertname: DuckDuckGooseTwoGeese
        exp_alerts:
          - exp_labels: {job: pond, token: "1795478400123", severity: critical}
            exp_annotations:
              summary: pond has 2 geese with the same fencing token (1795478400123)
              description: >-
                Either Prometheus is scraping one node at two addresses, or a machine was cloned.
                Remove the duplicate.
      - {eval_time: 10s, alertname: DuckDuckGooseTwoGeese}
