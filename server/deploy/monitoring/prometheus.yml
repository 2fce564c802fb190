# Prometheus for anchor. See docs/operate/monitoring.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - anchor-rules.yml

scrape_configs:
  # The rules and the dashboard need this job name, and the label `cluster`.
  - job_name: anchor
    static_configs:
      - targets: ["db1:8001", "db2:8001", "db3:8001"]
        labels:
          cluster: production

    # With TLS:
    #scheme: https
    #tls_config:
    #  ca_file: anchor-ca.crt

    # With access control:
    #authorization:
    #  credentials_file: anchor.token

  # With a continuous backup, each `anchorctl backup run --metrics-listen`:
  #- job_name: anchor-backup
  #  static_configs:
  #    - targets: ["db1:8009"]
  #      labels:
  #        cluster: production
