# Samples come by remote write; this file adds the alerts. For messages name an Alertmanager here, under "alerting".
global:
  evaluation_interval: 1m
# Without this window, Prometheus rejects the backlog of a host that was cut off for over an hour.
storage:
  tsdb:
    out_of_order_time_window: 7d
rule_files:
  - weir-alerts.yaml
