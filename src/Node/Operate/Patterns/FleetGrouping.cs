using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Patterns;

/// <summary>The data that one node's answer is based on.</summary>
/// <param name="Oldest">The time of the node's oldest stored line, in Unix nanoseconds.</param>
/// <param name="IsCopy">Whether the node's store has a copy of every line that the node sends.</param>
internal readonly record struct GroupCoverage(bool HasLines, long Oldest, bool IsCopy);

/// <summary>Collects the patterns or error kinds of all nodes for one request, first from their stores and then from
/// live samples of the nodes whose lines are in no store. Adds notes that explain what the result covers.</summary>
internal abstract class FleetGrouping(Participation cluster, GroupingRequest request, TimeProvider time)
{
    private readonly List<Member> _unstored = [];

    // The nodes whose own lines bypass their store, and the writers whose store receives no lines.
    private readonly List<Member> _bypassed = [], _idleWriters = [];
    private bool _hasSampled, _hasCopies, _hasCentralStore;

    protected SearchLines Order => request.Order;

    /// <summary>Notes for the user on how to interpret the result. <see cref="PatternBasis.Notes"/> is the same
    /// list.</summary>
    protected List<string> Notes { get; } = [];

    /// <summary>The time of the oldest line in any store, in Unix nanoseconds.</summary>
    protected long Oldest { get; private set; } = long.MaxValue;

    protected bool HasStored { get; private set; }

    /// <summary>All stores were asked, and have answered in full.</summary>
    protected bool HasAllStores { get; private set; }

    /// <summary>The name of the command, for remedies.</summary>
    protected abstract string Command { get; }

    /// <summary>Whether the counts of a live sample are scaled up to the stored period.</summary>
    protected abstract bool Extrapolates { get; }

    /// <summary>The nodes whose lines are wholly or partly missing from the stores. If the hosts push to a writer's
    /// embedded store, a node that stores no lines itself is not listed, because the writer has them.</summary>
    protected List<Member> Uncovered => _hasCentralStore ? _bypassed : [.. _unstored.UnionBy(_bypassed, one => one.Id)];

    /// <summary>The nodes that have an embedded store which some lines bypass, so that a result from it can look
    /// complete although it is not.</summary>
    protected IEnumerable<Member> Misleading =>
        _hasCentralStore || _unstored.Count == 0 ? _bypassed : _bypassed.UnionBy(_idleWriters, one => one.Id);

    /// <summary>The nodes to take a live sample from. When counts are extrapolated, nodes with partly stored lines are
    /// excluded, because those lines would count twice.</summary>
    private List<Member> Sampled => Extrapolates ? Uncovered.FindAll(_unstored.Contains) : Uncovered;

    private double StoredSeconds => Math.Max(1, ToSeconds(Order.To - Math.Clamp(Oldest, Order.From, Order.To)));

    protected static double ToSeconds(long nanoseconds) => (double)nanoseconds / UnixNanoseconds.PerSecond;

    /// <returns>Null if the answer is malformed, or lacks the field with the patterns or errors. An empty list is a
    /// valid answer.</returns>
    protected abstract GroupCoverage? FindCoverage(SearchPart answer, bool isSample);

    /// <summary>Merges a valid answer. Called for one node at a time.</summary>
    /// <param name="scale">The factor that extrapolates a live sample. 1 for stored lines.</param>
    protected abstract void Add(Member node, SearchPart answer, double scale);

    protected async Task<PatternBasis> CollectAsync(CancellationToken cancel)
    {
        SearchReach? reach = null;
        var expected = request.Nodes.Where(node => node.Absence?.IsUnexpected != false);
        if (request.Source == PatternSource.Live) _unstored.AddRange(expected);
        else reach = await CreateSearch(request.Nodes).AskAllAsync(Order, TryAddStored, cancel);
        HasAllStores = reach is { IsPartial: false };

        var samples = request.Source == PatternSource.Live
            || (request.Source == PatternSource.Auto && Sampled.Count > 0);
        if (samples)
        {
            var live = await SampleAsync(cancel);
            reach = reach is null ? live : reach with { Missing = [.. reach.Missing.Union(live.Missing)] };
        }

        var basis = samples && !HasStored ? new PatternBasis("live", request.SampleSeconds, Notes, reach)
            : new PatternBasis(_hasSampled ? "mixed" : "store", StoredSeconds, Notes, reach);
        AddNotes(basis);
        return basis;
    }

