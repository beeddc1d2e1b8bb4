using System.Text.Json;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Requests;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Operate.Search;

/// <summary>Sends a search to the nodes and merges their answers. A standalone node is a fleet of one.</summary>
/// <param name="nodes">The roster's nodes that the search selects, including absent ones.</param>
internal sealed class FleetSearch(Participation cluster, Roster roster, IReadOnlyList<Member> nodes, TimeProvider time)
{
    /// <summary>The maximum number of nodes that an answer names as missing.</summary>
    private const int MissingMax = 100;

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StartWaitMax = TimeSpan.FromSeconds(10);

    private readonly NodeNames _names = roster.Names;
    private readonly NodeAttribution _attribution = new(roster.Nodes, nodes);

    /// <summary>The nodes that have answered a search for lines, by id.</summary>
    public Dictionary<string, (Member Node, bool HasStore)> Answered { get; } = [];

    /// <summary>Waits until this node is in its own roster. It reports ready a moment earlier, and a search would then
    /// ask no node.</summary>
    public static async Task WaitForStartAsync(Participation cluster, TimeProvider time, CancellationToken cancel)
    {
        var began = time.GetTimestamp();
        while (cluster.Members.Find(cluster.Self.Id) is null && time.GetElapsedTime(began) < StartWaitMax)
            await Task.Delay(AskAgainAfter, time, cancel);
    }

    public string GetName(string node) => _names.Of(node);

    public async Task<LinesAnswer> FindAsync(SearchLines order, CancellationToken cancel)
    {
        var identities = new LineIdentities();
        if (order.ReadsEntries)
        {
            var entries = await new EntrySearch(this, order, time).FindAsync(cancel);
            return entries with { Lines = [.. entries.Lines.Select(line => line.Identify(identities))] };
        }

        var (lines, reach) = await FindLinesAsync(order, new LabelSets(), cancel);
        var answers = lines.Lines.Select(line => LineAnswer.Of(line, _names.Of(line.Origin.Node)).Identify(identities));
        return new LinesAnswer([.. answers], lines.IsFull, reach);
    }

    public async Task<(NearestLines Lines, SearchReach Reach)> FindLinesAsync(
        SearchLines order, LabelSets labelSets, CancellationToken cancel)
    {
        var lines = new NearestLines(order.Limit, order.IsForward);
        var reach = await AskAllAsync(order, (node, part) =>
        {
            if (TryReadLines(node, part, order.IsForward, labelSets) is not { } found) return false;
            Answered[node.Id] = (node, part.HasStore);
            foreach (var line in found) lines.Add(line);
            if (part.HasMore && found.Count > 0) lines.EndAt(found[^1].Timestamp);
            return true;
        }, cancel);
        return (lines, reach);
    }

    /// <summary>Converts the lines of a node's answer, and attributes each to its node. Not thread-safe.</summary>
    /// <returns>Null when a line is malformed.</returns>
    public List<FoundLine>? TryReadLines(Member node, SearchPart part, bool isForward, LabelSets labelSets)
    {
        // A writer's lines may come from other nodes, because the hosts may push to the writer's embedded store.
        var origin = new LineOrigin("", 0) { Node = node.Id, IsSecondHand = node.IsWriter };
        var found = (part.Lines ?? [])
            .Select((line, i) => line?.TryRead(origin, isForward ? i : -i, labelSets)).ToList();
        return found.Contains(null) ? null : found.ConvertAll(line => _attribution.Attribute(line!, node));
    }

    /// <summary>Attributes a line as if <paramref name="holder"/> stored it. Not thread-safe.</summary>
    /// <returns>The id of the node to which the line would belong.</returns>
    public string FindOrigin(FoundLine line, Member holder) =>
        _attribution.FindOrigin(StreamOrigin.GetHost(line.Stream), holder).Id;

    public async Task<CountsAnswer> CountAsync(SearchLines order, CancellationToken cancel)
    {
        var counts = new LineCounts(order.BucketsFrom, order.Step, order.Buckets);
        var services = new List<ServiceCount>();
        var ofNodes = new Dictionary<string, long>(StringComparer.Ordinal);
        var reach = await AskAllAsync(order, (node, part) =>
        {
            var (levels, labels) = (part.Levels ?? [], part.Labels ?? []);
            if (levels.Any(level => level?.Length != order.Buckets)
                || part.Hosts?.Any(host => host?.Name is null) == true
                || part.Services?.Any(count => count?.Service is null || count.Scope is null) == true
                || labels.Any(label => label is not { Name: not null, Value: not null })) return false;
            var lines = 0L;
            for (var level = 0; level < Math.Min(levels.Count, LineLevels.Count); level++)
            {
                for (var i = 0; i < order.Buckets; i++) counts.Of((LineLevel)level)[i] += levels[level][i];
                lines += Sum(levels[level]);
            }

            if (part.TraceLines?.Length == order.Buckets)
                for (var i = 0; i < order.Buckets; i++) counts.TraceLines[i] += part.TraceLines[i];
            foreach (var one in labels)
                counts.Add(new Label(one.Name, one.Value), new LineTally(one.Lines, one.Errors));
            services.AddRange(part.Services ?? []);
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
                .Select(node => new NodeCount(node.Key, _names.Of(node.Key), node.Value))], reach, counts.TraceLines,
            ServiceCount.Merge(services));

        void Add(string node, long lines) => ofNodes[node] = ofNodes.GetValueOrDefault(node) + lines;
    }

