using Google.Protobuf;
using Weir.Node.Operate.Search;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Series;

/// <summary>Starts an observation of series on all nodes at the same time, and polls them until each is done.</summary>
internal sealed class FleetObservation(
    Participation cluster, Roster roster, IReadOnlyList<Member> members, SeriesQuery query, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly ObserveSeries _order = query.CreateOrder((ulong)Random.Shared.NextInt64());
    private readonly List<Observer> _nodes = CreateObservers(members, roster.Names);
    private readonly long _started = time.GetTimestamp();

    private double Seconds => Math.Round(time.GetElapsedTime(_started).TotalSeconds, 1);

    /// <param name="take">Called with the result of each node that finishes. The calls never overlap.</param>
    public async Task<SeriesBasis> RunAsync(
        Action<Member, string, SeriesPart> take, Func<SeriesProgress, Task> report, CancellationToken cancel)
    {
        var atOnce = new ParallelOptions
        {
            MaxDegreeOfParallelism = SearchLimits.NodesAtOnceMax, CancellationToken = cancel,
        };
        var secondsMax = query.Seconds + SeriesLimits.UnaskedMax.TotalSeconds;
        try
        {
            while (true)
            {
                await Parallel.ForEachAsync(ListPending(), atOnce, (node, token) => AskAsync(node, take, token));
                if (ListPending().Count == 0 || Seconds > secondsMax) return Summarize();
                var (targets, seen) = CountTargets();
                await report(new SeriesProgress(
                    Seconds, ListPending().Max(node => node.Last.RemainingMs) / 1000d, targets, seen));
                await Task.Delay(SeriesLimits.AskEvery, time, cancel);
            }
        }
        finally
        {
            _ = Parallel.ForEachAsync(
                ListPending(), new ParallelOptions { MaxDegreeOfParallelism = SearchLimits.NodesAtOnceMax },
                (node, _) => EndAsync(node));
        }
    }

    /// <summary>Creates an observer for each node, except those that have left on purpose, because they send no
    /// series.</summary>
    private static List<Observer> CreateObservers(IReadOnlyList<Member> members, NodeNames names) =>
    [
        .. from member in members
        where member.Absence?.IsUnexpected != false
        select new Observer(member, member.Absence?.Name ?? names.Of(member.Id))
        {
            Failures = member.IsLive ? 0 : SeriesLimits.AttemptsMax, Error = member.Absence?.Describe() ?? "",
        },
    ];

    private List<Observer> ListPending() =>
        _nodes.FindAll(node => !node.Last.IsDone && node.Failures < SeriesLimits.AttemptsMax);

    private (int Targets, int Seen) CountTargets() => query.IsConfined ? (0, 0) : (
        (int)Math.Min(int.MaxValue, _nodes.Sum(node => (long)node.Last.Targets)),
        (int)Math.Min(int.MaxValue, _nodes.Sum(node => (long)node.Last.TargetsSeen)));

    private async ValueTask AskAsync(Observer node, Action<Member, string, SeriesPart> take, CancellationToken cancel)
    {
        var answer = await cluster.Requests.AskAsync(node.Member.Id, new Request { ObserveSeries = _order }, cancel);
        node.Error = answer.IsError ? answer.DescribeError(node.Name) : "";
        node.Failures = answer.IsError ? node.Failures + 1 : 0;
        if (answer.IsError) return;
        try
        {
            var part = SeriesPart.Parser.ParseFrom(answer.Json.Span);
            if (part.IsDone)
            {
                lock (_gate) take(node.Member, node.Name, part);
                part.Groups.Clear();
            }

            node.Last = part;
        }
        catch (Exception malformed) when (malformed is InvalidProtocolBufferException or InvalidDataException)
        {
            node.Error = $"node {node.Name} returned an invalid response";
            node.Failures = SeriesLimits.AttemptsMax;
        }

        if (node.Last.IsDone) await EndAsync(node);
    }

    private async ValueTask EndAsync(Observer node)
    {
        var end = new ObserveSeries { Observation = _order.Observation, Ends = true };
        await cluster.Requests.AskAsync(node.Member.Id, new Request { ObserveSeries = end }, CancellationToken.None);
    }

    private SeriesBasis Summarize()
    {
        var done = _nodes.FindAll(node => node.Last.IsDone);
        var missing = _nodes.Where(node => !node.Last.IsDone).Select(DescribeFailure).Order(StringComparer.Ordinal)
            .Take(SeriesLimits.NamedMax).ToList();
        var unnamed = _nodes.Count - done.Count - missing.Count;
        if (unnamed > 0) missing.Add($"and {Amount.Of(unnamed, "more node")}");
        missing.AddRange(roster.Gaps);
        var unseen = done.Sum(node => (long)node.Last.Targets - node.Last.TargetsSeen);
        if (unseen > 0 && query.IsConfined) missing.Add("some targets were not scraped during the observation");
        else if (unseen > 0)
        {
            var named = done.SelectMany(node => node.Last.Unseen.Select(target => $"{target} on {node.Name}"))
                .Take(SeriesLimits.NamedMax).ToList();
            missing.AddRange(named.Select(target => $"target {target} was not scraped during the observation"));
            if (unseen > named.Count) missing.Add($"and {Amount.Of(unseen - named.Count, "more target")}");
        }

        var notes = new List<string>();
        var down = done.Sum(node => (long)node.Last.TargetsDown);
        if (down > 0 && !query.IsConfined)
        {
            notes.Add($"{Amount.Of(down, "target is", "targets are")} down and will add series: "
                + $"see {CommandCatalogue.Status}.");
        }

        if (missing.Count == 0 && done.TrueForAll(node => node.Last.Places.Count == 0))
        {
            notes.Add("No node has a prometheus.remote_write component. Promtail configurations send no metrics, and "
                + "metrics that are exported as OTLP are not counted.");
        }

        if (cluster.Members.AreLinked && !cluster.Self.Roles.Contains(NodeSelf.Writer))
            notes.Add("Only this host is included. Ask a writer to see the fleet.");
        var (targets, seen) = CountTargets();
        return new SeriesBasis(Seconds, done.Count, targets, seen, missing, notes);
    }

    private static string DescribeFailure(Observer node) =>
        node.Error.Length == 0 ? $"node {node.Name} did not finish in time" : node.Error;

    /// <summary>The state of one node's observation. It needs no lock, because each round has only one request for the
    /// node.</summary>
    private sealed class Observer(Member member, string name)
    {
        public Member Member => member;

        public string Name => name;

        public SeriesPart Last { get; set; } = new();

        public int Failures { get; set; }

        public string Error { get; set; } = "";
    }
}
