# Alerts for the MVCC store, on the series that etcd has too. If you have etcd's own rules, keep
# those instead. Give each cluster a job whose name begins with "plumb".
groups:
  - name: plumbline-mvcc
    rules:
      - alert: MvccMemberUnreachable
        expr: sum by (job, To) (rate(etcd_network_peer_sent_failures_total[2m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.To }} of {{ $labels.job }} does not answer its peers."
      - alert: MvccMajorityDown
        expr: avg by (job) (up{job=~"plumb.*"}) <= 0.5
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Half of {{ $labels.job }} or more is down. Start those members."
      - alert: MvccNoLeader
        expr: etcd_server_has_leader < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader, so it takes no writes."
      - alert: MvccManyElections
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total[15m])) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} keeps changing its leader. Check disks and network."
      - alert: MvccCallsFail
        expr: |
          sum by (job, instance, grpc_method) (rate(grpc_server_handled_total{
            job=~"plumb.*",
            grpc_code=~"Unavailable|Deadline.*|Resource.*|Internal|Unknown|DataLoss|Failed.*"
          }[5m])) > 0.01 * sum by (job, instance, grpc_method) (rate(grpc_server_handled_total[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1 % of {{ $labels.grpc_method }} calls fail at {{ $labels.instance }}."
      - alert: MvccManyCallsFail
        expr: |
          sum by (job, instance, grpc_method) (rate(grpc_server_handled_total{
            job=~"plumb.*",
            grpc_code=~"Unavailable|Deadline.*|Resource.*|Internal|Unknown|DataLoss|Failed.*"
          }[5m])) > 0.05 * sum by (job, instance, grpc_method) (rate(grpc_server_handled_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Over 5 % of {{ $labels.grpc_method }} calls fail at {{ $labels.instance }}."
      - alert: MvccSlowCalls
        expr: |
          histogram_quantile(0.99, sum by (job, instance, grpc_method, le) (
            rate(grpc_server_handling_seconds_bucket{
              job=~"plumb.*", grpc_service="etcdserverpb.KV", grpc_type="unary"
            }[5m])
          )) > 0.15
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The p99 of {{ $labels.grpc_method }} at {{ $labels.instance }} is over 150 ms."
      - alert: MvccSlowPeer
        expr: |
          histogram_quantile(0.99, sum by (job, instance, To, le) (
            rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])
          )) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Pings from {{ $labels.instance }} to node {{ $labels.To }} take over 150 ms."
      - alert: MvccWritesFail
        expr: increase(etcd_server_proposals_failed_total[5m]) > 1500
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Over five writes per second fail at {{ $labels.instance }}."
      - alert: MvccSlowLog
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])
          )) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of the log at {{ $labels.instance }} take over 500 ms."
      - alert: MvccVerySlowLog
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])
          )) > 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Syncs of the log at {{ $labels.instance }} take over 1 s."
      - alert: MvccSlowTables
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(etcd_disk_backend_commit_duration_seconds_bucket[5m])
          )) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of tables at {{ $labels.instance }} take over 250 ms."
      - alert: MvccNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes > 0.95 * etcd_server_quota_backend_bytes
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has used 95 % of its space. Compact, or add space."
      - alert: MvccFillsUp
        expr: |
          4 * 3600 * deriv(etcd_mvcc_db_total_size_in_bytes[4h])
            > etcd_server_quota_backend_bytes - etcd_mvcc_db_total_size_in_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "At this rate, {{ $labels.instance }} is full within four hours."
      - alert: MvccUnusedSpace
        expr: |
          2 * (etcd_mvcc_db_total_size_in_use_in_bytes > 100 * 2^20)
            < etcd_mvcc_db_total_size_in_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "etcdctl defrag would halve the size of {{ $labels.instance }}."
