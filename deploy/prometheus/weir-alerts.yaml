# Alerts on Weir's own metrics. docs/runbook.md has a section for each: what it means, what to look at, what to do.
# weir-alerts-tests.yaml tries each: promtool test rules weir-alerts-tests.yaml
groups:
  - name: weir
    rules:
      - alert: WeirNodeSilent
        # The last part: the writers report a missing node of their fleet by name.
        expr: |
          count by (instance) (count_over_time(weir_build_info[1h])) unless count by (instance) (weir_build_info)
          unless on (instance) (last_over_time(weir_node_info[1h]) and on (node_name) weir_fleet_missing_nodes)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has sent no metrics for ten minutes'
          runbook: docs/runbook.md#weirnodesilent

      - alert: WeirSpoolTakesNothing
        expr: weir_spool_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The spool on {{ $labels.instance }} is not accepting writes, so its sources are paused'
          runbook: docs/runbook.md#weirspooltakesnothing

      - alert: WeirSpoolFills
        expr: weir_spool_bytes / weir_spool_bytes_max > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The spool on {{ $labels.instance }} is {{ $value | humanizePercentage }} full'
          runbook: docs/runbook.md#weirspoolfills

      - alert: WeirEntriesLost
        # The last part: a counter that did not exist an hour ago has no increase yet.
        expr: |
          increase(weir_spool_lost_entries_total[1h]) > 0
          or increase(weir_dead_letters_dropped_entries_total[1h]) > 0
          or weir_dead_letters_dropped_entries_total unless weir_dead_letters_dropped_entries_total offset 1h
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has lost {{ $value | humanize }} entries within the last hour'
          runbook: docs/runbook.md#weirentrieslost

      - alert: WeirLedgerDiffers
        expr: weir_ledger_unaccounted_lines > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has {{ $labels.fate }} {{ $value }} lines or samples within 24 hours'
          runbook: docs/runbook.md#weirledgerdiffers

      # The writers report an endpoint for their whole fleet. The rules about single nodes then leave the fleet's nodes out.
      - alert: WeirEndpointDown
        expr: |
          max by (job, component_id, endpoint) (
            max_over_time(weir_fleet_backlog_oldest_age_seconds{state="failing"}[2m])
          ) > 60
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.endpoint }} has accepted no data from the fleet for {{ $value | humanizeDuration }}'
          runbook: docs/runbook.md#weirendpointdown

      - alert: WeirEndpointRefusesNode
        expr: |
          weir_lane_state == 4
          unless on (instance) ((weir_fleet_linked == 1 or weir_fleet_members) and on () weir_fleet_backlog_bytes{state="failing"} > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.endpoint }} is rejecting pushes from {{ $labels.instance }} for tenant "{{ $labels.tenant }}"'
          runbook: docs/runbook.md#weirendpointrefusesnode

      - alert: WeirDeliveryLate
        expr: |
          (
            max by (job, component_id, endpoint, tenant) (weir_fleet_backlog_oldest_age_seconds{state="delivering"}) > 300
            unless on (job, component_id, endpoint) max_over_time(weir_fleet_backlog_bytes{state="failing"}[2m]) > 0
          ) or (
            weir_lane_oldest_age_seconds > 300 unless weir_lane_state >= 4
            unless on (instance) ((weir_fleet_linked == 1 or weir_fleet_members) and on () weir_fleet_backlog_oldest_age_seconds > 240)
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.endpoint }} is {{ $value | humanizeDuration }} behind for tenant "{{ $labels.tenant }}"'
          runbook: docs/runbook.md#weirdeliverylate

      - alert: WeirLaneOrphaned
        expr: weir_lane_orphaned_fragments > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} fragments for endpoints that are no longer configured'
          runbook: docs/runbook.md#weirlaneorphaned

      - alert: WeirEntriesRefused
        expr: sum by (instance, component_id, endpoint, tenant) (weir_lane_refused_entries) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.endpoint }} permanently rejected {{ $value }} entries in the last 5 minutes'
          runbook: docs/runbook.md#weirentriesrefused

      - alert: WeirFleetUndelivered
        # The rules above need the metrics of each host. This one needs only those of a writer.
        expr: |
          max by (job, code) (
            weir_fleet_problems{code=~"(rejected|loss)[.].+|lane[.]orphaned", code!="rejected.retrying"}
          ) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The fleet has data that is rejected, lost or without an endpoint: {{ $labels.code }}'
          runbook: docs/runbook.md#weirfleetundelivered

      - alert: WeirComponentUnhealthy
        expr: |
          weir_component_health{state=~"unhealthy|blocked"} == 1
          unless (
            weir_component_health and on (instance) (weir_fleet_linked == 1 or weir_fleet_members)
            and on (component_id) max_over_time(weir_fleet_backlog_bytes{state="failing"}[2m]) > 0
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.component_id }} on {{ $labels.instance }} is {{ $labels.state }}'
          runbook: docs/runbook.md#weircomponentunhealthy

      - alert: WeirConfigurationRefused
        expr: weir_config_last_load_successful == 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} rejected its latest configuration and is still running the previous one'
          runbook: docs/runbook.md#weirconfigurationrefused

      - alert: WeirRestartsOften
        expr: sum by (instance, actor) (increase(weir_actor_faults_total[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.actor }} on {{ $labels.instance }} is failing repeatedly'
          runbook: docs/runbook.md#weirrestartsoften

      - alert: WeirCrashLoop
        # Over a range, because scrapes fail while the process restarts.
        expr: max by (node_name) (max_over_time(weir_node_unclean_restarts[5m])) >= 3
        labels: {severity: critical}
        annotations:
          summary: 'Weir on {{ $labels.node_name }} crashed or was killed {{ $value }} times in ten minutes'
          runbook: docs/runbook.md#weircrashloop

      - alert: WeirReadLag
        expr: max by (node_name) (weir_node_read_lag_seconds and weir_node_lagging_sources > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A source on {{ $labels.node_name }} is {{ $value | humanizeDuration }} behind and is not catching up'
          runbook: docs/runbook.md#weirreadlag

      - alert: WeirOpenFilesShort
        expr: process_open_fds / process_max_fds > 0.8 and on (instance, job) weir_build_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is using {{ $value | humanizePercentage }} of its open file limit'
          runbook: docs/runbook.md#weiropenfilesshort

      - alert: WeirHostCutOff
        expr: weir_fleet_linked == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is not connected to a writer and is buffering data in its spool'
          runbook: docs/runbook.md#weirhostcutoff

      - alert: WeirHostMissing
        expr: max by (job, node_name) (weir_fleet_missing_nodes{role="host"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The host {{ $labels.node_name }} is missing, or has stopped with undelivered data'
          runbook: docs/runbook.md#weirhostmissing

      - alert: WeirWriterMissing
        expr: max by (job, node_name) (weir_fleet_missing_nodes{role="writer"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The writer {{ $labels.node_name }} is down, or other writers cannot reach it'
          runbook: docs/runbook.md#weirwritermissing

      - alert: WeirWritersSplit
        # Fewer members than writers that run. With several clusters, give each a job of its own.
        expr: weir_fleet_members < on (job) group_left count by (job) (weir_fleet_members)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is in a cluster of {{ $value }}, but more writers are running'
          runbook: docs/runbook.md#weirwriterssplit

      - alert: WeirWriterRefusesHosts
        expr: sum by (instance, reason) (increase(weir_fleet_refusals_total{side="writer"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps rejecting a node: {{ $labels.reason }}'
          runbook: docs/runbook.md#weirwriterrefuseshosts

      - alert: WeirTokenExpires
        # A named token that was issued for 30 days or more, from 14 days before its end until 7 days after.
        expr: |
          max by (job, name, role) (
            (weir_fleet_token_expiry_timestamp_seconds - time() <= 14 * 86400 > -7 * 86400)
            and (weir_fleet_token_expiry_timestamp_seconds - weir_fleet_token_created_timestamp_seconds >= 30 * 86400)
          )
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.role }} token {{ $labels.name }} expires within 14 days, or has expired'
          runbook: docs/runbook.md#weirtokenexpires

      - alert: WeirWriterDatabaseFails
        expr: increase(weir_fleet_database_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot store pauses and revocations'
          runbook: docs/runbook.md#weirwriterdatabasefails

      - alert: WeirBrokerTakesNothing
        expr: weir_broker_blocked == 1 or increase(weir_broker_connect_failures_total[5m]) > 3
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot publish to the broker and is buffering data in its spool'
          runbook: docs/runbook.md#weirbrokertakesnothing

      - alert: WeirClusterSplit
        expr: |
          max by (job) (weir_cluster_members and on (instance) weir_cluster_shards)
          - min by (job) (weir_cluster_members and on (instance) weir_cluster_shards) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Nodes disagree about cluster membership'
          runbook: docs/runbook.md#weirclustersplit
