using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Grouping;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Node.Operate.Search;

/// <summary>The effect of a stage on the lines that it was run on.</summary>
/// <param name="Errors">Matching lines of entries at level error or above.</param>
/// <param name="OutsideFilter">Matching lines that the user's filter excludes.</param>
/// <param name="Orphans">Lines that do not match, although the first line of their entry does.</param>
internal sealed record StageEffect(
    long Lines = 0, long Bytes = 0, long SavedLines = 0, long SavedBytes = 0, long Errors = 0, long OutsideFilter = 0,
    long Orphans = 0)
{
    /// <param name="scale">Extrapolates a sample.</param>
    public StageEffect Add(StageEffect other, double scale)
    {
        long Scale(long count) => (long)Math.Ceiling(count * scale);
        return new(
            Lines + Scale(other.Lines), Bytes + Scale(other.Bytes), SavedLines + Scale(other.SavedLines),
            SavedBytes + Scale(other.SavedBytes), Errors + Scale(other.Errors),
            OutsideFilter + Scale(other.OutsideFilter), Orphans + Scale(other.Orphans));
    }
}

/// <summary>Runs a stage on copies of lines, in a pipeline of its own, and groups the lines that it matches.</summary>
internal sealed class StageMeasurement : IDisposable
{
    private const int BatchLinesMax = 1024;

    private readonly CompiledPipeline _compiled;
    private readonly PipelineInstance _pipeline;
    private readonly GoRegex _expression;
    private readonly LogFilter _filter;
    private readonly FilterMatcher _matcher;
    private readonly PatternCounter _matches;
    private readonly TracePieces _pieces = new();
    private LogBatch _batch = new();
    private (LabelSet? Labels, bool IsSelected) _stream;
    private long _lines, _bytes, _keptLines, _keptBytes, _errors, _outside, _orphans;
    private EntryReader _entries;
    private LabelSet? _entryStream;
    private bool _isEntryMatched;

    /// <param name="filter">The user's filter. In a real pipeline the stage would also get the lines that the filter
    /// excludes, so the caller must pass those to <see cref="Add"/> too.</param>
    public StageMeasurement(ReductionStage stage, LogFilter filter, PatternCounter matches, TimeProvider time)
    {
        var events = new NodeEvents(new ProcessLog(TextWriter.Null, time), new MetricRegistry());
        _compiled = CompiledPipeline.Compile([stage.ToOptions()], new StageCompiler(
            "patterns", new LabelSets(), events, new Random(1), time, new StageProcess(_ => [], _ => null)));
        (_pipeline, _expression) = (_compiled.Instantiate(), GoRegex.Compile(stage.Expression));
        (_filter, _matcher, _matches) = (filter, new FilterMatcher(filter), matches);
    }

    public void Add(
        LabelSet stream, long timestamp, LineLevel level, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        if (_batch.Count == BatchLinesMax || _batch.BytesUsed + line.Length > LogBatch.ArenaDefault) RunBatch();
        _batch.Add(timestamp, stream, line, 0);
        (_lines, _bytes) = (_lines + 1, _bytes + line.Length);
        _pieces.Add(stream, level, line);
        var isMatch = _expression.IsMatch(line);
        if (IsOrphan(stream, timestamp, line, isMatch)) _orphans++;
        if (!isMatch) return;
        if (!ReferenceEquals(stream, _stream.Labels)) _stream = (stream, _filter.Selects(stream));
        _matches.AddLine(stream, timestamp, level, line);
        _matcher.Timestamp = timestamp;
        _matcher.Level = level;
        if (_pieces.EntryLevel >= LineLevel.Error) _errors++;
        if (!_stream.IsSelected || !_matcher.IsMatch(stream, metadata, line)) _outside++;
    }

    public StageEffect Complete()
    {
        RunBatch();
        return new StageEffect(_lines, _bytes, _lines - _keptLines, _bytes - _keptBytes, _errors, _outside, _orphans);
    }

    public void Dispose()
    {
        _batch.Dispose();
        _compiled.Dispose();
    }

    private bool IsOrphan(LabelSet stream, long timestamp, ReadOnlySpan<byte> line, bool isMatch)
    {
        if (!ReferenceEquals(stream, _entryStream)) _entries = default;
        _entryStream = stream;
        _entries.Read(timestamp, ofStream: null, [], line);
        if (!_entries.Continues) _isEntryMatched = isMatch;
        return _isEntryMatched && !isMatch;
    }

    private void RunBatch()
    {
        _pipeline.Run(_batch, now: 0, elapsed: 0, ending: false);
        _keptLines += _batch.Count;
        foreach (ref var entry in _batch.Entries) _keptBytes += entry.LineLength;
        _batch.Dispose();
        _batch = new LogBatch();
    }
}
