using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A writer over all its lives. In the place of Akka it believes what it is told about owners, and makes
/// batches by chance.</summary>
internal sealed class SimulatedWriter(string id, OfferFleet fleet, Random random) : ISlotPlacement, IDetourPeers
{
    private readonly List<Slot> _placed = [];
    private EndpointSettings[] _endpoints = [];

    public string Id => id;

    public SimulatedProcess Process { get; private set; } = new(fleet.Schedule);

    /// <summary>The host that stands for its own sources.</summary>
    public string OwnHost { get; set; } = "";

    public IReadOnlyList<string> Addresses => [.. fleet.Writers.Select(writer => writer.Id).Except([id])];

    public bool IsAlive { get; private set; }

    public Intake Intake { get; private set; } = null!;

    public TenantGates Gates { get; private set; } = null!;

    /// <summary>Sees each offer whose bytes have arrived.</summary>
    public Action<Offer>? Fetched { get; set; }

    public RecordingLog Log { get; } = new();

    public MetricRegistry Metrics { get; private set; } = new();

    /// <summary>Among whom it believes the slots to be shared out; none: its cluster does not answer.</summary>
    public IReadOnlyList<string> Believed { get; private set; } = [];

    public void Start()
    {
        (Process, IsAlive, Metrics) = (new SimulatedProcess(fleet.Schedule), true, new MetricRegistry());
        _placed.Clear();
        var events = new NodeEvents(Log, Metrics);
        var context = new IntakeContext(events, fleet.Time, new Random(random.Next()), new(events, fleet.Time))
        {
            Budget = new WriterBudget(fleet.BudgetBytes),
        };
        Gates = new TenantGates(fleet.Time);
        Intake = new Intake(
            context, Gates, this, fleet.Network.CallsOf(new Caller { Id = id, IsWriter = true }), OfferFleet.Hide,
            OfferFleet.Slots)
        {
            OwnHost = OwnHost, IsRevoked = fleet.Revoked.Contains,
        };
        _endpoints = fleet.Connect(id);
        FollowRoutes();
        var detours = Intake.Detours;
        fleet.Run(Process, () => detours.RunAsync(this, default));
    }

    /// <summary>Applies the fleet's routes. That closes no slot, so it ends at once.</summary>
    public void FollowRoutes() => _ = Intake
        .ApplyAsync(fleet.Destination, new DestinationSettings { Endpoints = _endpoints, Routes = fleet.Routes })
        .AsTask();

    public async Task<DetourAnswer> AskAsync(string address, DetourRequest request, CancellationToken cancel)
    {
        var peer = fleet.Writers.Single(writer => writer.Id == address);
        var answered = new Signal();
        var answer = new DetourAnswer();
        fleet.Run(peer.Process, async () =>
        {
            if (fleet.Network.IsCut(id, address)) return;
            answer = await peer.Intake.Detours.AnswerAsync(id, request, cancel);
            if (!fleet.Network.IsCut(address, id)) answered.Set();
        });
        return await answered.WaitAsync(TimeSpan.FromSeconds(7), fleet.Time, cancel) ? answer : new DetourAnswer();
    }

    /// <summary>As by <c>kill -9</c>.</summary>
    public void Kill()
    {
        IsAlive = false;
        Process.Kill();
    }

    /// <summary>As by SIGTERM.</summary>
    public void Stop()
    {
        var (process, intake) = (Process, Intake);
        _ = process.Run(async () =>
        {
            await intake.StopAsync();
            await Task.Delay(TimeSpan.FromMilliseconds(200), fleet.Time); // the outcomes leave
            if (process != Process) return;
            Kill();
            fleet.Network.Reset(id);
        });
    }

    /// <summary>It hands over the slots that it believes to be others' now.</summary>
    public void Believe(IReadOnlyList<string> writers)
    {
        Believed = writers;
        _ = Process.Run(() =>
        {
            foreach (var slot in _placed.FindAll(one => OwnerOf(one.Key) != id)) slot.Close();
            return Task.CompletedTask;
        });
    }

    public void Serve(ICall<WriterMessage, HostMessage> call, Caller caller, CancellationToken broken)
    {
        var intake = Intake;
        fleet.Run(Process, () => OfferCall.RunAsync(call, caller, intake, broken));
    }

    public async ValueTask<string?> LocateAsync(SlotKey key, CancellationToken cancel)
    {
        if (OwnerOf(key) is not { } owner) await Task.Delay(WriterLimits.LocateWithin, fleet.Time, cancel);
        else if (owner != id) return owner;
        else if (Intake.Open(key) is { } slot)
        {
            _placed.Add(slot);
            fleet.Run(Process, () => RunAsync(slot));
        }

        return null;
    }

    public void StandIn(Slot slot)
    {
        fleet.Run(Process, () => RunAsync(slot));
        fleet.Run(Process, async () =>
        {
            do await Task.Delay(WriterLimits.StandInFor, fleet.Time);
            while (!slot.IsClosed && Intake.Detours.IsServing(slot.Key));
            slot.Close();
        });
    }

    public double Count(string reason) => Metrics.Counter("weir_fleet_refusals_total", "", "side", "reason").Series
        .Where(series => series.LabelValues[1] == reason).Sum(series => series.Value);

    private string? OwnerOf(SlotKey key) => Believed.Count > 0 ? Believed[key.Slot % Believed.Count] : null;

    /// <summary>Like the writer's graph, it starts no fetch while a full batch waits.</summary>
    private async Task RunAsync(Slot slot)
    {
        var (intake, pushes, demand) = (Intake, new ByteGate(0, WriterLimits.PushesMax), new Signal());
        var waiting = new List<Offer>();
        while (await slot.Announcements.WaitToReadAsync())
        {
            while (waiting.Sum(offer => offer.RequestBytes) >= slot.BatchBytes) await demand.WaitAsync(default);
            if (!slot.Announcements.TryRead(out var announced)) continue;
            fleet.Run(Process, async () =>
            {
                if (await announced.FetchAsync() is not { } offer) return;
                Fetched?.Invoke(offer);
                waiting.Add(slot.Check(offer));
                if (waiting.Count > 1) return;
                await Task.Delay(TimeSpan.FromMilliseconds(fleet.GatherMs ?? random.Next(400)), fleet.Time);
                await pushes.EnterAsync(0, default);
                Offer[] batch = [.. waiting];
                waiting.Clear();
                demand.Set();
                await slot.PushAsync(batch);
                pushes.Exit(0);
            });
        }

        await slot.CloseAsync();
        _placed.Remove(slot);
        intake.Forget(slot);
    }
}
