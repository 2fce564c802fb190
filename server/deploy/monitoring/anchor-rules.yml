# Alerts for anchor. Each has a section in docs/operate/runbooks.md.
#
# A critical alert concerns a whole cluster. The lines with `and on (cluster)` and
# `unless on (cluster)` hold an alert back while another one reports its cause.
groups:
  - name: anchor
    rules:
      - record: cluster:anchor_has_leader:max
        expr: max by (cluster) (anchor_has_leader)
      # Only the leader is certain to know the current members.
      - record: cluster:anchor_members:max
        expr: max by (cluster) (anchor_members and anchor_is_leader == 1)
      # A server that is in no cluster yet reports no checks.
      - record: instance:anchor_ready:min
        expr: min by (cluster, instance) (anchor_has_leader or 1 - anchor_check_failed)
      - record: instance:anchor_disk_commit_seconds:p99
        expr: histogram_quantile(0.99, rate(anchor_disk_commit_duration_seconds_bucket[5m]))
      - record: cluster_code:anchor_writes:rate3m
        expr: |
          sum by (cluster, code) (rate(
            anchor_http_requests_total{method=~"PUT|POST|DELETE", route=~"/(kv|txn|lease|lock|session).*|/etcdserverpb.KV/(Put|DeleteRange|Txn)|/etcdserverpb.Lease/Lease(Grant|Revoke)|/v3lockpb.Lock/Lock|/v3electionpb.Election/(Campaign|Proclaim)"}[3m]
          ))
      # One team that runs into its quota is no failure of the cluster.
      - record: cluster:anchor_quota_refusals:rate3m
        expr: |
          sum by (cluster) (rate(anchor_quota_refusals_total[3m]))
          or 0 * sum by (cluster) (cluster_code:anchor_writes:rate3m)

      # Looks back, because service discovery may drop the targets of servers that are gone.
      - alert: AnchorClusterUnreachable
        expr: |
          group by (cluster) (last_over_time(up{job="anchor"}[1h]))
          unless on (cluster) up{job="anchor"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No server of {{ $labels.cluster }} answers Prometheus.
          description: Check that the servers run, then the scrape error in Prometheus.
          runbook: docs/operate/runbooks.md#anchorclusterunreachable

      - alert: AnchorNoLeader
        expr: cluster:anchor_has_leader:max == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Cluster {{ $labels.cluster }} has no leader and accepts no writes.
          description: Start the servers that `anchorctl cluster health` names. Empty no directory.
          runbook: docs/operate/runbooks.md#anchornoleader

      - alert: AnchorSeveralLeaders
        expr: sum by (cluster) (anchor_is_leader) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The servers of {{ $labels.cluster }} form {{ $value }} separate clusters.
          description: Keep clients away from the server that has created a cluster of its own.
          runbook: docs/operate/runbooks.md#anchorseveralleaders

      - alert: AnchorStateDiffers
        expr: |
          sum by (cluster) (anchor_check_failed{check="state"}) > 0
          and on (cluster) cluster:anchor_has_leader:max == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The data of {{ $value }} server(s) of {{ $labels.cluster }} cannot be trusted.
          description: Run `anchorctl cluster health`, and keep copies of the data directories.
          runbook: docs/operate/runbooks.md#anchorstatediffers

      # `for` exceeds the window of the rate, so that an outage that has ended does not page again.
      # A job that hammers its quota must not hide the failures of others. A hundredth of its
      # refusals stays in the divisor, so that noise in two rates cannot fire the alert.
      - alert: AnchorWritesFailing
        expr: |
          (sum by (cluster) (cluster_code:anchor_writes:rate3m{code=~"429|5.."})
            - on (cluster) cluster:anchor_quota_refusals:rate3m)
            / (sum by (cluster) (cluster_code:anchor_writes:rate3m)
              - on (cluster) 0.99 * cluster:anchor_quota_refusals:rate3m) > 0.05
          and on (cluster) cluster:anchor_has_leader:max == 1
          unless on (cluster) anchor_check_failed{check="state"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: In {{ $labels.cluster }}, {{ $value | humanizePercentage }} of the writes fail.
          description: Look up the status code of the failures in the runbook.
          runbook: docs/operate/runbooks.md#anchorwritesfailing

      - alert: AnchorServerDown
        expr: |
          up{job="anchor"} == 0
          and on (cluster) cluster:anchor_has_leader:max == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: Server {{ $labels.instance }} of {{ $labels.cluster }} does not answer.
          description: Read the end of its log, and start it again with its data directory.
          runbook: docs/operate/runbooks.md#anchorserverdown

      - alert: AnchorServerNotReady
        expr: |
          instance:anchor_ready:min == 0
          and on (cluster) cluster:anchor_has_leader:max == 1
          unless on (cluster) anchor_check_failed{check="state"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Server {{ $labels.instance }} of {{ $labels.cluster }} runs but cannot serve.
          description: Its /readyz names the reason.
          runbook: docs/operate/runbooks.md#anchorservernotready

      - alert: AnchorMemberMissing
        expr: cluster:anchor_members:max - count by (cluster) (up{job="anchor"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Prometheus has no target for {{ $value }} member(s) of {{ $labels.cluster }}.
          description: Compare `anchorctl member list` with the targets.
          runbook: docs/operate/runbooks.md#anchormembermissing

      - alert: AnchorServerLagging
        expr: |
          max by (cluster, peer) (anchor_peer_match_lag_entries) > 10000
          unless on (cluster) sum by (cluster) (instance:anchor_ready:min) < cluster:anchor_members:max
          unless on (cluster) instance:anchor_disk_commit_seconds:p99 >= 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Server {{ $labels.peer }} of {{ $labels.cluster }} does not keep up with the leader.
          description: Check its network and processor.
          runbook: docs/operate/runbooks.md#anchorserverlagging

      - alert: AnchorFrequentElections
        expr: |
          max by (cluster) (increase(anchor_leader_changes_total[30m])) > 6
          and on (cluster) cluster:anchor_has_leader:max == 1
          unless on (cluster) instance:anchor_disk_commit_seconds:p99 >= 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The leader of {{ $labels.cluster }} changes often.
          description: Run `anchorctl events` for the reason of each election.
          runbook: docs/operate/runbooks.md#anchorfrequentelections

      - alert: AnchorDiskSlow
        expr: instance:anchor_disk_commit_seconds:p99 >= 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to sync (p99).
          description: Move other work off this disk, or move the server to a faster one.
          runbook: docs/operate/runbooks.md#anchordiskslow

      - alert: AnchorWritesSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, le) (rate(
            anchor_http_request_duration_seconds_bucket{method=~"PUT|POST|DELETE", route=~"/kv/.*|/txn|/etcdserverpb.KV/(Put|DeleteRange|Txn)"}[5m]
          ))) > 0.5
          unless on (cluster) instance:anchor_ready:min == 0
          unless on (cluster) instance:anchor_disk_commit_seconds:p99 >= 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Writes to {{ $labels.cluster }} take {{ $value | humanizeDuration }} (p99).
          description: Check the load, the processors and the network on the dashboard.
          runbook: docs/operate/runbooks.md#anchorwritesslow

      - alert: AnchorDiskNearlyFull
        expr: anchor_short_of_disk == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} of {{ $labels.cluster }} is nearly full.
          description: Make room on the disk, or enlarge it.
          runbook: docs/operate/runbooks.md#anchordisknearlyfull

      - alert: AnchorMemoryNearlyFull
        expr: anchor_short_of_memory == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The memory of {{ $labels.instance }} of {{ $labels.cluster }} is nearly full.
          description: Delete keys, or give the server more memory.
          runbook: docs/operate/runbooks.md#anchormemorynearlyfull

      - alert: AnchorQuotaNearlyReached
        expr: max by (cluster) (anchor_db_bytes / anchor_quota_bytes) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its quota.
          description: Delete keys, or raise quota_bytes; anchor_memory_holds_bytes says how far.
          runbook: docs/operate/runbooks.md#anchorquotanearlyreached

      # The reserves of leases and sessions begin at 0.9.
      - alert: AnchorLimitNearlyReached
        expr: max by (cluster, limit) (anchor_limit_used_ratio{limit!="bytes"}) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Cluster {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its limit on {{ $labels.limit }}.
          description: Find the user with `anchorctl quota list` or `anchorctl clients`.
          runbook: docs/operate/runbooks.md#anchorlimitnearlyreached

      - alert: AnchorStateRepaired
        expr: |
          increase(anchor_digest_mismatches_total[1h]) > 0
          unless on (cluster) anchor_check_failed{check="state"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The data of {{ $labels.instance }} of {{ $labels.cluster }} differed in the last hour.
          description: Test the machine's memory and disk.
          runbook: docs/operate/runbooks.md#anchorstaterepaired

      # One case alerts for an hour, and repeated ones until the disk is replaced.
      - alert: AnchorDiskDamaged
        expr: |
          anchor_recent_repairs > 1
          or anchor_recent_repairs > min_over_time(anchor_recent_repairs[1h])
          or anchor_repairing == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} of {{ $labels.cluster }} has had damaged data.
          description: The server repairs it by itself. If it has happened before, replace this disk.
          runbook: docs/operate/runbooks.md#anchordiskdamaged

      # By name, so that a CA alerts once and not for each server.
      - alert: AnchorCertificateExpiring
        expr: min by (cluster, name) (anchor_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Certificate {{ $labels.name }} of {{ $labels.cluster }} expires within 14 days.
          description: Replace the file. The server loads it without a restart.
          runbook: docs/operate/runbooks.md#anchorcertificateexpiring

      # The servers remember a backup until it is retired.
      - alert: AnchorBackupBehind
        expr: |
          min by (cluster, target) (anchor_backup_age_seconds)
            > max by (cluster, target) (anchor_backup_age_limit_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The backup {{ $labels.target }} of {{ $labels.cluster }} lacks the writes of {{ $value | humanizeDuration }}.
          description: No agent runs, or it reaches neither the cluster nor its target. See the agent's log.
          runbook: docs/operate/runbooks.md#anchorbackupbehind

      # One gap is enough. Failures must recur, as when the log is stored but snapshots are not.
      - alert: AnchorBackupFailing
        expr: |
          (increase(anchor_backup_gaps_total[1h]) > 0 or increase(anchor_backup_failures_total[15m]) > 0)
          and on (cluster) cluster:anchor_has_leader:max == 1
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: The backup agent {{ $labels.instance }} of {{ $labels.cluster }} has had a gap, or keeps failing.
          description: See the agent's log.
          runbook: docs/operate/runbooks.md#anchorbackupfailing

      - alert: AnchorNotScraped
        expr: absent_over_time(up{job="anchor"}[1h])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Prometheus has no targets in the job "anchor".
          description: Correct the scrape configuration, or servers fail unnoticed.
          runbook: docs/operate/runbooks.md#anchornotscraped
