# Alerts for all five stores. Give each cluster a job whose name begins with "plumb".
groups:
  - name: plumbline
    rules:
      - alert: NodeDown
        expr: up{job=~"plumb.*"} < 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer. Read its last log line."
      - alert: NoLeader
        expr: plumbline_raft_has_leader < 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader. Check that a majority runs."
      - alert: ClusterWaitsForMembers
        expr: plumbline_waits_for_members > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} waits for other nodes. Run plumbctl status."
      - alert: ManyElections
        expr: max by (job) (increase(plumbline_raft_leader_changes_total[15m])) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} keeps changing its leader. Check disks and network."
      - alert: RequestsFail
        expr: |
          sum by (job, instance) (rate(plumbline_request_errors_total[5m]))
            > 0.05 * sum by (job, instance) (rate(plumbline_requests_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Over 5 % of the requests fail at {{ $labels.instance }}. Read its /readyz."
      - alert: SlowDisk
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(plumbline_disk_sync_duration_seconds_bucket{files="log"}[5m])
          )) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of the log at {{ $labels.instance }} take over 500 ms."
      - alert: DiskFull
        expr: plumbline_log_disk_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no space for new data. Delete keys, or add space."
      - alert: DiskNearlyFull
        expr: plumbline_disk_free_bytes < 0.05 * plumbline_disk_size_bytes
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is 95 % full. Free or add space."
      - alert: CertificateExpires
        expr: plumbline_certificate_expiry_seconds < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.flag }} of {{ $labels.instance }} has under 14 days left. Renew it."
      - alert: PartitionsLackCopies
        expr: max by (job) (plumbline_partitions_lacking_copies) > 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "Partitions of {{ $labels.job }} have too few copies. Run plumbctl status."
      - alert: PartitionsLag
        expr: max by (job) (plumbline_partition_lag_entries) > 1000
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A node of {{ $labels.job }} lags in its partitions. Run plumbctl status."
