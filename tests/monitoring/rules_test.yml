# For `promtool test rules`. In each test a fault lasts for 20 minutes, with the symptoms that it
# causes. Exactly one alert must fire, and none after the fault.
rule_files:
  - ../../server/deploy/monitoring/anchor-rules.yml
evaluation_interval: 1m

tests:
  - name: a server lags
    interval: 1m
    input_series:
      - &a1_up
        series: up{cluster="a", instance="a1", job="anchor"}
        values: 1x99
      - &a1_has_leader
        series: anchor_has_leader{cluster="a", instance="a1"}
        values: 1x99
      - &a1_leads
        series: anchor_is_leader{cluster="a", instance="a1"}
        values: 1x99
      - &two_members
        series: anchor_members{cluster="a", instance="a1"}
        values: 2x99
      - &a2_up
        series: up{cluster="a", instance="a2", job="anchor"}
        values: 1x99
      - series: anchor_has_leader{cluster="a", instance="a2"}
        values: 1x99
      - &lag
        series: anchor_peer_match_lag_entries{cluster="a", instance="a1", peer="node2"}
        values: 20000x19 9000x79
    promql_expr_test:
      - expr: &firing count by (alertname, cluster, instance, peer, name, target, limit) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorServerLagging", cluster="a", peer="node2"}', value: 1}
      - &cleared {expr: ALERTS, eval_time: 65m, exp_samples: []}

  - name: writes fail among many reads
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - &failed_writes
        series: anchor_http_requests_total{cluster="a", instance="a1", method="PUT", route="/kv/{key}", code="503"}
        values: 0+60x19 1140x79
      - series: anchor_http_requests_total{cluster="a", instance="a1", method="PUT", route="/kv/{key}", code="200"}
        values: 0+600x99
      - series: anchor_http_requests_total{cluster="a", instance="a1", method="GET", route="/kv/{key}", code="200"}
        values: 0+60000x99
      - series: anchor_http_requests_total{cluster="a", instance="a1", method="PUT", route="/kv/{key}", code="412"}
        values: 0+120x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorWritesFailing", cluster="a"}', value: 1}
      - *cleared

  - name: writes of etcd's API fail and are slow
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_http_requests_total{cluster="a", instance="a1", method="POST", route="/etcdserverpb.KV/Put", code="503"}
        values: 0+60x19 1140x79
      - series: anchor_http_requests_total{cluster="a", instance="a1", method="POST", route="/etcdserverpb.KV/Range", code="200"}
        values: 0+60000x99
      - series: anchor_http_request_duration_seconds_bucket{cluster="a", instance="a1", method="POST", route="/etcdserverpb.KV/Txn", le="0.5"}
        values: 0x19 600+600x79
      - series: anchor_http_request_duration_seconds_bucket{cluster="a", instance="a1", method="POST", route="/etcdserverpb.KV/Txn", le="1"}
        values: 0+600x99
      - series: anchor_http_request_duration_seconds_bucket{cluster="a", instance="a1", method="POST", route="/etcdserverpb.KV/Txn", le="+Inf"}
        values: 0+600x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorWritesFailing", cluster="a"}', value: 1}
          - {labels: '{alertname="AnchorWritesSlow", cluster="a"}', value: 1}
      - *cleared

  - name: writes are slow
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - &slow_writes_1
        series: anchor_http_request_duration_seconds_bucket{cluster="a", instance="a1", method="PUT", route="/kv/{key}", le="0.5"}
        values: 0x19 600+600x79
      - &slow_writes_2
        series: anchor_http_request_duration_seconds_bucket{cluster="a", instance="a1", method="PUT", route="/kv/{key}", le="1"}
        values: 0+600x99
      - &slow_writes_3
        series: anchor_http_request_duration_seconds_bucket{cluster="a", instance="a1", method="PUT", route="/kv/{key}", le="+Inf"}
        values: 0+600x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorWritesSlow", cluster="a"}', value: 1}
      - *cleared

  - name: elections are frequent
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - &elections
        series: anchor_leader_changes_total{cluster="a", instance="a1"}
        values: 0+1x19 19x79
      - series: anchor_leader_changes_total{cluster="a", instance="a2"}
        values: 0+1x19 19x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorFrequentElections", cluster="a"}', value: 1}
      - *cleared

  - name: a slow disk causes lag, elections and slow writes
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *lag
      - *elections
      - *slow_writes_1
      - *slow_writes_2
      - *slow_writes_3
      - series: anchor_disk_commit_duration_seconds_bucket{cluster="a", instance="a1", le="0.1"}
        values: 0x19 600+600x79
      - series: anchor_disk_commit_duration_seconds_bucket{cluster="a", instance="a1", le="0.25"}
        values: 0+600x99
      - series: anchor_disk_commit_duration_seconds_bucket{cluster="a", instance="a1", le="+Inf"}
        values: 0+600x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorDiskSlow", cluster="a", instance="a1"}', value: 1}
      - *cleared

  - name: a server is down, and so lags
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *a1_leads
      - *two_members
      - *lag
      - &a2_down
        series: up{cluster="a", instance="a2", job="anchor"}
        values: 0x19 1x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorServerDown", cluster="a", instance="a2"}', value: 1}
      - *cleared

  - name: a server is cut off, and so lags
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *a1_leads
      - *two_members
      - *lag
      - *a2_up
      - series: anchor_has_leader{cluster="a", instance="a2"}
        values: 0x19 1x79
      - series: anchor_check_failed{cluster="a", instance="a2", check="log"}
        values: 1x19 0x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorServerNotReady", cluster="a", instance="a2"}', value: 1}
      - *cleared

  - name: a disk hangs
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_check_failed{cluster="a", instance="a1", check="storage"}
        values: 1x19 0x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorServerNotReady", cluster="a", instance="a1"}', value: 1}
      - *cleared

  - name: a member has no target, and lags
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *a1_leads
      - *two_members
      - *lag
      - series: up{cluster="a", instance="a2", job="anchor"}
        values: _x20 1x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorMemberMissing", cluster="a"}', value: 1}
      - *cleared

  - name: one of two clusters loses its quorum
    interval: 1m
    input_series:
      - *a1_up
      - *a2_down
      - *failed_writes
      - *slow_writes_1
      - *slow_writes_2
      - *slow_writes_3
      - series: anchor_has_leader{cluster="a", instance="a1"}
        values: 0x19 1x79
      - &b1_up
        series: up{cluster="b", instance="b1", job="anchor"}
        values: 1x99
      - &b1_has_leader
        series: anchor_has_leader{cluster="b", instance="b1"}
        values: 1x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorNoLeader", cluster="a"}', value: 1}
      - *cleared
      # The failed writes do not page after the leader is back.
      - expr: count(count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples: [{labels: '{}', value: 1}]

  - name: all servers of one cluster are down
    interval: 1m
    input_series:
      - *b1_up
      - *b1_has_leader
      - *a2_down
      - series: up{cluster="a", instance="a1", job="anchor"}
        values: 0x19 1x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorClusterUnreachable", cluster="a"}', value: 1}
      - *cleared

  - name: the targets of one cluster disappear
    interval: 1m
    input_series:
      - *b1_up
      - *b1_has_leader
      - series: up{cluster="a", instance="a1", job="anchor"}
        values: 1 stale _x18 1x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorClusterUnreachable", cluster="a"}', value: 1}
      - *cleared

  - name: a server has created its own cluster
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *a1_leads
      - series: anchor_is_leader{cluster="a", instance="a2"}
        values: 1x19 0x79
      - series: anchor_is_leader{cluster="b", instance="b1"}
        values: 1x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorSeveralLeaders", cluster="a"}', value: 1}
      - *cleared

  - name: no majority has the same data
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *failed_writes
      - series: anchor_check_failed{cluster="a", instance="a1", check="state"}
        values: 1x19 0x79
      - series: anchor_check_failed{cluster="a", instance="a2", check="state"}
        values: 1x19 0x79
      - &mismatch
        series: anchor_digest_mismatches_total{cluster="a", instance="a1"}
        values: 0 1x98
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorStateDiffers", cluster="a"}', value: 1}
      - *cleared

  - name: a server has fetched the majority's data
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *mismatch
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorStateRepaired", cluster="a", instance="a1"}', value: 1}
      - *cleared

  - name: a server has repaired damaged data once
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_recent_repairs{cluster="a", instance="a1"}
        values: 0x9 1x89
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorDiskDamaged", cluster="a", instance="a1"}', value: 1}
      - {expr: ALERTS, eval_time: 75m, exp_samples: []}

  - name: a disk is damaged repeatedly, until it is replaced
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_recent_repairs{cluster="a", instance="a1"}
        values: 2x19 0x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorDiskDamaged", cluster="a", instance="a1"}', value: 1}
      - *cleared

  - name: a backup stays behind until it is retired, and another is old only on a cut-off server
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_backup_age_seconds{cluster="a", instance="a1", target="dead"}
        values: 0x5 60+60x44 stale
      - series: anchor_backup_age_limit_seconds{cluster="a", instance="a1", target="dead"}
        values: 300x50 stale
      - series: anchor_backup_age_seconds{cluster="a", instance="a1", target="sound"}
        values: 2x40 stale
      - series: anchor_backup_age_seconds{cluster="a", instance="a2", target="sound"}
        values: 0+60x40 stale
      - series: anchor_backup_age_limit_seconds{cluster="a", instance="a1", target="sound"}
        values: 300x40 stale
    promql_expr_test:
      - expr: *firing
        eval_time: 39m
        exp_samples:
          - {labels: '{alertname="AnchorBackupBehind", cluster="a", target="dead"}', value: 1}
      - *cleared

  - name: one backup agent has a gap, another keeps failing, and a third fails once
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_backup_gaps_total{cluster="a", instance="b1"}
        values: 0 1x98
      - series: anchor_backup_failures_total{cluster="a", instance="b2"}
        values: 0+1x30 30x68
      - series: anchor_backup_failures_total{cluster="a", instance="b3"}
        values: 0x10 1x88
    promql_expr_test:
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="AnchorBackupFailing", cluster="a", instance="b1"}', value: 1}
          - {labels: '{alertname="AnchorBackupFailing", cluster="a", instance="b2"}', value: 1}
      - *cleared

  - name: a disk is nearly full
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_short_of_disk{cluster="a", instance="a1"}
        values: 1x19 0x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorDiskNearlyFull", cluster="a", instance="a1"}', value: 1}
      - *cleared

  - name: the memory is nearly full
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_short_of_memory{cluster="a", instance="a1"}
        values: 1x19 0x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorMemoryNearlyFull", cluster="a", instance="a1"}', value: 1}
      - *cleared

  - name: the store is nearly full
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_db_bytes{cluster="a", instance="a1"}
        values: 81x19 79x79
      - series: anchor_quota_bytes{cluster="a", instance="a1"}
        values: 100x99
      - series: anchor_db_bytes{cluster="a", instance="a2"}
        values: 81x19 79x79
      - series: anchor_quota_bytes{cluster="a", instance="a2"}
        values: 100x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorQuotaNearlyReached", cluster="a"}', value: 1}
      - *cleared

  - name: the leases are nearly used up
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_limit_used_ratio{cluster="a", instance="a1", limit="leases"}
        values: 0.9x19 0.7x79
      - series: anchor_limit_used_ratio{cluster="a", instance="a1", limit="sessions"}
        values: 0.7x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorLimitNearlyReached", cluster="a", limit="leases"}', value: 1}
      - *cleared

  - name: one team runs into its quota
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_http_requests_total{cluster="a", instance="a1", method="PUT", route="/kv/{key}", code="507"}
        values: 0+600x99
      - series: anchor_quota_refusals_total{cluster="a", instance="a1"}
        values: 0+600x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples: []

  - name: a team runs into its quota, while the few writes of others fail
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - *failed_writes
      - series: anchor_http_requests_total{cluster="a", instance="a1", method="PUT", route="/kv/{key}", code="507"}
        values: 0+6000x99
      - series: anchor_quota_refusals_total{cluster="a", instance="a1"}
        values: 0+6000x99
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorWritesFailing", cluster="a"}', value: 1}
      - *cleared

  - name: the CA of all servers expires in 13 days, then in 15
    interval: 1m
    input_series:
      - *a1_up
      - *a1_has_leader
      - series: anchor_certificate_expiry_timestamp_seconds{cluster="a", instance="a1", name="ca"}
        values: 1123200x19 1296000x79
      - series: anchor_certificate_expiry_timestamp_seconds{cluster="a", instance="a2", name="ca"}
        values: 1123200x19 1296000x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorCertificateExpiring", cluster="a", name="ca"}', value: 1}
      - *cleared

  - name: the job is missing
    interval: 1m
    input_series:
      - series: up{cluster="a", instance="a1", job="anchor"}
        values: _x20 1x79
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="AnchorNotScraped"}', value: 1}
      - *cleared

  - name: a restart fires nothing
    interval: 1m
    input_series:
      - *a1_up
      - series: anchor_has_leader{cluster="a", instance="a1"}
        values: 1 0 1x20
      - series: up{cluster="a", instance="a2", job="anchor"}
        values: 1 0 0 1x20
      - series: anchor_has_leader{cluster="a", instance="a2"}
        values: 1 stale _ 0 0 1x20
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[20m])
        eval_time: 20m
        exp_samples: []
