using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>The metrics that have a series for each path.</summary>
internal sealed record FileFamilies(
    MetricFamily ReadBytes, MetricFamily FileBytes, MetricFamily Lines, MetricFamily Rotations,
    MetricFamily Truncations, MetricFamily CopiesFound, MetricFamily FilesLost, MetricFamily LinesSplit,
    MetricFamily ZeroBytes, MetricFamily InvalidBytes, MetricFamily DecompressionErrors, MetricFamily CutShort)
{
    public MetricFamily[] All { get; } =
    [
        ReadBytes, FileBytes, Lines, Rotations, Truncations, CopiesFound, FilesLost, LinesSplit, ZeroBytes,
        InvalidBytes, DecompressionErrors, CutShort,
    ];
}

/// <summary>The metrics of one tailed path. The series for rare events, such as truncations, are created at the first
/// event.</summary>
internal sealed class FileCounters(FileFamilies families, string[] labelValues)
{
    public Metric ReadBytes { get; } = families.ReadBytes.GetOrAdd(labelValues);

    public Metric FileBytes { get; } = families.FileBytes.GetOrAdd(labelValues);

    public Metric Lines { get; } = families.Lines.GetOrAdd(labelValues);

    public Metric Rotations => families.Rotations.GetOrAdd(labelValues);

    public Metric Truncations => families.Truncations.GetOrAdd(labelValues);

    public Metric CopiesFound => families.CopiesFound.GetOrAdd(labelValues);

    public Metric FilesLost => families.FilesLost.GetOrAdd(labelValues);

    public Metric LinesSplit => families.LinesSplit.GetOrAdd(labelValues);

    public Metric DecompressionErrors => families.DecompressionErrors.GetOrAdd(labelValues);

    public Metric CutShort => families.CutShort.GetOrAdd(labelValues);

    /// <summary>The NUL bytes that this tail has removed. The metric may also count other tails of the path.</summary>
    public long ZeroBytes { get; private set; }

    /// <summary>The invalid bytes that this tail has replaced.</summary>
    public long InvalidBytes { get; private set; }

    // These two series are cached after the first lookup, because every line of a file can have NUL or invalid bytes.
    private Metric ZeroBytesSeries => field ??= families.ZeroBytes.GetOrAdd(labelValues);

    private Metric InvalidBytesSeries => field ??= families.InvalidBytes.GetOrAdd(labelValues);

    public void AddZeroBytes(long bytes)
    {
        ZeroBytes += bytes;
        ZeroBytesSeries.Add(bytes);
    }

    public void AddInvalidBytes(long bytes)
    {
        InvalidBytes += bytes;
        InvalidBytesSeries.Add(bytes);
    }
}
