using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Parses scrape responses (pages) in all exposition formats. It allocates only buffers that it reuses for
/// later pages.</summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class PageReader
{
    private readonly PageScratch _scratch = new();

    /// <summary>Hands the samples of a page to the sink, in the page's order.</summary>
    /// <param name="problem">The error and its position. Empty if the whole page was read, or the sink stopped
    /// early.</param>
    /// <returns>False if the page is malformed or truncated. The samples that the sink has received must then be
    /// discarded.</returns>
    public bool TryRead(
        ReadOnlySpan<byte> page, ExpositionFormat format, in PageOptions options, ISampleSink sink, out string problem)
    {
        problem = format == ExpositionFormat.Protobuf
            ? new ProtobufPage(page, options, _scratch).Read(sink)
            : new TextPage(page, format == ExpositionFormat.OpenMetrics, options, _scratch).Read(sink);
        return problem.Length == 0;
    }
}

/// <summary>Scratch buffers for building one sample, which are reused for the next.</summary>
internal sealed class PageScratch
{
    /// <summary>Exemplars and histograms of the sample.</summary>
    public FieldBuffer Wire { get; } = new();

    /// <summary>A message that is being built for <see cref="Wire"/>.</summary>
    public FieldBuffer Message { get; } = new();

    /// <summary>A part of <see cref="Message"/>.</summary>
    public FieldBuffer Part { get; } = new();

    /// <summary>The series as text.</summary>
    public FieldBuffer Series { get; } = new();

    /// <summary>Merges the buckets of a native histogram that exceeds the limits.</summary>
    public HistogramBuckets Buckets => field ??= new HistogramBuckets();

    /// <summary>The labels that the samples of one metric share.</summary>
    public FieldBuffer Labels { get; } = new();
}
