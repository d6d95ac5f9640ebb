# Prometheus alert rules for one cluster. `rainsql status` shows details and suggested fixes. The
# rules for certificates, continuous jobs and shipped logs do not fire if those features are unused.
groups:
  - name: rainsql
    rules:
      - alert: RainsqlNoLeader
        expr: sum(rainsql_leader) != 1 or absent(rainsql_leader)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The cluster has no leader, so it cannot accept changes
          description: A majority of the voters must be running and able to reach each other. `rainsql nodes` lists them.
      - alert: RainsqlNotReady
        expr: rainsql_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready"
          description: Its /readyz endpoint gives the reason.
      - alert: RainsqlNodeDown
        expr: max(rainsql_nodes{status="down"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Nodes that are down: {{ $value }}"
          description: Restart them before they are evicted (--evict-after), or remove them with `rainsql leave`.
      - alert: RainsqlMissingCopies
        expr: sum(rainsql_blocks_missing) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Missing replicas: {{ $value }}"
          description: Nodes repair these automatically. If the number does not fall, run `rainsql fs check --repair`.
      - alert: RainsqlDiskFull
        expr: rainsql_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full
          description: Free up space or add a node.
      - alert: RainsqlDiskFillsUp
        expr: predict_linear(rainsql_disk_free_bytes[6h], 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within a day at the current rate
          description: "`rainsql fs du` shows how much space the files use."
      - alert: RainsqlBackupOld
        expr: min(rainsql_backup_seconds) > 2 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: The last complete backup is {{ $value | humanizeDuration }} old
          description: Run `rainsql backup` and find out why the scheduled backup failed. Set the threshold to your backup interval.
      - alert: RainsqlQueriesWait
        expr: max(rainsql_jobs{status="queued"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Queries have been waiting for slots for ten minutes
          description: "`rainsql jobs` shows which queries are using the slots."
      - alert: RainsqlQueriesSlow
        expr: histogram_quantile(0.95, sum by (le) (rate(rainsql_query_seconds_bucket[10m]))) > 60
        for: 10m
        labels: {severity: info}
        annotations:
          summary: The p95 query latency is above one minute
          description: Adjust the threshold to your workload.
      - alert: RainsqlJobFails
        expr: max by (job) (rainsql_stream_failures) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The continuous job {{ $labels.job }} is failing repeatedly
          description: "`rainsql job show {{ $labels.job }}` shows the error."
      - alert: RainsqlJobBehind
        expr: max by (job) (rainsql_stream_lag_seconds) > 300
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The continuous job {{ $labels.job }} is {{ $value | humanizeDuration }} behind its input
          description: "`rainsql job show {{ $labels.job }}` shows what it is waiting for."
      - alert: RainsqlLogsLost
        expr: increase(rainsql_logs_lost_bytes_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost log lines before shipping them"
          description: The server's own log shows why shipping failed.
      - alert: RainsqlCertificateEnds
        expr: rainsql_certificate_seconds < 14 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Issue a new certificate with `rainsql cert node`; the server reloads it within a minute.
