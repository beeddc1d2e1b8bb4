using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Operate.Patterns;

/// <summary>Merges the patterns of all nodes for one request.</summary>
internal sealed class FleetPatterns(Participation cluster, GroupingRequest request, TimeProvider time)
    : FleetGrouping(cluster, request, time)
{
    /// <summary>To mark patterns as new or growing, their counts are compared with those of the preceding period. The
    /// stores must cover at least this share of that period.</summary>
    private const double ComparedShareMin = 0.1;

    private readonly PatternTable _table = new();
    private readonly StagePlaces _places = new()
    {
        HasPromtail = cluster.Members.All.Any(member => member.IsLive && member.State.IsPromtail),
        HasAlloy = cluster.Members.All.Any(member => member.IsLive && !member.State.IsPromtail),
    };

    private bool _hasBacklog;

    /// <summary>The measured effect of the reduction stage, if the request has one.</summary>
    public StageEffect Effect { get; private set; } = new();

    protected override string Command => "patterns";

    protected override bool Extrapolates => true;

    public async Task<PatternReport> GroupAsync(CancellationToken cancel)
    {
        var basis = await CollectAsync(cancel);
        if (_hasBacklog)
        {
            Notes.Add("Includes the backlog. On a node with a backlog, delivered lines count only if its store has "
                + $"them: {NoteCommands.LivePatterns} samples new lines instead.");
        }

        var previousSeconds = HasAllStores ? GetPreviousSeconds() : 0;
        if (HasStored && previousSeconds == 0 && Order.Group.Expression.Length == 0)
            Notes.Add("Nothing is marked as new or growing, because the preceding period is not available.");
        if (Misleading.Any())
            Notes.Add($"Some lines do not reach the store. To keep them, start with {OwnPod.StoreCopySetting}.");
        return new PatternReport(_table, basis, previousSeconds) { Places = _places };
    }

    protected override GroupCoverage? FindCoverage(SearchPart answer, bool isSample)
    {
        if (answer.Patterns is not { Patterns.Count: <= PatternScan.PatternsMax, Scale: >= 1, Oldest: >= 0 } part)
            return null;
        var all = part.Patterns.Append(part.Other).ToList();
        if (!all.TrueForAll(pattern => pattern?.IsValid(PatternScan.TrendBuckets) == true)) return null;
        if (!(part.Paths ?? []).All(path => path?.IsValid() == true)) return null;
        var hasLines = part.Effect?.Lines > 0 || all.Exists(pattern => pattern.Lines > 0);
        return new GroupCoverage(hasLines, part.Oldest, part.IsCopy);
    }

    protected override void Add(Member node, SearchPart answer, double scale)
    {
        var part = answer.Patterns!;
        scale *= part.Scale;
        _hasBacklog |= part.WaitingLines > 0;
        foreach (var pattern in part.Patterns) _table.Add(pattern.Template).AddCounts(pattern, scale);
        _table.Other.AddCounts(part.Other, scale);
        _places.Add(part.Paths ?? []);
        if (part.Effect is not null) Effect = Effect.Add(part.Effect, scale);
    }

    private double GetPreviousSeconds()
    {
        var period = Order.To - Order.From;
        var stored = Math.Min(period, Order.From - Oldest);
        return stored >= period * ComparedShareMin ? ToSeconds(stored) : 0;
    }
}
