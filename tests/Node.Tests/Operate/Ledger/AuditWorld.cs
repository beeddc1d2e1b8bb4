using Weir.Node.Deliver.Spool;
using Weir.Node.Operate.Ledger;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Auditing;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Ledger;

/// <summary>Hosts that keep sending one stream while it is audited, and an endpoint with its own record. The hosts
/// count with the spool's tally and edges.</summary>
internal sealed class AuditWorld(Random random, int secondOfHour) : TimeProvider
{
    private const string Destination = "loki.write.default";
    private const long Tick = UnixNanoseconds.PerSecond / 2;

    private static readonly LabelSet Labels = new LabelSets().Of([new Label("job", "app")]);
    private static readonly DateTimeOffset Since = DateTimeOffset.UnixEpoch.AddHours(480_000);

    private readonly List<ReceivedEntry> _underWay = [];
    private int _lines;

    public long Now { get; private set; } = UnixNanoseconds.Of(Since.AddSeconds(secondOfHour));

    public List<Host> Hosts { get; } = [];

    public List<ReceivedEntry> Stored { get; } = [];

    /// <summary>The lines that the hosts had read when the audit began.</summary>
    public List<ReceivedEntry> Read { get; } = [];

    /// <summary>A relay gives each line the time of its arrival.</summary>
    public bool HasRelay { get; set; }

    public int Pages { get; private set; }

    public override DateTimeOffset GetUtcNow() => UnixNanoseconds.ToTime(Now);

    public ReceivedEntry CreateLine(long timestamp, Host host) => new("", host.Stream, timestamp, $"{++_lines}", "");

    public void Run(int seconds)
    {
        for (var tick = 0; tick < 2 * seconds; tick++) Read.AddRange(Advance());
    }

    public async Task<(AuditAnswer Answer, AuditResult Result)> AuditAsync(bool readsAll)
    {
        var counts = Count();
        using var queries = new AuditQueries(CancellationToken.None);
        using var loki = new ScriptedLogQuery(() => Stored);

        // Several hours are queried in parallel, so a seed could not repeat what happens between those queries.
        if (counts.Hours.DistinctBy(key => key.Hour).Count() == 1) loki.Delay = _ => new(PassAsync(random.Next(2)));
        var scope = new AuditScope(counts, readsAll, queries)
        {
            RecountAsync = async () =>
            {
                await PassAsync(random.Next(2));
                return Count();
            },
            PauseAsync = () => PassAsync(4),
        };
        var lookup = new EndpointLookup(loki, sharesServer: !HasRelay, isInsisted: false, this);
        var endpoint = DeliveryFixture.Endpoint(new ScriptedPushClient()) with { Lookup = lookup };
        var departed = Hosts.FindAll(host => host.Status != HostStatus.Alive);
        var audit = new EndpointAudit(Destination, endpoint, "")
        {
            Time = this, DepartedLines = departed.Sum(host => host.Lines.Count),
        };
        var result = await audit.CompareAsync(counts.Hours, scope, default);
        Pages = loki.Asked.Count(query => query.Limit > 0);

        var ledgers = departed.ConvertAll(Report);
        var problems = AuditGaps.ListStoppedHosts(ledgers.Select(ledger => ledger.Host), ledgers, Since)
            .Append(result.Problem).Where(problem => problem.Length > 0);
        return (AuditAnswer.Create(Since, GetUtcNow(), [result], problems), result);
    }

    private DepartedLedger Report(Host host)
    {
        var note = new LedgerNote("", Destination, "", LedgerOutcome.Delivered, host.Lines.Count, 0);
        var record = new InventoryHost($"{Hosts.IndexOf(host)}", "host", host.Status, GetUtcNow(), 0);
        return new DepartedLedger(record, new LedgerSummary(Since, Since, [new LedgerRow(Since, note)]));
    }

    private Task PassAsync(int ticks)
    {
        for (var tick = 0; tick < ticks; tick++) Advance();
        return Task.CompletedTask;
    }

    /// <returns>The lines that were committed.</returns>
    private List<ReceivedEntry> Advance()
    {
        Stored.AddRange(_underWay.Select((line, i) => HasRelay ? line with { Timestamp = Now + 1 + i } : line));
        _underWay.Clear();
        Now += Tick;
        foreach (var host in Hosts.Where(host => host.Status == HostStatus.Alive))
        {
            var timestamps = Enumerable.Range(0, host.LinesPerTick)
                .Select(_ => Now - host.Delay - random.NextInt64(host.IsOrdered ? Tick : 3 * Tick));
            var lines = timestamps.Order().Select(timestamp => CreateLine(timestamp, host)).ToList();
            host.Lines.AddRange(lines);
            host.Edges.Begin(GetUtcNow().AddSeconds(-0.5));
            foreach (var count in Tally(lines)) host.Edges.Add(new StreamHour(1, count.Hour), count.Edge);
            host.Edges.Committed();
            _underWay.AddRange(lines);
        }

        return _underWay;
    }

    private FleetCounts Count() => new(Hosts.Where(host => host.Status == HostStatus.Alive)
        .ToDictionary(host => $"{Hosts.IndexOf(host)}", Count));

    private StreamCounts Count(Host host)
    {
        var edges = host.IsOlderRelease ? new EdgeSnapshot([], 0) : host.Edges.Copy(GetUtcNow());
        var hours = Tally(host.Lines).Select(count => new CountedHour(count.Hour, count.Entries, count.Hash)
        {
            Edge = edges.Edges.TryGetValue(new StreamHour(1, count.Hour), out var edge) ? edge : null,
        });
        return new([new CountedStream(Destination, "", host.Stream, [.. hours])], 0) { EdgesSince = edges.Since };
    }

    private static StreamCount[] Tally(List<ReceivedEntry> lines)
    {
        var tally = new StreamTally();
        tally.Begin(Labels);
        foreach (var line in lines) tally.Add(line.Timestamp, line.Line.Length);
        return tally.Take();
    }

    internal sealed class Host
    {
        /// <summary>Those that its storage has counted.</summary>
        public List<ReceivedEntry> Lines { get; } = [];

        public EdgeTable Edges { get; set; } = new();

        public HostStatus Status { get; set; } = HostStatus.Alive;

        public int LinesPerTick { get; set; } = 1;

        /// <summary>Between the timestamp of a line and its commit, in nanoseconds.</summary>
        public long Delay { get; init; }

        public bool IsOrdered { get; init; } = true;

        public bool IsOlderRelease { get; init; }

        /// <summary>It sets the label that Loki adds to the stream of the other hosts.</summary>
        public bool HasServiceName { get; init; }

        public string Stream => HasServiceName ? """{job="app", service_name="app"}""" : """{job="app"}""";
    }
}
