# Alerts for Prometheus. docs/operating/alerts.md has a runbook for each.
# Only the council's leader reports rum_cluster_..., so those rules cover the whole cluster.
groups:
  - name: rum-cluster
    rules:
      - alert: RumNoCouncil
        expr: count(rum_council_leads) > 0 unless sum(rum_council_leads) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The council has no leader; allocations and opens wait
          runbook: docs/operating/alerts.md#rumnocouncil
      - alert: RumPagesLost
        expr: rum_cluster_shards{state="lost"} > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} shards are lost"
          runbook: docs/operating/alerts.md#rumpageslost
      - alert: RumSnapshotStale
        # Only where snapshots are scheduled. Without any snapshot the timestamp is 0.
        expr: time() - rum_cluster_snapshot_timestamp_seconds > 3 * (rum_silo_snapshot_interval_seconds > 0)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The last complete snapshot is older than three intervals; a power cut would lose the changes since
          runbook: docs/operating/alerts.md#rumsnapshotstale
      - alert: RumSnapshotProblem
        expr: rum_cluster_snapshot_problems > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Snapshots fail or are damaged; rum status says why
          runbook: docs/operating/alerts.md#rumsnapshotproblem
      - alert: RumPagesUnreachable
        expr: rum_cluster_shards_unreachable > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} shards have their only copies on unresponsive silos; programs wait for them"
          runbook: docs/operating/alerts.md#rumpagesunreachable
      - alert: RumSiloSilent
        expr: rum_cluster_silos{state="silent"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} silos send no heartbeats"
          runbook: docs/operating/alerts.md#rumsilosilent
      - alert: RumSiloSlow
        expr: rum_cluster_silo_delay_seconds > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Silo {{ $labels.silo }} is slow; to go on without it: rum silo drain {{ $labels.silo }} --now"
          runbook: docs/operating/alerts.md#rumsiloslow
      - alert: RumCopiesMissing
        expr: rum_cluster_shards_incomplete > 0 and rum_cluster_shards_learning == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} shards have fewer copies than requested, and re-replication is not running"
          runbook: docs/operating/alerts.md#rumcopiesmissing
      - alert: RumDrainStuck
        # A full silo may have begun to receive shards that it cannot complete.
        expr: rum_cluster_silos{state="draining"} > 0 and ignoring(state) changes(rum_cluster_shards_learning[2m]) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} silos are draining, but the others cannot take their pages"
          runbook: docs/operating/alerts.md#rumdrainstuck
      - alert: RumShrinkStuck
        expr: rum_cluster_memory_stuck_bytes > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Silos cannot give back {{ $value | humanize1024 }}B: no other silo can take their shards"
          runbook: docs/operating/alerts.md#rumshrinkstuck
      - alert: RumRoomShort
        # What one silo of n holds must find room on the others.
        expr: |
          (rum_cluster_memory_allocated_bytes + rum_cluster_memory_sparse_bytes or rum_cluster_memory_allocated_bytes)
            / rum_cluster_memory_capacity_bytes
            > ignoring(state) (1 - 1 / (rum_cluster_silos{state="up"} > 1))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the memory is allocated: too little is free to re-replicate a failed silo"
          runbook: docs/operating/alerts.md#rumroomshort
  - name: rum-silo
    rules:
      - alert: RumSiloNotReady
        expr: rum_silo_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The silo at {{ $labels.instance }} is running but not ready"
          runbook: docs/operating/alerts.md#rumsilonotready
      - alert: RumSiloFull
        expr: rate(rum_silo_refused_total{cause="out_of_memory"}[5m]) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The silo at {{ $labels.instance }} has no free memory for pages; writes wait"
          runbook: docs/operating/alerts.md#rumsilofull
      - alert: RumCouncilDisk
        expr: rum_council_disk_failed == 1
        labels: { severity: critical }
        annotations:
          summary: "The silo at {{ $labels.instance }} cannot write the council's log and does not vote"
          runbook: docs/operating/alerts.md#rumcouncildisk
      - alert: RumCouncilSlow
        expr: rum_council_sync_p50_seconds > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The disk of the silo at {{ $labels.instance }} takes {{ $value | humanizeDuration }} to sync the council's log"
          runbook: docs/operating/alerts.md#rumcouncilslow
      - alert: RumFramesBad
        expr: sum by (instance) (rate(rum_silo_frames_bad_total[5m])) > 10
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The silo at {{ $labels.instance }} receives {{ $value | humanize }} invalid packets per second"
          runbook: docs/operating/alerts.md#rumframesbad
  - name: rum-servers
    rules:
      - alert: RumServerNotReady
        expr: rum_kvs_ready == 0 or rum_s3_ready == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The server at {{ $labels.instance }} is running but does not accept clients"
          runbook: docs/operating/alerts.md#rumservernotready
      - alert: RumKvsFull
        expr: rum_kvs_writes_refused == 1
        labels: { severity: critical }
        annotations:
          summary: "rum-kvs at {{ $labels.instance }} refuses writes: the silos are full"
          runbook: docs/operating/alerts.md#rumkvsfull
      - alert: RumS3Fails
        expr: rate(rum_s3_requests_failed_total[5m]) > 0.01 * rate(rum_s3_requests_total[5m])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "rum-s3 at {{ $labels.instance }} fails {{ $value | humanize }} requests per second"
          runbook: docs/operating/alerts.md#rums3fails
