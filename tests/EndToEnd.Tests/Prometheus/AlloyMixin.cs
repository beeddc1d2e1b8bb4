namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>What the dashboards of Alloy's users ask Prometheus for, in the shape in which they ask.</summary>
internal static class AlloyMixin
{
    // What their variables are where metrics have no such labels, and "all" where they choose.
    private const string Group = """cluster=~"", namespace=~"", job=~".*" """;
    private const string Instance = $"""{Group}, instance=~".*" """;
    private const string Remote = $"""{Instance}, component_path=~".*", component_id=~".*", url=~".*" """;
    private const string Component = $"""{Instance}, component_path=~".*", component_id=~".*" """;

    /// <summary>Not among them: Go's runtime, OpenTelemetry, and evaluations that took a minute.</summary>
    public static IReadOnlyList<string> Queries { get; } =
    [
        // Variables
        """prometheus_remote_write_wal_samples_appended_total{component_id=~"prometheus\\.remote_write\\..*"}""",
        """loki_write_sent_bytes_total{host!=""}""",
        """prometheus_remote_storage_sent_batch_duration_seconds_sum{url!=""}""",

        // Controller
        $$"""count(group(alloy_component_controller_running_components{{{Group}}}) by (instance))""",
        $$"""
        sum(alloy_component_controller_running_components{{{Group}}, health_type="healthy"})
        / sum(alloy_component_controller_running_components{{{Group}}})
        """,
        $$"""sum by (instance) (rate(alloy_component_evaluation_seconds_count{{{Group}}}[10s]))""",
        $$"""histogram_quantile(0.99, sum by (le) (rate(alloy_component_evaluation_seconds_bucket{{{Group}}}[10s])))""",
        $$"""sum by (le) (increase(alloy_component_dependencies_wait_seconds_bucket{{{Group}}}[10s]))""",

        // Resources
        $$"""rate(alloy_resources_process_cpu_seconds_total{{{Instance}}}[10s])""",
        $$"""alloy_resources_process_resident_memory_bytes{{{Instance}}} and on (instance) alloy_build_info""",
        $$"""rate(alloy_resources_machine_rx_bytes_total{{{Instance}}}[10s])""",
        $$"""rate(alloy_resources_machine_tx_bytes_total{{{Instance}}}[10s])""",

        // Loki
        $$"""sum by (instance) (loki_source_file_files_active_total{{{Instance}}})""",
        $$"""sum by (instance) (rate(loki_source_file_read_lines_total{{{Instance}}}[10s]))""",
        $$"""sum by (instance) (rate(loki_source_journal_target_lines_total{{{Instance}}}[10s]))""",
        $$"""
        sum by (instance) (
          rate(loki_write_request_duration_seconds_bucket{{{Instance}}, status_code=~"2..", host=~".*"}[10s]))
        / sum by (instance) (rate(loki_write_request_duration_seconds_bucket{{{Instance}}, host=~".*"}[10s]))
        """,
        $$"""sum by (instance) (rate(loki_write_sent_bytes_total{{{Instance}}, host=~".*"}[10s]))""",
        $$"""sum by (instance, reason) (rate(loki_write_dropped_bytes_total{{{Instance}}, host=~".*"}[10s]))""",
        $$"""sum by (le) (increase(loki_write_request_size_bytes_bucket{{{Instance}}}[10s]))""",
        $$"""
        histogram_quantile(0.5,
          sum by (le, instance) (rate(loki_write_entry_propagation_latency_seconds_bucket{{{Instance}}}[10s])))
        """,

        // Prometheus
        """sum(up{cluster=""}) / count(up{cluster=""})""",
        """quantile(0.99, scrape_duration_seconds{cluster=""})""",
        $$"""
        sum by (instance, component_path, component_id) (
          prometheus_remote_storage_highest_timestamp_in_seconds{{{Component}}}
          - ignoring (url, remote_name) group_right (instance)
          prometheus_remote_storage_queue_highest_sent_timestamp_seconds{{{Remote}}})
        """,
        $$"""
        sum without (remote_name, url) (
          rate(prometheus_remote_storage_bytes_total{{{Remote}}}[10s])
          + rate(prometheus_remote_storage_metadata_bytes_total{{{Remote}}}[10s]))
        """,
        $$"""
        histogram_quantile(0.99,
          sum by (le) (rate(prometheus_remote_storage_sent_batch_duration_seconds_bucket{{{Remote}}}[10s])))
        """,
        $$"""sum without (remote_name, url) (prometheus_remote_storage_shards{{{Remote}}})""",
        $$"""min(prometheus_remote_storage_shards_min{{{Remote}}})""",
        $$"""max(prometheus_remote_storage_shards_max{{{Remote}}})""",
        $$"""sum without (remote_name, url) (rate(prometheus_remote_storage_samples_total{{{Remote}}}[10s]))""",
        $$"""sum without (remote_name, url) (rate(prometheus_remote_storage_samples_failed_total{{{Remote}}}[10s]))""",
        $$"""sum without (remote_name, url) (rate(prometheus_remote_storage_samples_retried_total{{{Remote}}}[10s]))""",
        $$"""sum by (component_id) (prometheus_remote_write_wal_storage_active_series{{{Remote}}})""",

        // Cluster, and the condition of its alert
        $$"""count(cluster_node_info{{{Group}}})""",
        $$"""sum by (instance) (cluster_node_peers{{{Group}}})""",
        $$"""count(cluster_node_info{{{Group}}}) == scalar(max(sum without (state) (cluster_node_peers{{{Group}}})))""",
    ];
}
