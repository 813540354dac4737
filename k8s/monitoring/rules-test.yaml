# promtool test rules rules-test.yaml
rule_files: [rules.yaml]
evaluation_interval: 30s
tests:
  # Three silos that are well, and one that is restarted: nobody is called.
  - interval: 30s
    input_series:
      - { series: 'rum_council_leads{instance="a"}', values: 1x20 }
      - { series: 'rum_council_leads{instance="b"}', values: 0x20 }
      - { series: 'rum_cluster_shards{instance="a", state="lost"}', values: 0x20 }
      - { series: 'rum_cluster_shards_unreachable{instance="a"}', values: 0x20 }
      - { series: 'rum_cluster_shards_incomplete{instance="a"}', values: 0 0 80 40 0x16 }
      - { series: 'rum_cluster_shards_learning{instance="a"}', values: 0 0 80 40 0x16 }
      - { series: 'rum_cluster_silos{instance="a", state="up"}', values: 3 3 2 3x17 }
      - { series: 'rum_cluster_silos{instance="a", state="silent"}', values: 0 0 1 0x17 }
      - { series: 'rum_cluster_memory_allocated_bytes{instance="a"}', values: 60x20 }
      - { series: 'rum_cluster_memory_capacity_bytes{instance="a"}', values: 100x20 }
      - { series: 'rum_silo_ready{instance="b"}', values: 1 1 0 1x17 }
    alert_rule_test:
      - { eval_time: 10m, alertname: RumNoCouncil }
      - { eval_time: 10m, alertname: RumPagesLost }
      - { eval_time: 10m, alertname: RumPagesUnreachable }
      - { eval_time: 90s, alertname: RumSiloSilent }
      - { eval_time: 10m, alertname: RumCopiesMissing }
      - { eval_time: 10m, alertname: RumRoomShort }
      - { eval_time: 10m, alertname: RumSiloNotReady }
  - interval: 30s
    input_series:
      - { series: 'rum_cluster_memory_stuck_bytes{instance="a"}', values: 0 67108864x9 }
    alert_rule_test:
      - { eval_time: 1m, alertname: RumShrinkStuck }
      - eval_time: 3m
        alertname: RumShrinkStuck
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations: { summary: "Silos cannot give back 64MiB: no other silo can take their shards", runbook: docs/operating/alerts.md#rumshrinkstuck }
  # A slow silo is named.
  - interval: 30s
    input_series:
      - { series: 'rum_cluster_silo_delay_seconds{silo="b"}', values: 0.2x10 }
    alert_rule_test:
      - eval_time: 2m
        alertname: RumSiloSlow
        exp_alerts:
          - exp_labels: { severity: warning, silo: b }
            exp_annotations:
              summary: "Silo b is slow; to go on without it: rum silo drain b --now"
              runbook: docs/operating/alerts.md#rumsiloslow
  # Snapshots succeed on a, have stopped on b, and are not scheduled on c.
  - interval: 30s
    input_series:
      - { series: 'rum_cluster_snapshot_timestamp_seconds{instance="a"}', values: 0+30x60 }
      - { series: 'rum_silo_snapshot_interval_seconds{instance="a"}', values: 60x60 }
      - { series: 'rum_cluster_snapshot_timestamp_seconds{instance="b"}', values: 0x60 }
      - { series: 'rum_silo_snapshot_interval_seconds{instance="b"}', values: 60x60 }
      - { series: 'rum_cluster_snapshot_timestamp_seconds{instance="c"}', values: 0x60 }
      - { series: 'rum_silo_snapshot_interval_seconds{instance="c"}', values: 0x60 }
    alert_rule_test:
      - { eval_time: 10m, alertname: RumSnapshotStale }
      - eval_time: 25m
        alertname: RumSnapshotStale
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations: { summary: The last complete snapshot is older than three intervals; a power cut would lose the changes since, runbook: docs/operating/alerts.md#rumsnapshotstale }
  # A snapshot disk fails and stays so.
  - interval: 30s
    input_series:
      - { series: 'rum_cluster_snapshot_problems{instance="a"}', values: 1x20 }
    alert_rule_test:
      - { eval_time: 2m, alertname: RumSnapshotProblem }
      - eval_time: 8m
        alertname: RumSnapshotProblem
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations: { summary: Snapshots fail or are damaged; rum status says why, runbook: docs/operating/alerts.md#rumsnapshotproblem }
  # A silo is gone for good, the others have no room for its copies.
  - interval: 30s
    input_series:
      - { series: 'rum_council_leads{instance="a"}', values: 1x40 }
      - { series: 'rum_cluster_silos{instance="a", state="up"}', values: 2x40 }
      - { series: 'rum_cluster_silos{instance="a", state="silent"}', values: 1x40 }
      - { series: 'rum_cluster_shards_unreachable{instance="a"}', values: 7x40 }
      - { series: 'rum_cluster_shards_incomplete{instance="a"}', values: 90x40 }
      - { series: 'rum_cluster_shards_learning{instance="a"}', values: 0x40 }
      - { series: 'rum_cluster_memory_allocated_bytes{instance="a"}', values: 20x40 }
      - { series: 'rum_cluster_memory_sparse_bytes{instance="a"}', values: 40x40 }
      - { series: 'rum_cluster_memory_capacity_bytes{instance="a"}', values: 100x40 }
    alert_rule_test:
      - eval_time: 2m
        alertname: RumSiloSilent
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, state: silent }
            exp_annotations: { summary: 1 silos send no heartbeats, runbook: docs/operating/alerts.md#rumsilosilent }
      - eval_time: 2m
        alertname: RumPagesUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations: { summary: 7 shards have their only copies on unresponsive silos; programs wait for them, runbook: docs/operating/alerts.md#rumpagesunreachable }
      - eval_time: 15m
        alertname: RumCopiesMissing
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations: { summary: "90 shards have fewer copies than requested, and re-replication is not running", runbook: docs/operating/alerts.md#rumcopiesmissing }
      - eval_time: 15m
        alertname: RumRoomShort
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations: { summary: "60% of the memory is allocated: too little is free to re-replicate a failed silo", runbook: docs/operating/alerts.md#rumroomshort }
  # A drain makes progress on a, and is stuck on b.
  - interval: 30s
    input_series:
      - { series: 'rum_cluster_silos{instance="a", state="draining"}', values: 1x10 }
      - { series: 'rum_cluster_shards_learning{instance="a"}', values: 50-4x10 }
      - { series: 'rum_cluster_silos{instance="b", state="draining"}', values: 2x10 }
      - { series: 'rum_cluster_shards_learning{instance="b"}', values: 50 6x9 }
    alert_rule_test:
      - eval_time: 4m
        alertname: RumDrainStuck
        exp_alerts:
          - exp_labels: { severity: critical, instance: b, state: draining }
            exp_annotations: { summary: "2 silos are draining, but the others cannot take their pages", runbook: docs/operating/alerts.md#rumdrainstuck }
  # The council has lost its majority: nobody leads, so nobody tells of the cluster either.
  - interval: 30s
    input_series:
      - { series: 'rum_council_leads{instance="a"}', values: 0x20 }
    alert_rule_test:
      - eval_time: 5m
        alertname: RumNoCouncil
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: The council has no leader; allocations and opens wait, runbook: docs/operating/alerts.md#rumnocouncil }
  - interval: 30s
    input_series:
      - { series: 'rum_silo_refused_total{instance="a", cause="out_of_memory"}', values: 0+10x20 }
      - { series: 'rum_s3_requests_total{instance="s"}', values: 0+1000x20 }
      - { series: 'rum_s3_requests_failed_total{instance="s"}', values: 0+5x20 }
    alert_rule_test:
      - eval_time: 5m
        alertname: RumSiloFull
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, cause: out_of_memory }
            exp_annotations: { summary: The silo at a has no free memory for pages; writes wait, runbook: docs/operating/alerts.md#rumsilofull }
      - { eval_time: 10m, alertname: RumS3Fails }
