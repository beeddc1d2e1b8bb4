using Weir.Protocol.Batches;

namespace Weir.Routing.Foundation.Sampling;

/// <param name="Arrival">Time since the start of the sample.</param>
internal sealed record SampledLine(TimeSpan Arrival, long Timestamp, LabelSet Labels, byte[] Text, byte[] Metadata);

/// <summary>The sample of one file, container, partition or listener.</summary>
internal sealed class SampledInput(SourceKey source, bool startsMidRecord)
{
    public SourceKey Source => source;

    /// <summary>Whether a stage held the start of a multiline record when sampling began.</summary>
    public bool StartsMidRecord => startsMidRecord;

    /// <summary>The first lines, without gaps, so that multiline stages work on them.</summary>
    public List<SampledLine> Lines { get; } = [];

    /// <summary>The number of lines seen, including those that were not copied.</summary>
    public long LinesSeen { get; set; }
}

/// <summary>A bounded sample in memory. Beyond its limits, lines are only counted. Not thread-safe.</summary>
internal sealed class TrafficSample(IReadOnlySet<string> sources, TimeProvider time)
{
    public const int LinesMax = 20_000;
    public const int BytesMax = 8 << 20;
    private const int InputsMax = 10_000;

    /// <summary>The second half of the sample is reserved for inputs with fewer lines than this, so that busy inputs
    /// cannot crowd out quiet ones.</summary>
    private const int ReservedLines = 100;

    private readonly Dictionary<SourceKey, SampledInput> _inputs = [];
    private readonly long _started = time.GetTimestamp();
    private int _lines;
    private int _bytes;

    public IEnumerable<SampledInput> Inputs => _inputs.Values;

    /// <summary>Copies lines. The batch and its checkpoint are not changed.</summary>
    /// <param name="holdsLines">Whether a stage holds earlier lines of this input.</param>
    /// <returns>Whether all lines of the batch were copied.</returns>
    public bool Add(string source, LogBatch batch, bool holdsLines)
    {
        if (!sources.Contains(source)) return false;
        if (batch.Count == 0) return true;
        var key = new SourceKey(source, batch.Checkpoint?.Source.Key ?? "");
        var isOverflow = _inputs.Count >= InputsMax && !_inputs.ContainsKey(key);
        if (isOverflow) key = key with { Key = "" };
        if (!_inputs.TryGetValue(key, out var input)) _inputs[key] = input = new SampledInput(key, holdsLines);
        var hasGap = input.LinesSeen > input.Lines.Count;
        input.LinesSeen += batch.Count;
        if (hasGap || isOverflow) return false;

        var arrival = time.GetElapsedTime(_started);
        foreach (ref var entry in batch.Entries)
        {
            var divisor = input.Lines.Count < ReservedLines ? 1 : 2;
            var bytes = _bytes + entry.LineLength + entry.MetadataLength;
            if (_lines >= LinesMax / divisor || bytes > BytesMax / divisor) return false;
            (_lines, _bytes) = (_lines + 1, bytes);
            input.Lines.Add(new SampledLine(
                arrival, entry.Timestamp, entry.Labels, batch.Line(entry).ToArray(), batch.Metadata(entry).ToArray()));
        }

        return true;
    }
}