    /// <summary>Sums without overflow checks, so that no numbers from a node can cause an exception.</summary>
    private static long Sum(IEnumerable<long> numbers) => numbers.Aggregate(0L, (sum, one) => unchecked(sum + one));

    /// <param name="take">Merges one node's answer, and returns false if it is malformed. Called for one node at a
    /// time.</param>
    public async Task<SearchReach> AskAllAsync(
        SearchLines order, Func<Member, SearchPart, bool> take, CancellationToken cancel)
    {
        var (gate, missing, answered, stores) = (new Lock(), roster.Gaps.ToList(), 0, 0);
        var (silentWriters, ownStores) = (new List<string>(), 0);
        var withoutSources = 0;
        var isSample = (order.Group?.SampleSeconds ?? order.Errors?.SampleSeconds) > 0;
        var since = isSample ? DateTimeOffset.MaxValue : UnixNanoseconds.ToTime(order.From);
        var history = new HistoryNotes(hasStart: order.From > 0, time.GetUtcNow());
        using var timeUp = new CancellationTokenSource(SearchLimits.FleetTimeMax, time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, cancel);
        var atOnce = new ParallelOptions
        {
            MaxDegreeOfParallelism = SearchLimits.NodesAtOnceMax, CancellationToken = cancel,
        };
        await Parallel.ForEachAsync(nodes.Concat(_attribution.OtherWriters), atOnce, async (node, _) =>
        {
            if (node.Absence?.HidesLines(since) == false) return;
            var (part, error) = await AskAsync(node, order, late.Token);
            var isSelected = _attribution.IsSelected(node);
            lock (gate)
            {
                if (part is not null && take(node, part))
                {
                    if (isSelected || part.HasStore) answered++;
                    if (part.HasStore && part.Feed?.IsIdle != true)
                        (stores, ownStores) = (stores + 1, ownStores + (isSelected ? 1 : 0));
                    else if (part.HasNoSources && isSelected && nodes.Count > 1) withoutSources++;
                    if (part.Problem is { Length: > 0 }) missing.Add($"node {_names.Of(node.Id)} {part.Problem}");
                    if (!isSample) history.Add(_names.Of(node.Id), part);
                }
                else (isSelected ? missing : silentWriters).Add(error);
            }
        });
        // Report unreachable writers only if a selected node has no store of its own, because a writer may hold its
        // delivered lines.
        if (ownStores < nodes.Count) missing.AddRange(silentWriters);
        if (roster.Heard.Count == 0) missing.Add("this node is still starting: try again");
        missing = [.. missing.Distinct().Order(StringComparer.Ordinal)];
        return new SearchReach(
            answered, stores, cluster.Members.AreLinked && !cluster.Self.Roles.Contains(NodeSelf.Writer),
            missing.Count <= MissingMax
                ? missing : [.. missing.Take(MissingMax), $"and {missing.Count - MissingMax} more nodes"])
        {
            History = history.List(), NodesWithoutSources = withoutSources,
        };
    }

    /// <returns>The node's answer or null, and the error message to show if the answer is null or malformed.</returns>
    public async Task<(SearchPart? Part, string Error)> AskAsync(
        Member node, SearchLines wanted, CancellationToken late)
    {
        var (name, order) = (_names.Of(node.Id), _attribution.CreateRequest(wanted, node));
        if (node.Absence is { } absence) return (null, $"{absence.Describe()}: its lines were not searched");
        if (node.NeedsUpgrade) return (null, $"node {name} needs an upgrade: its lines were not searched");
        var malformed = $"node {name} returned an invalid response";
        order.Search = (ulong)Random.Shared.NextInt64();
        try
        {
            for (late.ThrowIfCancellationRequested(); ; await Task.Delay(AskAgainAfter, time, late))
            {
                var answer = await cluster.Requests.AskAsync(node.Id, new Request { SearchLines = order }, late);
                if (answer.IsError) return (null, answer.DescribeError(name));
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
