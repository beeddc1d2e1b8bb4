using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The metrics of one <c>loki.source.file</c>: Alloy's names first, then Weir's own.</summary>
internal sealed class FileMetrics
{
    private readonly string _component;
    private readonly FileFamilies _byPath;

    public FileMetrics(MetricRegistry registry, string component)
    {
        _component = component;
        _byPath = new FileFamilies(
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
                "Times a file was partially truncated and reading resumed at or before the cut.", Labels));
        foreach (var family in _byPath.All) family.ShownWith = _byPath.ReadBytes;
        FilesActive = registry.Gauge("loki_source_file_files_active_total", "Number of active files.", "component_id")
            .With(component);
        LegacyPositions = registry.Counter("weir_source_file_legacy_positions_total",
            "Positions imported from a Promtail or Alloy positions file.", "component_id").With(component);
    }

    public Metric FilesActive { get; }

    public Metric LegacyPositions { get; }

    private static string[] Labels => ["component_id", "path"];

    public FileCounters For(string path) => new(_byPath, [_component, path]);

    public void Forget(string path)
    {
        string[] labelValues = [_component, path];
        foreach (var family in _byPath.All) family.Remove(labelValues);
    }
}
