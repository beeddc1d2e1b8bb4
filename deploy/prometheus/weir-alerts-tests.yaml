# promtool test rules weir-alerts-tests.yaml
# For each alert: silent while all is well, and what it says when it is not.
rule_files:
  - weir-alerts.yaml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'weir_build_info{instance="web-1", job="weir"}'
        values: '1x10 _x40'
      - series: 'weir_build_info{instance="web-2", job="weir"}'
        values: '1x50'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirNodeSilent}
      - eval_time: 25m
        alertname: WeirNodeSilent
        exp_alerts:
          - exp_labels: {instance: 'web-1', severity: 'critical'}
            exp_annotations:
              summary: 'web-1 has sent no metrics for ten minutes'
              runbook: docs/runbook.md#weirnodesilent
  - interval: 1m
    input_series:
      - series: 'weir_spool_healthy{instance="web-1", job="weir"}'
        values: '1x10 0x10'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirSpoolTakesNothing}
      - eval_time: 13m
        alertname: WeirSpoolTakesNothing
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'critical'}
            exp_annotations:
              summary: 'The spool on web-1 is not accepting writes, so its sources are paused'
              runbook: docs/runbook.md#weirspooltakesnothing
  - interval: 1m
    input_series:
      - series: 'weir_spool_bytes{instance="web-1", job="weir"}'
        values: '50x10 90x20'
      - series: 'weir_spool_bytes_max{instance="web-1", job="weir"}'
        values: '100x30'
    alert_rule_test:
      - {eval_time: 20m, alertname: WeirSpoolFills}
      - eval_time: 22m
        alertname: WeirSpoolFills
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'The spool on web-1 is 90% full'
              runbook: docs/runbook.md#weirspoolfills
  - interval: 1m
    input_series:
      - series: 'weir_spool_lost_entries_total{instance="web-1", job="weir"}'
        values: '0x60 7x60'
      - series: 'weir_dead_letters_dropped_entries_total{component_id="loki.write.default", tenant="acme", job="weir", instance="web-2"}'
        values: '_x61 5x60'
    alert_rule_test:
      - {eval_time: 60m, alertname: WeirEntriesLost}
      - eval_time: 62m
        alertname: WeirEntriesLost
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'critical'}
            exp_annotations:
              summary: 'web-1 has lost 7 entries within the last hour'
              runbook: docs/runbook.md#weirentrieslost
          - exp_labels: {component_id: 'loki.write.default', tenant: 'acme', job: 'weir', instance: 'web-2', severity: 'critical'}
            exp_annotations:
              summary: 'web-2 has lost 5 entries within the last hour'
              runbook: docs/runbook.md#weirentrieslost
  - interval: 1m
    input_series:
      - series: 'weir_ledger_unaccounted_lines{instance="web-1", job="weir", fate="missed"}'
        values: '0x10 7x60'
      - series: 'weir_ledger_unaccounted_lines{instance="web-1", job="weir", fate="lost"}'
        values: '0x70'
    alert_rule_test:
      - {eval_time: 20m, alertname: WeirLedgerDiffers}
      - eval_time: 30m
        alertname: WeirLedgerDiffers
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', fate: 'missed', severity: 'warning'}
            exp_annotations:
              summary: 'web-1 has missed 7 lines or samples within 24 hours'
              runbook: docs/runbook.md#weirledgerdiffers
  - interval: 1m
    input_series:
      - series: 'weir_lane_state{component_id="loki.write.default", endpoint="loki:3100/loki/api/v1/push", tenant="acme", partition="0", instance="web-1", job="weir"}'
        values: '1x10 4x10'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirEndpointRefusesNode}
      - eval_time: 17m
        alertname: WeirEndpointRefusesNode
        exp_alerts:
          - exp_labels: {component_id: 'loki.write.default', endpoint: 'loki:3100/loki/api/v1/push', tenant: 'acme', partition: '0', instance: 'web-1', job: 'weir', severity: 'critical'}
            exp_annotations:
              summary: 'loki:3100/loki/api/v1/push is rejecting pushes from web-1 for tenant "acme"'
              runbook: docs/runbook.md#weirendpointrefusesnode
  - interval: 1m
    input_series:
      - series: 'weir_lane_oldest_age_seconds{component_id="loki.write.default", endpoint="loki:3100/loki/api/v1/push", tenant="acme", partition="0", instance="web-1", job="weir"}'
        values: '0x10 600x10'
      - series: 'weir_lane_state{component_id="loki.write.default", endpoint="loki:3100/loki/api/v1/push", tenant="acme", partition="0", instance="web-1", job="weir"}'
        values: '3x20'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirDeliveryLate}
      - eval_time: 17m
        alertname: WeirDeliveryLate
        exp_alerts:
          - exp_labels: {component_id: 'loki.write.default', endpoint: 'loki:3100/loki/api/v1/push', tenant: 'acme', partition: '0', instance: 'web-1', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'loki:3100/loki/api/v1/push is 10m 0s behind for tenant "acme"'
              runbook: docs/runbook.md#weirdeliverylate
  - interval: 1m
    input_series:
      - series: 'weir_fleet_problems{code="rejected.too_old", severity="critical", instance="writer-1", job="weir"}'
        values: '0x10 1x10'
      - series: 'weir_fleet_problems{code="rejected.too_old", severity="critical", instance="writer-2", job="weir"}'
        values: '0x10 1x10'
      - series: 'weir_fleet_problems{code="rejected.retrying", severity="warning", instance="writer-1", job="weir"}'
        values: '1x20'
      - series: 'weir_fleet_problems{code="fleet.host_missing", severity="critical", instance="writer-1", job="weir"}'
        values: '1x20'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirFleetUndelivered}
      - eval_time: 15m
        alertname: WeirFleetUndelivered
        exp_alerts:
          - exp_labels: {code: 'rejected.too_old', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'The fleet has data that is rejected, lost or without an endpoint: rejected.too_old'
              runbook: docs/runbook.md#weirfleetundelivered
  - interval: 1m
    input_series:
      - series: 'weir_lane_orphaned_fragments{instance="web-1", job="weir"}'
        values: '0x10 3x20'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirLaneOrphaned}
      - eval_time: 27m
        alertname: WeirLaneOrphaned
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'web-1 has 3 fragments for endpoints that are no longer configured'
              runbook: docs/runbook.md#weirlaneorphaned
  - interval: 1m
    input_series:
      - series: 'weir_lane_refused_entries{component_id="loki.write.default", endpoint="loki:3100/loki/api/v1/push", tenant="acme", partition="0", instance="web-1", job="weir"}'
        values: '0x10 12x10'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirEntriesRefused}
      - eval_time: 12m
        alertname: WeirEntriesRefused
        exp_alerts:
          - exp_labels: {component_id: 'loki.write.default', endpoint: 'loki:3100/loki/api/v1/push', tenant: 'acme', instance: 'web-1', severity: 'warning'}
            exp_annotations:
              summary: 'loki:3100/loki/api/v1/push permanently rejected 12 entries in the last 5 minutes'
              runbook: docs/runbook.md#weirentriesrefused
  - interval: 1m
    input_series:
      - series: 'weir_component_health{component_id="loki.source.file.logs", state="healthy", instance="web-1", job="weir"}'
        values: '1x10'
      - series: 'weir_component_health{component_id="loki.source.file.logs", state="unhealthy", instance="web-1", job="weir"}'
        values: '_x10 1x10'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirComponentUnhealthy}
      - eval_time: 17m
        alertname: WeirComponentUnhealthy
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', component_id: 'loki.source.file.logs', state: 'unhealthy', severity: 'warning'}
            exp_annotations:
              summary: 'loki.source.file.logs on web-1 is unhealthy'
              runbook: docs/runbook.md#weircomponentunhealthy
  - interval: 1m
    input_series:
      - series: 'weir_config_last_load_successful{instance="web-1", job="weir"}'
        values: '1x10 0x10'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirConfigurationRefused}
      - eval_time: 12m
        alertname: WeirConfigurationRefused
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'web-1 rejected its latest configuration and is still running the previous one'
              runbook: docs/runbook.md#weirconfigurationrefused
  - interval: 1m
    input_series:
      - series: 'weir_actor_faults_total{actor="loki.source.journal.j", instance="web-1", job="weir"}'
        values: '1x20 1+1x20'
    alert_rule_test:
      - {eval_time: 20m, alertname: WeirRestartsOften}
      - eval_time: 30m
        alertname: WeirRestartsOften
        exp_alerts:
          - exp_labels: {instance: 'web-1', actor: 'loki.source.journal.j', severity: 'warning'}
            exp_annotations:
              summary: 'loki.source.journal.j on web-1 is failing repeatedly'
              runbook: docs/runbook.md#weirrestartsoften
  - interval: 1m
    input_series:
      - series: 'process_open_fds{instance="web-1", job="weir"}'
        values: '100x10 900x10'
      - series: 'process_max_fds{instance="web-1", job="weir"}'
        values: '1000x20'
      - series: 'weir_build_info{instance="web-1", job="weir"}'
        values: '1x20'
      - series: 'process_open_fds{instance="web-1", job="other"}'
        values: '999x20'
      - series: 'process_max_fds{instance="web-1", job="other"}'
        values: '1000x20'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirOpenFilesShort}
      - eval_time: 17m
        alertname: WeirOpenFilesShort
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'web-1 is using 90% of its open file limit'
              runbook: docs/runbook.md#weiropenfilesshort
  - interval: 1m
    input_series:
      - series: 'weir_broker_blocked{instance="web-1", job="weir"}'
        values: '0x10 1x10'
      - series: 'weir_broker_connect_failures_total{instance="web-2", job="weir"}'
        values: '0x10 0+2x10'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirBrokerTakesNothing}
      - eval_time: 16m
        alertname: WeirBrokerTakesNothing
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'critical'}
            exp_annotations:
              summary: 'web-1 cannot publish to the broker and is buffering data in its spool'
              runbook: docs/runbook.md#weirbrokertakesnothing
          - exp_labels: {instance: 'web-2', job: 'weir', severity: 'critical'}
            exp_annotations:
              summary: 'web-2 cannot publish to the broker and is buffering data in its spool'
              runbook: docs/runbook.md#weirbrokertakesnothing
  - interval: 1m
    input_series:
      - series: 'weir_cluster_members{instance="web-1", job="weir"}'
        values: '2x10 1x10'
      - series: 'weir_cluster_members{instance="web-2", job="weir"}'
        values: '2x20'
      - series: 'weir_cluster_members{instance="alone", job="weir"}'
        values: '1x20'
      - series: 'weir_cluster_shards{instance="web-1", job="weir"}'
        values: '16x20'
      - series: 'weir_cluster_shards{instance="web-2", job="weir"}'
        values: '16x20'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirClusterSplit}
      - eval_time: 17m
        alertname: WeirClusterSplit
        exp_alerts:
          - exp_labels: {job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'Nodes disagree about cluster membership'
              runbook: docs/runbook.md#weirclustersplit
  - interval: 1m
    input_series:
      - series: 'weir_fleet_linked{instance="web-1", job="weir"}'
        values: '1x10 0x10'
      - series: 'weir_fleet_linked{instance="web-2", job="weir"}'
        values: '1x10 0x2 1x10'
    alert_rule_test:
      - {eval_time: 13m, alertname: WeirHostCutOff}
      - eval_time: 17m
        alertname: WeirHostCutOff
        exp_alerts:
          - exp_labels: {instance: 'web-1', job: 'weir', severity: 'critical'}
            exp_annotations:
              summary: 'web-1 is not connected to a writer and is buffering data in its spool'
              runbook: docs/runbook.md#weirhostcutoff
  # A dead host and a dead writer, both scraped, and seen by two writers.
  - interval: 1m
    input_series:
      - series: 'weir_fleet_missing_nodes{instance="logs-1", job="weir", node_name="web-1", role="host"}'
        values: '_x10 1x20'
      - series: 'weir_fleet_missing_nodes{instance="logs-1", job="weir", node_name="logs-3", role="writer"}'
        values: '_x10 1x20'
      - series: 'weir_fleet_missing_nodes{instance="logs-2", job="weir", node_name="web-1", role="host"}'
        values: '_x10 1x20'
      - series: 'weir_fleet_missing_nodes{instance="logs-2", job="weir", node_name="logs-3", role="writer"}'
        values: '_x10 1x20'
      - series: 'weir_build_info{instance="web-1:12345", job="weir"}'
        values: '1x9 stale'
      - series: 'weir_node_info{instance="web-1:12345", job="weir", node_name="web-1"}'
        values: '1x9 stale'
      - series: 'weir_build_info{instance="logs-3:12345", job="weir"}'
        values: '1x9 stale'
      - series: 'weir_node_info{instance="logs-3:12345", job="weir", node_name="logs-3"}'
        values: '1x9 stale'
    alert_rule_test:
      - {eval_time: 13m, alertname: WeirHostMissing}
      - {eval_time: 13m, alertname: WeirWriterMissing}
      - {eval_time: 25m, alertname: WeirNodeSilent}
      - eval_time: 25m
        alertname: WeirHostMissing
        exp_alerts:
          - exp_labels: {job: 'weir', node_name: 'web-1', severity: 'critical'}
            exp_annotations:
              summary: 'The host web-1 is missing, or has stopped with undelivered data'
              runbook: docs/runbook.md#weirhostmissing
      - eval_time: 25m
        alertname: WeirWriterMissing
        exp_alerts:
          - exp_labels: {job: 'weir', node_name: 'logs-3', severity: 'critical'}
            exp_annotations:
              summary: 'The writer logs-3 is down, or other writers cannot reach it'
              runbook: docs/runbook.md#weirwritermissing
  # An outage with two tenants, seen by two writers and a host. The standalone node has an outage of its own.
  - interval: 1m
    input_series:
      - series: 'weir_fleet_backlog_oldest_age_seconds{component_id="loki.write.default", endpoint="eu", tenant="acme", state="failing", instance="logs-1", job="weir"}'
        values: '0+60x20'
      - series: 'weir_fleet_backlog_bytes{component_id="loki.write.default", endpoint="eu", tenant="acme", state="failing", instance="logs-1", job="weir"}'
        values: '100x20'
      - series: 'weir_fleet_backlog_oldest_age_seconds{component_id="loki.write.default", endpoint="eu", tenant="shop", state="failing", instance="logs-1", job="weir"}'
        values: '0+60x20'
      - series: 'weir_fleet_backlog_bytes{component_id="loki.write.default", endpoint="eu", tenant="shop", state="failing", instance="logs-1", job="weir"}'
        values: '100x20'
      - series: 'weir_fleet_backlog_oldest_age_seconds{component_id="loki.write.default", endpoint="eu", tenant="acme", state="failing", instance="logs-2", job="weir"}'
        values: '0+60x20'
      - series: 'weir_fleet_backlog_bytes{component_id="loki.write.default", endpoint="eu", tenant="acme", state="failing", instance="logs-2", job="weir"}'
        values: '100x20'
      - series: 'weir_fleet_backlog_oldest_age_seconds{component_id="loki.write.default", endpoint="eu", tenant="shop", state="failing", instance="logs-2", job="weir"}'
        values: '0+60x20'
      - series: 'weir_fleet_backlog_bytes{component_id="loki.write.default", endpoint="eu", tenant="shop", state="failing", instance="logs-2", job="weir"}'
        values: '100x20'
      - series: 'weir_fleet_linked{instance="web-1", job="weir"}'
        values: '1x20'
      - series: 'weir_lane_oldest_age_seconds{component_id="loki.write.default", endpoint="@endpoint-3fa9c2d41b07", tenant="acme", partition="0", instance="web-1", job="weir"}'
        values: '0+60x20'
      - series: 'weir_lane_state{component_id="loki.write.default", endpoint="@endpoint-3fa9c2d41b07", tenant="shop", partition="0", instance="web-1", job="weir"}'
        values: '4x20'
      - series: 'weir_component_health{component_id="loki.write.default", state="unhealthy", instance="web-1", job="weir"}'
        values: '1x20'
      - series: 'weir_fleet_members{instance="logs-1", job="weir"}'
        values: '2x20'
      - series: 'weir_component_health{component_id="loki.write.default", state="unhealthy", instance="logs-1", job="weir"}'
        values: '1x20'
      - series: 'weir_component_health{component_id="loki.write.default", state="unhealthy", instance="alone", job="weir"}'
        values: '1x20'
    alert_rule_test:
      - {eval_time: 3m, alertname: WeirEndpointDown}
      - {eval_time: 15m, alertname: WeirDeliveryLate}
      - {eval_time: 15m, alertname: WeirEndpointRefusesNode}
      - eval_time: 15m
        alertname: WeirEndpointDown
        exp_alerts:
          - exp_labels: {component_id: 'loki.write.default', endpoint: 'eu', job: 'weir', severity: 'critical'}
            exp_annotations:
              summary: 'eu has accepted no data from the fleet for 15m 0s'
              runbook: docs/runbook.md#weirendpointdown
      - eval_time: 15m
        alertname: WeirComponentUnhealthy
        exp_alerts:
          - exp_labels: {component_id: 'loki.write.default', state: 'unhealthy', instance: 'alone', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'loki.write.default on alone is unhealthy'
              runbook: docs/runbook.md#weircomponentunhealthy
  - interval: 1m
    input_series:
      - series: 'weir_fleet_backlog_oldest_age_seconds{component_id="loki.write.default", endpoint="eu", tenant="acme", state="delivering", instance="logs-1", job="weir"}'
        values: '600x20'
      - series: 'weir_fleet_backlog_oldest_age_seconds{component_id="loki.write.default", endpoint="eu", tenant="acme", state="delivering", instance="logs-2", job="weir"}'
        values: '600x20'
    alert_rule_test:
      - {eval_time: 15m, alertname: WeirEndpointDown}
      - eval_time: 15m
        alertname: WeirDeliveryLate
        exp_alerts:
          - exp_labels: {component_id: 'loki.write.default', endpoint: 'eu', tenant: 'acme', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'eu is 10m 0s behind for tenant "acme"'
              runbook: docs/runbook.md#weirdeliverylate
  - interval: 1m
    input_series:
      - series: 'weir_fleet_members{instance="logs-1", job="weir"}'
        values: '2x10 1x15'
      - series: 'weir_fleet_members{instance="logs-2", job="weir"}'
        values: '2x10 1x15'
      - series: 'weir_fleet_members{instance="logs-3", job="other"}'
        values: '1x25'
    alert_rule_test:
      - {eval_time: 15m, alertname: WeirWritersSplit}
      - eval_time: 22m
        alertname: WeirWritersSplit
        exp_alerts:
          - exp_labels: {instance: 'logs-1', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'logs-1 is in a cluster of 1, but more writers are running'
              runbook: docs/runbook.md#weirwriterssplit
          - exp_labels: {instance: 'logs-2', job: 'weir', severity: 'warning'}
            exp_annotations:
              summary: 'logs-2 is in a cluster of 1, but more writers are running'
              runbook: docs/runbook.md#weirwriterssplit
  - interval: 1m
    input_series:
      - series: 'weir_fleet_refusals_total{instance="logs-1", side="writer", reason="revoked"}'
        values: '1x10 2+4x15'
      - series: 'weir_fleet_refusals_total{instance="logs-1", side="writer", reason="expired_token"}'
        values: '1x10 2x15'
      - series: 'weir_fleet_refusals_total{instance="web-1", side="host", reason="revoked"}'
        values: '1x10 2+4x15'
    alert_rule_test:
      - {eval_time: 15m, alertname: WeirWriterRefusesHosts}
      - eval_time: 22m
        alertname: WeirWriterRefusesHosts
        exp_alerts:
          - exp_labels: {instance: 'logs-1', reason: 'revoked', severity: 'warning'}
            exp_annotations:
              summary: 'logs-1 keeps rejecting a node: revoked'
              runbook: docs/runbook.md#weirwriterrefuseshosts
  # The clock starts at 0. After 10 minutes, autoscaler has 14 days left. After 15, ended is 7 days past its end.
  - interval: 1m
    input_series:
      - series: 'weir_fleet_token_expiry_timestamp_seconds{instance="logs-1", job="weir", name="autoscaler", role="host"}'
        values: '1210200x30'
      - series: 'weir_fleet_token_created_timestamp_seconds{instance="logs-1", job="weir", name="autoscaler", role="host"}'
        values: '-30326400x30'
      - series: 'weir_fleet_token_expiry_timestamp_seconds{instance="logs-2", job="weir", name="autoscaler", role="host"}'
        values: '1210200x30'
      - series: 'weir_fleet_token_created_timestamp_seconds{instance="logs-2", job="weir", name="autoscaler", role="host"}'
        values: '-30326400x30'
      - series: 'weir_fleet_token_expiry_timestamp_seconds{instance="logs-1", job="weir", name="one-off", role="host"}'
        values: '86400x30'
      - series: 'weir_fleet_token_created_timestamp_seconds{instance="logs-1", job="weir", name="one-off", role="host"}'
        values: '-2419200x30'
      - series: 'weir_fleet_token_expiry_timestamp_seconds{instance="logs-1", job="weir", name="ended", role="host"}'
        values: '-603900x30'
      - series: 'weir_fleet_token_created_timestamp_seconds{instance="logs-1", job="weir", name="ended", role="host"}'
        values: '-7776000x30'
      - series: 'weir_fleet_token_expiry_timestamp_seconds{instance="logs-1", job="weir", name="lasting", role="host"}'
        values: '1296000x30'
      - series: 'weir_fleet_token_created_timestamp_seconds{instance="logs-1", job="weir", name="lasting", role="host"}'
        values: '-86400x30'
    alert_rule_test:
      - {eval_time: 5m, alertname: WeirTokenExpires}
      - eval_time: 12m
        alertname: WeirTokenExpires
        exp_alerts:
          - exp_labels: {job: 'weir', name: 'ended', role: 'host', severity: 'warning'}
            exp_annotations:
              summary: 'The host token ended expires within 14 days, or has expired'
              runbook: docs/runbook.md#weirtokenexpires
      - eval_time: 25m
        alertname: WeirTokenExpires
        exp_alerts:
          - exp_labels: {job: 'weir', name: 'autoscaler', role: 'host', severity: 'warning'}
            exp_annotations:
              summary: 'The host token autoscaler expires within 14 days, or has expired'
              runbook: docs/runbook.md#weirtokenexpires
  - interval: 1m
    input_series:
      - series: 'weir_fleet_database_failures_total{instance="logs-1"}'
        values: '0x10 1+4x15'
      - series: 'weir_fleet_database_failures_total{instance="logs-2"}'
        values: '0x10 1x15'
    alert_rule_test:
      - {eval_time: 15m, alertname: WeirWriterDatabaseFails}
      - eval_time: 22m
        alertname: WeirWriterDatabaseFails
        exp_alerts:
          - exp_labels: {instance: 'logs-1', severity: 'warning'}
            exp_annotations:
              summary: 'logs-1 cannot store pauses and revocations'
              runbook: docs/runbook.md#weirwriterdatabasefails
  - interval: 1m
    input_series:
      - series: 'weir_node_unclean_restarts{node_name="web-1", instance="writer-1"}'
        values: '2x10 3x10'
      - series: 'weir_node_read_lag_seconds{node_name="web-1", instance="writer-1"}'
        values: '120x20'
      - series: 'weir_node_lagging_sources{node_name="web-1", instance="writer-1"}'
        values: '0x10 1x10'
    alert_rule_test:
      - {eval_time: 10m, alertname: WeirCrashLoop}
      - {eval_time: 10m, alertname: WeirReadLag}
      - eval_time: 20m
        alertname: WeirCrashLoop
        exp_alerts:
          - exp_labels: {node_name: 'web-1', severity: 'critical'}
            exp_annotations:
              summary: 'Weir on web-1 crashed or was killed 3 times in ten minutes'
              runbook: docs/runbook.md#weircrashloop
      - eval_time: 20m
        alertname: WeirReadLag
        exp_alerts:
          - exp_labels: {node_name: 'web-1', severity: 'warning'}
            exp_annotations:
              summary: 'A source on web-1 is 2m 0s behind and is not catching up'
              runbook: docs/runbook.md#weirreadlag
