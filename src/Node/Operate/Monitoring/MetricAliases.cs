using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Operate.Monitoring;

/// <summary>Aliases for Weir's metrics, so that the dashboards and alerts of Alloy and Promtail keep working. Many
/// metrics already have Alloy's name and need no alias.</summary>
internal static class MetricAliases
{
    private static readonly (string Own, string Alias)[] OfAlloy =
    [
        ("process_cpu_seconds_total", "alloy_resources_process_cpu_seconds_total"),
        ("process_resident_memory_bytes", "alloy_resources_process_resident_memory_bytes"),
        ("process_start_time_seconds", "alloy_resources_process_start_time_seconds"),
        ("process_virtual_memory_bytes", "alloy_resources_process_virtual_memory_bytes"),
        ("prometheus_remote_storage_shards", "prometheus_remote_storage_shards_max"),
        ("prometheus_remote_storage_shards", "prometheus_remote_storage_shards_min"),
        ("weir_build_info", "alloy_build_info"),
        ("weir_config_last_load_success_timestamp_seconds", "alloy_config_last_load_success_timestamp_seconds"),
        ("weir_config_last_load_successful", "alloy_config_last_load_successful"),
        ("weir_config_load_failures_total", "alloy_config_load_failures_total"),
    ];

    private static readonly (string Own, string Alias)[] OfPromtail =
    [
        ("loki_process_dropped_lines_total", "logentry_dropped_lines_total"),
        ("loki_source_docker_target_entries_total", "promtail_docker_target_entries_total"),
        ("loki_source_docker_target_parsing_errors_total", "promtail_docker_target_parsing_errors_total"),
        ("loki_source_file_file_bytes_total", "promtail_file_bytes_total"),
        ("loki_source_file_files_active_total", "promtail_files_active_total"),
        ("loki_source_file_files_active_total", "promtail_targets_active_total"),
        ("loki_source_file_read_bytes_total", "promtail_read_bytes_total"),
        ("loki_source_file_read_lines_total", "promtail_read_lines_total"),
        ("loki_source_journal_target_lines_total", "promtail_journal_target_lines_total"),
        ("loki_source_journal_target_parsing_errors_total", "promtail_journal_target_parsing_errors_total"),
        ("loki_source_syslog_entries_total", "promtail_syslog_target_entries_total"),
        ("loki_source_syslog_parsing_errors_total", "promtail_syslog_target_parsing_errors_total"),
        ("loki_write_batch_retries_total", "promtail_batch_retries_total"),
        ("loki_write_dropped_bytes_total", "promtail_dropped_bytes_total"),
        ("loki_write_dropped_entries_total", "promtail_dropped_entries_total"),
        ("loki_write_request_duration_seconds", "promtail_request_duration_seconds"),
        ("loki_write_sent_bytes_total", "promtail_sent_bytes_total"),
        ("loki_write_sent_entries_total", "promtail_sent_entries_total"),
        ("weir_build_info", "promtail_build_info"),
        ("weir_config_load_failures_total", "promtail_config_reload_fail_total"),
        ("weir_config_loads_total", "promtail_config_reload_success_total"),
    ];

    /// <param name="isPromtail">Whether the node runs a Promtail configuration file.</param>
    public static void Register(MetricRegistry metrics, bool isPromtail)
    {
        foreach (var (own, alias) in isPromtail ? [.. OfAlloy, .. OfPromtail] : OfAlloy) metrics.Alias(own, alias);
    }
}
