using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Hosts;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A host that reads a file, over all its lives. A line is <c>HOST:NUMBER</c>.</summary>
internal sealed class SimulatedHost(string id, OfferFleet fleet, Random random)
{
    private readonly LabelSets _labels = new();
    private readonly SourceKey _source = new("loki.source.file.all", id);
    private readonly Signal _written = new();
    private readonly List<string> _tenants = []; // of each line
    private IReadOnlyList<DirectoryEntry> _directory = []; // on its disk
    private readonly MemoryLeaseWaits _leaseWaits = new(); // on its disk
    private readonly long _createdAt = fleet.Time.GetUtcNow().ToUnixTimeSeconds() * 1_000_000_000;
    private WritersRoute _route = null!;

    public Caller Caller { get; } = new() { Id = id, Name = id };

    public string Id => id;

    public MemorySpool Spool { get; } = new() { Time = fleet.Time };

    public SimulatedProcess Process { get; private set; } = new(fleet.Schedule);

    public NodeDelivery Delivery { get; private set; } = null!;

    public RecordingLog Log { get; } = new();

    public WriterAddresses Addresses => _route.Addresses;

    /// <summary>Shorter lines are filled up with blanks.</summary>
    public int LineBytesMin { get; set; }

    /// <summary>Fills lines up with random letters instead, which do not compress.</summary>
    public bool HasRandomLines { get; set; }

    /// <summary>The label <c>app</c> of a line, by its number; null: it has none.</summary>
    public Func<int, string>? AppOf { get; set; }

    /// <summary>The endpoints that the host follows now.</summary>
    public IReadOnlyList<DirectoryEntry> Adopted { get; private set; } = [];

    public int Lines => _tenants.Count;

    /// <summary>All is read, and nothing waits.</summary>
    public bool IsDone => Spool.Fragments.Count == 0 && Spool.PositionsAtOpen.Sum(one => one.Offset) == Lines;

    public LedgerBalance Ledger => LedgerView.Sum(
        LedgerView.Of(Spool.ReadLedgerAsync(default, default).AsTask().Result.Rows, LedgerGrouping.Source, id));

    public LaneStatus LaneOf(string tenant) => Delivery.Lanes.Single(lane =>
        lane.Lane.Tenant == tenant && !lane.Lane.IsUnassigned);

    public void Write(int lines, string tenant = "")
    {
        _tenants.AddRange(Enumerable.Repeat(tenant, lines));
        _written.Set();
    }

    /// <summary>Whether it has finished checking what it stored without routes. A restart before that checks all of
    /// its backlog against the newest routes.</summary>
    public bool IsChecked => _route.IsChecked(fleet.Destination);

    /// <summary>Starts it; as after <c>kill -9</c> where it ran.</summary>
    public void Start()
    {
        Process.Kill();
        Process = new SimulatedProcess(fleet.Schedule);
        var events = new NodeEvents(Log, new MetricRegistry());
        var addresses = new WriterAddresses(fleet.Time, new Random(random.Next()));
        addresses.Replace(fleet.Addresses);
        _route = new WritersRoute(fleet.Network.CallsOf(Caller), addresses, new RefusalEvents(events, fleet.Time))
        {
            LeaseWaits = _leaseWaits,
        };
        if (!fleet.HasLeases) _route = _route with { LeaseEnd = _ => TimeSpan.Zero };
        _route.Adopt(_directory);
        Adopted = _directory;
        Delivery = new NodeDelivery(Spool, _labels, events, fleet.Time, new Random(random.Next()), _route);
        fleet.Run(Process, LiveAsync);
    }

    /// <summary>A writer tells it the endpoints.</summary>
    public void Learn(IReadOnlyList<DirectoryEntry> directory)
    {
        _directory = directory;
        var (delivery, route) = (Delivery, _route);
        fleet.Run(Process, async () => await delivery.RerouteAsync(() =>
        {
            route.Adopt(directory);
            Adopted = directory;
        }, default));
    }

    private async Task LiveAsync()
    {
        var delivery = Delivery;
        await delivery.StartAsync(default);
        await delivery.ApplyAsync(fleet.Destination, new DestinationSettings());
        using var inlet = delivery.ReceiverOf(fleet.Destination).Open();
        for (var next = (int)((await delivery.Positions.ResumeAsync(_source, default))?.Offset ?? 0); ;)
        {
            while (next == Lines) await _written.WaitAsync(default);
            var batch = new LogBatch(64, 4) { Checkpoint = delivery.Positions.Begin(new(_source, Lines, "")) };
            for (; next < Lines; next++)
            {
                Label[] labels = _tenants[next].Length > 0
                    ? [new("host", id), new("__tenant_id__", _tenants[next])] : [new("host", id)];
                if (AppOf is not null) labels = [new("app", AppOf(next)), .. labels];
                var line = Encoding.UTF8.GetBytes($"{id}:{next}".PadRight(LineBytesMin));
                if (HasRandomLines)
                    random.GetItems("abcdefghijklmnopqrstuvwxyzABCDEF"u8, line.AsSpan($"{id}:{next} ".Length));
                batch.Add((fleet.HasFreshLines ? _createdAt : 1_700_000_000_000_000_000) + next,
                    _labels.Of(labels), line, next);
            }

            await inlet.SendAsync(batch, default);
        }
    }

    private sealed class MemoryLeaseWaits : ILeaseWaits
    {
        private readonly Dictionary<LaneKey, (long Fragment, ulong Writer, long? Since)> _waits = [];

        public (ulong Writer, long Since) GetOrAdd(LaneKey lane, long fragment, long since)
        {
            if (!_waits.TryGetValue(lane, out var wait) || wait.Fragment != fragment) wait = default;
            _waits[lane] = (fragment, wait.Writer, wait.Since ?? since);
            return (wait.Writer, wait.Since ?? since);
        }

        public void NoteLease(LaneKey lane, long fragment, ulong writer) => _waits[lane] = (fragment, writer, null);

        public void Remove(LaneKey lane) => _waits.Remove(lane);
    }
}
