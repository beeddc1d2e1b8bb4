using Weir.Node.Sources.Files.Reading;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>The metrics of one <c>loki.source.file</c>: Alloy's names first, then Weir's own.</summary>
internal sealed class FileMetrics
{
    private readonly string _component;
    private readonly MetricFamily[] _byPath;

    public FileMetrics(MetricRegistry registry, string component)
    {
        _component = component;
        _byPath =
        [
            registry.Gauge("loki_source_file_read_bytes_total", "Number of bytes read.", Labels),
            registry.Gauge("loki_source_file_file_bytes_total", "Number of bytes total.", Labels),
            registry.Counter("loki_source_file_read_lines_total", "Number of lines read.", Labels),
            registry.Counter("weir_source_file_rotations_total", "Number of file rotations detected.", Labels),
            registry.Counter("weir_source_file_truncations_total",
                "Times a file was truncated or rewritten in place.", Labels),
            registry.Counter("weir_source_file_copies_found_total",
                "Copies of truncated or replaced files in which reading continued.", Labels),
            registry.Counter("weir_source_file_files_lost_total",
                "Files with a stored position that disappeared before they were read to the end.", Labels),
            registry.Counter("weir_source_file_lines_split_total", "Lines over the limit, sent in pieces.", Labels),
            registry.Counter("weir_source_file_zero_bytes_total", "NUL bytes removed from lines.", Labels),
            registry.Counter("weir_source_file_invalid_bytes_total",
                "Invalid UTF-8 bytes replaced by U+FFFD.", Labels),
            registry.Counter("weir_source_file_decompression_errors_total",
                "Times a compressed file was found damaged or incomplete.", Labels),
            registry.Counter("weir_source_file_cut_short_total",
                "Times a file was partially truncated and reading resumed at or before the cut.", Labels),
        ];
        FilesActive = registry.Gauge("loki_source_file_files_active_total", "Number of active files.", "component_id")
            .With(component);
        LegacyPositions = registry.Counter("weir_source_file_legacy_positions_total",
            "Positions imported from a Promtail or Alloy positions file.", "component_id").With(component);
    }

    public Metric FilesActive { get; }

    public Metric LegacyPositions { get; }

    private static string[] Labels => ["component_id", "path"];

    public FileCounters For(string path)
    {
        string[] values = [_component, path];
        var metrics = Array.ConvertAll(_byPath, family => family.GetOrAdd(values));
        return new FileCounters(
            metrics[0], metrics[1], metrics[2], metrics[3], metrics[4], metrics[5], metrics[6], metrics[7], metrics[8],
            metrics[9], metrics[10], metrics[11]);
    }

    public void Forget(string path)
    {
        foreach (var family in _byPath) family.Remove(_component, path);
    }
}
