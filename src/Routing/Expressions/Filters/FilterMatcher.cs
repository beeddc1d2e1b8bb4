using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.LogQl.Hints;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Tests lines against a filter. Not thread-safe. The results for a line are valid until the next line is
/// tested.</summary>
/// <remarks>Terms and line filters allocate nothing for a line. For other stages, see <see cref="HintedPipeline"/>.
/// </remarks>
/// <param name="wantedLabels">The names that the caller reads from <see cref="Labels"/>, or null for all names.</param>
internal sealed class FilterMatcher(LogFilter filter, IReadOnlyList<string>? wantedLabels = null)
{
    private readonly TextTerm[] _texts = [.. filter.Texts];
    private readonly List<FieldTerm> _undecided = [];
    private readonly Label[] _derived = new Label[2];

    // The line filters at the start of the query. They reject most lines before the pipeline runs.
    private readonly LineFilter[] _leading = [.. filter.Query?.LeadingFilters ?? []];

    private readonly HintedPipeline? _pipeline =
        filter.Query is { } query && !query.Stages.All(stage => stage is LineFilterStage)
            ? new(query, wantedLabels) : null;

    private bool? _usesService;
    private LabelSet? _stream;
    private LineLevel? _streamLevel;

    /// <summary>Called before the expensive stages run on a line. If it returns false, the line does not
    /// match.</summary>
    public Func<bool>? MayRunStages { get; init; }

    /// <summary>The labels of the line that matched, after the stages have run. Null if <see cref="Pipeline"/> is
    /// null.</summary>
    public IReadOnlyDictionary<string, string>? Labels => _pipeline?.Labels;

    /// <summary>The query's stages. Null if the filter has no query, or the query has only line filters.</summary>
    public HintedPipeline? Pipeline => _pipeline;

    /// <inheritdoc cref="LogPipeline.Number"/>
    public double Number => _pipeline?.Number ?? double.NaN;

    /// <inheritdoc cref="LogPipeline.Timestamp"/>
    public long Timestamp { get; set; }

    /// <summary>The level of the next line, set by a caller that joins lines into entries. If null, the level is read
    /// from the line alone.</summary>
    public LineLevel? Level { get; set; }

    /// <summary>The caller applies the filter's levels itself.</summary>
    public bool IgnoresLevel { get; init; }

    /// <param name="stream">A stream that the filter selects.</param>
    /// <param name="metadata">The line's structured metadata, encoded for <see cref="MetadataReader"/>.</param>
    public bool IsMatch(LabelSet stream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        if (!ReferenceEquals(stream, _stream)) Enter(stream);
        foreach (var text in _texts)
            if (!text.IsMatch(line)) return false;
        foreach (var leading in _leading)
            if (!leading.IsMatch(line)) return false;
        foreach (var field in _undecided)
            if (!field.IsMatch(stream, metadata, line)) return false;
        if (!IgnoresLevel && filter.Levels != LogFilter.AllLevels && !filter.Wants(LevelOf(metadata, line)))
            return false;
        _pipeline?.Timestamp = Timestamp;
        return _pipeline is null || (MayRunStages?.Invoke() != false
            && _pipeline.Run(stream, Derive(stream, metadata, line), metadata, line));
    }

    /// <summary>Returns the level of a line of the stream that was last passed to <see cref="IsMatch"/>.</summary>
    public LineLevel LevelOf(ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line) =>
        Level ?? LineLevels.Of(_streamLevel, metadata, line);

    /// <summary>Whether the line contains a word or phrase that the filter negates, such as <c>-healthcheck</c>. If the
    /// first line of an entry does, callers reject the whole entry.</summary>
    public bool Excludes(ReadOnlySpan<byte> line)
    {
        foreach (var text in _texts)
            if (text.AnyOf.Count == 0 && !text.IsMatch(line)) return true;
        return false;
    }

    /// <summary>The line that matched, as the stages have left it.</summary>
    public ReadOnlySpan<byte> TextOf(ReadOnlySpan<byte> line) => _pipeline is null ? line : _pipeline.LineOf(line);

    private void Enter(LabelSet stream)
    {
        (_stream, _streamLevel) = (stream, LineLevels.OfStream(stream));
        _undecided.Clear();
        for (var i = 0; i < filter.Fields.Count; i++)
            if (filter.Fields[i].Decide(stream) is null) _undecided.Add(filter.Fields[i]);
    }

    /// <summary>The labels that Loki would add to the line.</summary>
    private ReadOnlySpan<Label> Derive(LabelSet stream, ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line)
    {
        var count = 0;
        if ((_usesService ??= _pipeline!.MayUse(ServiceName.Name)) && !stream.TryGet(ServiceName.Name, out _))
            _derived[count++] = new Label(ServiceName.Name, ServiceName.Of(stream));
        if (filter.DetectsLevel)
            _derived[count++] = new Label(LineLevels.Detected, LineLevels.NameOf(LevelOf(metadata, line)));
        return _derived.AsSpan(0, count);
    }
}