    private FleetSearch CreateSearch(IReadOnlyList<Member> nodes) => new(cluster, request.Roster, nodes, time);

    private Task<SearchReach> SampleAsync(CancellationToken cancel)
    {
        var order = Order.Clone();
        order.Group?.SampleSeconds = request.SampleSeconds;
        order.Errors?.SampleSeconds = request.SampleSeconds;
        var scale = HasStored && Extrapolates ? StoredSeconds / request.SampleSeconds : 1;
        var nodes = Sampled;
        return CreateSearch(nodes).AskAllAsync(order, (node, part) =>
        {
            if (FindCoverage(part, isSample: true) is not { } coverage) return part.Problem is { Length: > 0 };
            if (!nodes.Exists(one => one.Id == node.Id)) return true;
            Add(node, part, scale);
            _hasSampled |= coverage.HasLines;
            return true;
        }, cancel);
    }

    private bool TryAddStored(Member node, SearchPart part)
    {
        if (FindCoverage(part, isSample: false) is not { } coverage) return part.Problem is { Length: > 0 };
        Add(node, part, scale: 1);
        var isSelected = request.Nodes.Any(one => one.Id == node.Id);
        if (isSelected && part.Feed?.IsBypassed == true) _bypassed.Add(node);
        if (node.IsWriter && part.Feed?.IsIdle == true) _idleWriters.Add(node);
        if (coverage.HasLines)
        {
            var isEndpoint = part.Feed?.IsEndpoint ?? (part.HasStore && !coverage.IsCopy);
            HasStored = true;
            Oldest = Math.Min(Oldest, coverage.Oldest);
            _hasCentralStore |= node.IsWriter && isEndpoint;
            _hasCopies |= coverage.IsCopy && !isEndpoint;
        }
        else if (!coverage.IsCopy && isSelected && !part.HasNoSources && string.IsNullOrEmpty(part.Problem))
            _unstored.Add(node);

        return true;
    }

    private void AddNotes(PatternBasis basis)
    {
        var unstored = Amount.Of(basis.IsEstimate ? Sampled.Count : _unstored.Count, "node");
        var keepsAllLines = basis.Searched!.Stores >= basis.Searched.Nodes && _bypassed.Count == 0;
        if (basis.Source == "live")
        {
            Notes.Add($"Estimate from a live sample of {request.SampleSeconds} s. Exact counts and trends need stored "
                + "lines: choose a longer period"
                + (keepsAllLines ? "." : $", or start the nodes with {OwnPod.StoreCopySetting}."));
        }
        else if (basis.Source == "mixed")
        {
            Notes.Add($"Estimate: includes a live sample of {request.SampleSeconds} s from {unstored} without stored "
                + $"lines{(Extrapolates ? ", extrapolated to the period" : "")}.");
        }
        else if (_unstored.Count > 0 && _hasCentralStore)
        {
            Notes.Add($"Lines of {unstored} are included only if a writer stores them. "
                + $"`weir {Command} --live` samples everything that is sent.");
        }
        else if (_unstored.Count > 0)
        {
            Notes.Add($"{unstored} had no matching stored lines in this period."
                + (keepsAllLines ? "" : $" To keep them, use {OwnPod.StoreCopySetting}."));
        }

        if (_hasCentralStore && _hasCopies)
            Notes.Add("Lines that are both in a host's copy and in a writer's store are counted twice.");
        if (basis.Searched.IsHostAlone) Notes.Add("Only this host is included. Ask a writer to see the fleet.");
        Notes.AddRange(basis.Searched.History ?? []);
    }
}
