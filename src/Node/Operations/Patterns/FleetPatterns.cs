using Weir.Node.Operations.Search;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Grouping;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operations.Patterns;

internal enum PatternSource { Auto, Store, Live }

/// <summary>Merges the patterns of all nodes for one request: first those of the stores, then live samples of the
/// nodes whose lines are in no store.</summary>
internal sealed class FleetPatterns(
    Participation cluster, IReadOnlyList<Member> nodes, SearchLines order, TimeProvider time)
{
    /// <summary>The part of the preceding period that must be stored for a comparison.</summary>
    private const double ComparedShareMin = 0.1;

    private readonly PatternTable _table = new();
    private readonly StagePlaces _places = new();
    private readonly List<Member> _unstored = [];
    private readonly List<string> _notes = [];
    private long _oldest = long.MaxValue;
    private bool _hasStored, _hasSampled, _hasCopies, _hasCentralStore;

    /// <summary>Of the stage, if the request has one.</summary>
    public StageEffect Effect { get; private set; } = new();

    private double StoredSeconds => Math.Max(1, ToSeconds(order.To - Math.Clamp(_oldest, order.From, order.To)));

    public async Task<PatternReport> GroupAsync(PatternSource source, int sampleSeconds, CancellationToken cancel)
    {
        SearchReach? reach = null;
        if (source == PatternSource.Live) _unstored.AddRange(nodes);
        else reach = await new FleetSearch(cluster, nodes, time).AskAllAsync(order, TryAddStored, cancel);
        var previousSeconds = reach is { IsPartial: false } ? GetPreviousSeconds() : 0;

        // A writer's store that is the endpoint of the hosts has their lines already.
        var samples = source == PatternSource.Live
            || (source == PatternSource.Auto && _unstored.Count > 0 && !_hasCentralStore);
        if (samples)
        {
            var live = await SampleAsync(sampleSeconds, cancel);
            reach = reach is null ? live : reach with { Missing = [.. reach.Missing.Union(live.Missing)] };
        }

        var basis = samples && !_hasStored ? new PatternBasis("live", sampleSeconds, _notes, reach)
            : new PatternBasis(_hasSampled ? "mixed" : "store", StoredSeconds, _notes, reach);
        AddNotes(basis, sampleSeconds, previousSeconds);
        return new PatternReport(_table, basis, previousSeconds) { Places = _places };
    }

    private Task<SearchReach> SampleAsync(int seconds, CancellationToken cancel)
    {
        var (request, scale) = (order.Clone(), _hasStored ? StoredSeconds / seconds : 1);
        request.Group.SampleSeconds = seconds;
        return new FleetSearch(cluster, _unstored, time).AskAllAsync(request, (node, part) =>
        {
            if (!IsValid(part.Patterns)) return part.Problem is { Length: > 0 };
            if (_unstored.Exists(one => one.Id == node.Id))
                _hasSampled |= Add(part.Patterns!, scale * part.Patterns!.Scale);
            return true;
        }, cancel);
    }

    private bool TryAddStored(Member node, SearchPart answer)
    {
        if (answer.Patterns is not { } part) return answer.Problem is { Length: > 0 };
        if (!IsValid(part)) return false;
        if (Add(part, scale: 1))
        {
            (_hasStored, _oldest) = (true, Math.Min(_oldest, part.Oldest));
            _hasCentralStore |= node.IsWriter && !part.IsCopy;
            _hasCopies |= part.IsCopy;
        }
        else if (!part.IsCopy && nodes.Any(one => one.Id == node.Id)) _unstored.Add(node);

        return true;
    }

    private static bool IsValid(PatternPart? part) =>
        part is { Patterns.Count: <= PatternScan.PatternsMax, Scale: >= 1, Oldest: >= 0 }
        && part.Patterns.Append(part.Other).All(pattern => pattern?.IsValid(PatternScan.TrendBuckets) == true)
        && (part.Paths ?? []).All(path => path?.IsValid() == true);

    /// <returns>Whether the node had any lines.</returns>
    private bool Add(PatternPart part, double scale)
    {
        foreach (var pattern in part.Patterns) _table.Add(pattern.Template).AddCounts(pattern, scale);
        _table.Other.AddCounts(part.Other, scale);
        _places.Add(part.Paths ?? []);
        if (part.Effect is not null) Effect = Effect.Add(part.Effect, scale);
        return part.Effect?.Lines > 0 || part.Patterns.Append(part.Other).Any(pattern => pattern.Lines > 0);
    }

    private double GetPreviousSeconds()
    {
        var period = order.To - order.From;
        var stored = Math.Min(period, order.From - _oldest);
        return stored >= period * ComparedShareMin ? ToSeconds(stored) : 0;
    }

    private void AddNotes(PatternBasis basis, int sampleSeconds, double previousSeconds)
    {
        if (basis.Source == "live")
        {
            _notes.Add($"Estimate from a live sample of {sampleSeconds} s. Exact counts and trends need stored lines: "
                + "choose a longer period, or start the nodes with --store.copy 3d.");
        }
        else if (basis.Source == "mixed")
        {
            _notes.Add($"Estimate: includes a live sample of {sampleSeconds} s from "
                + $"{Amount.Of(_unstored.Count, "node")} without stored lines, extrapolated to the period.");
        }
        else if (_unstored.Count > 0 && _hasCentralStore)
        {
            _notes.Add($"Lines of {Amount.Of(_unstored.Count, "node")} are included only if a writer stores them. "
                + "`weir patterns --live` samples everything that is sent.");
        }
        else if (_unstored.Count > 0)
            _notes.Add($"{Amount.Of(_unstored.Count, "node")} had no matching stored lines in this period.");

        if (_hasStored && previousSeconds == 0 && order.Group.Expression.Length == 0)
            _notes.Add("Nothing is marked as new or growing, because the preceding period is not available.");
        if (_hasCentralStore && _hasCopies)
            _notes.Add("Lines that are both in a host's copy and in a writer's store are counted twice.");
        if (basis.Searched!.IsHostAlone) _notes.Add("Only this host is included. Ask a writer to see the fleet.");
    }

    private static double ToSeconds(long nanoseconds) => (double)nanoseconds / UnixNanoseconds.PerSecond;
}
