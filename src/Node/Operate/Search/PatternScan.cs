using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Grouping;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Operate.Search;

/// <summary>The patterns of one node.</summary>
/// <param name="Effect">Null unless a stage was measured. The patterns are then those that it matches.</param>
/// <param name="Oldest">The time of the oldest line in the store or the scanned backlog, in Unix nanoseconds.</param>
/// <param name="IsCopy">Whether the store has a copy of every line that the node sends.</param>
/// <param name="Scale">Above 1 if a live sample skipped lines.</param>
/// <param name="Paths">Null unless a stage was measured.</param>
/// <param name="WaitingLines">The lines that were read from the backlog.</param>
internal sealed record PatternPart(
    IReadOnlyList<Pattern> Patterns, Pattern Other, StageEffect? Effect, long Oldest = long.MaxValue,
    bool IsCopy = false, double Scale = 1, IReadOnlyList<LinePath>? Paths = null, long WaitingLines = 0);

/// <summary>Groups lines into patterns for one <see cref="GroupLines"/> request. The caller passes the lines that
/// <see cref="Query"/> selects to <see cref="Visit"/>, and then calls <see cref="Complete"/>.</summary>
internal sealed class PatternScan : IDisposable
{
    public const int TrendBuckets = 24;

    /// <summary>The maximum number of patterns that a node reports. They need about 3 MB at most, well below the
    /// message size limit.</summary>
    public const int PatternsMax = 1000;

    public const int SampleSecondsMax = 15;

    private readonly PatternCounter _counter;
    private readonly StageMeasurement? _stage;

    public PatternScan(LineQuery query, GroupLines request, TimeProvider time)
    {
        if (request.Expression.Length > 0)
        {
            _counter = new PatternCounter();
            _stage = new StageMeasurement(new("", request.Expression, request.Keep), query.Filter, _counter, time);
            Query = query with { Filter = LogFilter.All with { AcceptsHost = query.Filter.AcceptsHost } };
            Visit = _stage.Add;
            return;
        }

        var period = Math.Max(query.From, query.To) - query.From;
        _counter = new PatternCounter(
            query.From, period / TrendBuckets + 1, request.SampleSeconds > 0 ? 0 : TrendBuckets);
        Query = query with { From = Math.Max(0, query.From - period) };
        Visit = (stream, timestamp, level, _, line) => _counter.Add(stream, timestamp, level, line);
    }

    public LineQuery Query { get; }

    public LineVisitor Visit { get; }

    public static bool IsValid(GroupLines request) =>
        request is { SampleSeconds: >= 0 and <= SampleSecondsMax, Keep: >= 0 and < 1 }
        && request.Expression.Length <= TemplateText.ExpressionLengthMax && !request.Expression.Any(char.IsControl)
        && GoRegex.TryCompile(request.Expression, out _, out _);

    public PatternPart Complete() =>
        new(_counter.Table.Complete(PatternsMax), _counter.Table.Other, _stage?.Complete());

    public void Dispose() => _stage?.Dispose();
}
