using System.Text.Json;
using Weir.Node.Operations.Requests;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operations.Search;

/// <summary>Asks nodes for their lines, and merges what they answer. A node alone is a fleet of one.</summary>
/// <param name="nodes">Those that are meant, also when they are gone.</param>
internal sealed class FleetSearch(Participation cluster, IReadOnlyList<Member> nodes, TimeProvider time)
{
    /// <summary>Nodes that an answer names as missing.</summary>
    private const int MissingMax = 100;

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(50);

    private readonly NodeNames _names = cluster.Members.Names;
    private readonly NodeAttribution _attribution = new(cluster.Members.All, nodes);

    public async Task<LinesAnswer> FindAsync(SearchLines order, CancellationToken cancel)
    {
        var (lines, labelSets) = (new NearestLines(order.Limit, order.IsForward), new LabelSets());
        var reach = await AskAllAsync(order, (node, part) =>
        {
            // A writer's store may be the endpoint of the hosts.
            var origin = new LineOrigin("", 0) { Node = node.Id, IsSecondHand = node.IsWriter };
            var found = (part.Lines ?? [])
                .Select((line, i) => line?.TryRead(origin, order.IsForward ? i : -i, labelSets)).ToList();
            if (found.Contains(null)) return false;
            foreach (var line in found) lines.Add(_attribution.Attribute(line!, node));
            if (part.HasMore && found.Count > 0) lines.EndAt(found[^1]!.Timestamp);
            return true;
        }, cancel);
        return new LinesAnswer(
            [.. lines.Lines.Select(line => LineAnswer.Of(line, _names.Of(line.Origin.Node)))], lines.IsFull, reach);
    }

    public async Task<CountsAnswer> CountAsync(SearchLines order, CancellationToken cancel)
    {
        var counts = new LineCounts(order.BucketsFrom, order.Step, order.Buckets);
        var ofNodes = new Dictionary<string, long>(StringComparer.Ordinal);
        var reach = await AskAllAsync(order, (node, part) =>
        {
            var (levels, labels) = (part.Levels ?? [], part.Labels ?? []);
            if (levels.Any(level => level?.Length != order.Buckets)
                || part.Hosts?.Any(host => host?.Name is null) == true
                || labels.Any(label => label is not { Name: not null, Value: not null })) return false;
            var lines = 0L;
            for (var level = 0; level < Math.Min(levels.Count, LineLevels.Count); level++)
            {
                for (var i = 0; i < order.Buckets; i++) counts.Of((LineLevel)level)[i] += levels[level][i];
                lines += Sum(levels[level]);
            }

            foreach (var one in labels)
                counts.Add(new Label(one.Name, one.Value), new LineTally(one.Lines, one.Errors));
            foreach (var host in part.Hosts ?? []) Add(_attribution.FindOrigin(host.Name, node).Id, host.Lines);
            Add(node.Id, lines - Sum(part.Hosts?.Select(host => host.Lines) ?? []));
            return true;
        }, cancel);
        return new CountsAnswer(
            order.BucketsFrom / UnixNanoseconds.PerMillisecond, order.Step / UnixNanoseconds.PerMillisecond,
            order.Buckets, Sum(ofNodes.Values),
            Enum.GetValues<LineLevel>().Where(level => counts.Of(level).ContainsAnyExcept(0L))
                .ToDictionary(LineLevels.NameOf, level => counts.Of(level).ToArray()),
            LabelCount.ListOf(counts),
            [.. ofNodes.Where(node => node.Value > 0).OrderByDescending(node => node.Value).Take(SearchLimits.LabelsMax)
                .Select(node => new NodeCount(node.Key, _names.Of(node.Key), node.Value))], reach);

        void Add(string node, long lines) => ofNodes[node] = ofNodes.GetValueOrDefault(node) + lines;
    }

    /// <summary>Does not throw, whatever numbers a node has sent.</summary>
    private static long Sum(IEnumerable<long> numbers) => numbers.Aggregate(0L, (sum, one) => unchecked(sum + one));

    /// <param name="take">Called for one node at a time; false when the part is malformed.</param>
    public async Task<SearchReach> AskAllAsync(
        SearchLines order, Func<Member, SearchPart, bool> take, CancellationToken cancel)
    {
        var (gate, missing, answered, stores) = (new Lock(), new List<string>(), 0, 0);
        var (silentWriters, ownStores) = (new List<string>(), 0);
        var hasOperators = LogFilter.Parse(order.Filter).HasOperators;
        using var timeUp = new CancellationTokenSource(SearchLimits.FleetTimeMax, time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, cancel);
        var atOnce = new ParallelOptions
        {
            MaxDegreeOfParallelism = SearchLimits.NodesAtOnceMax, CancellationToken = cancel,
        };
        await Parallel.ForEachAsync(nodes.Concat(_attribution.OtherWriters), atOnce, async (node, _) =>
        {
            var (part, error) = await AskAsync(node, order, late.Token);
            var isSelected = _attribution.IsSelected(node);
            if (!isSelected && part is { HasStore: false, HasOperators: false }) return;
            if (part is { HasOperators: false } && (hasOperators || !isSelected))
                (part, error) = (null, $"node {_names.Of(node.Id)} is too old for this filter: upgrade it");
            lock (gate)
            {
                if (part is not null && take(node, part))
                {
                    if (isSelected || part.HasStore) answered++;
                    if (part.HasStore) (stores, ownStores) = (stores + 1, ownStores + (isSelected ? 1 : 0));
                    if (part.Problem is { Length: > 0 }) missing.Add($"node {_names.Of(node.Id)} {part.Problem}");
                }
                else (isSelected ? missing : silentWriters).Add(error);
            }
        });
        // A node with a store of its own does not depend on a writer for its delivered lines.
        if (ownStores < nodes.Count) missing.AddRange(silentWriters);
        missing.Sort(StringComparer.Ordinal);
        return new SearchReach(
            answered, stores, cluster.Members.AreLinked && !cluster.Self.Roles.Contains(NodeSelf.Writer),
            missing.Count <= MissingMax
                ? missing : [.. missing.Take(MissingMax), $"and {missing.Count - MissingMax} more nodes"]);
    }

    /// <returns>Its part; and what to say when there is none, or it is malformed.</returns>
    private async Task<(SearchPart? Part, string Error)> AskAsync(
        Member node, SearchLines wanted, CancellationToken late)
    {
        var (name, order) = (_names.Of(node.Id), _attribution.CreateRequest(wanted, node));
        if (!node.IsLive) return (null, $"node {name} is unreachable: its lines were not searched");
        var malformed = $"node {name} returned an invalid response";
        order.Search = (ulong)Random.Shared.NextInt64();
        try
        {
            for (late.ThrowIfCancellationRequested(); ; await Task.Delay(AskAgainAfter, time, late))
            {
                var answer = await cluster.Requests.AskAsync(node.Id, new Request { SearchLines = order }, late);
                if (answer.IsError)
                {
                    return (null, answer.Error.Contains(name, StringComparison.Ordinal)
                        ? answer.Error : $"node {name}: {answer.Error}");
                }

                if (NodeAnswers.Read<SearchPart>(answer) is { IsDone: true } part) return (part, malformed);
            }
        }
        catch (JsonException)
        {
            return (null, malformed);
        }
        catch (OperationCanceledException)
        {
            var end = new Request { SearchLines = new SearchLines { Search = order.Search, Ends = true } };
            _ = cluster.Requests.AskAsync(node.Id, end, CancellationToken.None).AsTask();
            return (null, $"node {name} did not finish within {SearchLimits.FleetTimeMax.TotalSeconds:0} s");
        }
    }
}
