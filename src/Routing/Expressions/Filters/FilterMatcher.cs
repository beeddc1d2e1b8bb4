using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.LogQl.Hints;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Tries a filter on lines. Not thread-safe; what it keeps of a line is valid until the next one.</summary>
/// <remarks>Terms and line filters allocate nothing for a line. For other stages, see <see cref="HintedPipeline"/>.
/// </remarks>
/// <param name="wantedLabels">Those that the caller reads of <see cref="Labels"/>; null: all.</param>
internal sealed class FilterMatcher(LogFilter filter, IReadOnlyList<string>? wantedLabels = null)
{
    private readonly TextTerm[] _texts = [.. filter.Texts];
    private readonly List<FieldTerm> _undecided = [];
    private readonly Label[] _derived = new Label[2];

    // Those before the first other stage spare most lines the pipeline.
    private readonly LineFilter[] _leading = [.. filter.Query?.LeadingFilters ?? []];

    private readonly HintedPipeline? _pipeline =
        filter.Query is { } query && !query.Stages.All(stage => stage is LineFilterStage)
            ? new(query, wantedLabels) : null;

    private bool? _usesService;
    private LabelSet? _stream;
    private LineLevel? _streamLevel;

    /// <summary>Asked before the costly stages run on a line; when it says no, the line does not match.</summary>
    public Func<bool>? MayRunStages { get; init; }

    /// <summary>The labels of the line that matched, with what stages made of them; null without such stages.</summary>
    public IReadOnlyDictionary<string, string>? Labels => _pipeline?.Labels;

    /// <summary>Null without such stages.</summary>
    public HintedPipeline? Pipeline => _pipeline;

    /// <inheritdoc cref="LogPipeline.Number"/>
    public double Number => _pipeline?.Number ?? double.NaN;

    /// <inheritdoc cref="LogPipeline.Timestamp"/>
    public long Timestamp { get; set; }

    /// <summary>The level of the next line, from a caller that follows entries; null: judged by the line alone.
    /// </summary>
    public LineLevel? Level { get; set; }

    /// <summary>The caller applies the filter's levels itself.</summary>
    public bool IgnoresLevel { get; init; }

    /// <param name="stream">One that the filter selects.</param>
    /// <param name="metadata">What <see cref="MetadataReader"/> reads.</param>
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

    /// <summary>Of a line of the stream that was tried last.</summary>
    public LineLevel LevelOf(ReadOnlySpan<byte> metadata, ReadOnlySpan<byte> line) =>
        Level ?? LineLevels.Of(_streamLevel, metadata, line);

    /// <summary>Whether a line has an excluded word or phrase. In a first line, it excludes the whole entry.</summary>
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
