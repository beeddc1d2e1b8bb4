using Weir.Protocol.Collections;
using Weir.Protocol.Fragments;
using Weir.Protocol.Otlp;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing;

/// <summary>Empties the lane of a removed load balancing backend: it splits the backlog among the current backends, and
/// has a lane writer push each share.</summary>
/// <remarks>Nothing is stored again, so it works with a full spool, and the ledger counts each record once.</remarks>
/// <param name="settings">The settings of a destination that has a router.</param>
/// <seealso href="docs/decisions/0064-load-balancing.md"/>
internal sealed class LaneMover(
    ILaneQueue lane, DestinationSettings settings, PushingContext context, TenantGates tenants, Random random)
    : LaneRunner("mover", lane, endpoint: null, LineBytesMax, context)
{
    private const int LineBytesMax = 1024 * 1024;

    private readonly ILaneQueue _lane = lane;
    private readonly PushingContext _context = context;
    private readonly ChangeSignal _changed = new();
    private readonly Lock _gate = new();
    private DestinationSettings _settings = settings; // guarded by the lock, like the next field
    private Push[] _pushes = [];

    /// <summary>The lane's status, which shows the failure of any of its writers.</summary>
    public override LaneStatus Status
    {
        get
        {
            var own = _lane.Refusals.AddTo(base.Status);
            return FindTrouble() is not { } trouble ? own : own with
            {
                State = trouble.State, NextAttemptAt = trouble.NextAttemptAt, Fault = trouble.Fault,
                LastError = $"its backlog goes to {trouble.Lane.ShownEndpoint}: {trouble.LastError}",
            };
        }
    }

    public override bool IsDraining => base.IsDraining && FindTrouble() is null;

    /// <summary>Applies a new set of backends. Only the pushes to removed backends are cancelled, so that no other
    /// backend gets its share twice.</summary>
    public void Follow(DestinationSettings next)
    {
        Push[] pushes;
        lock (_gate) (_settings, pushes) = (next, _pushes);
        foreach (var push in pushes)
            if (!next.Endpoints.Contains(push.Writer.Endpoint)) push.Gone.Cancel();
        _changed.Set();
    }

    protected override async ValueTask DeliverAsync(CancellationToken cancel)
    {
        Progress.Sending(InFlight.Count);
        var letters = new List<DeadLetter>();
        for (List<Fragment> rest = [.. InFlight]; rest.Count > 0;)
        {
            await ResumedAsync(cancel);
            var pushes = await PlanAsync(rest, cancel);
            await Task.WhenAll(pushes.Select(push => SendAsync(push, cancel)));
            lock (_gate) _pushes = [];
            letters.AddRange(pushes.SelectMany(push => push.Share.Letters));
            rest = [.. pushes.SelectMany(push => push.Share.Waiting)];
        }

        Progress.Settled(InFlight.Sum(fragment => fragment.Body.Length));
        _context.Events.Metrics.Counter("weir_loadbalancer_moved_records_total",
            "Records rerouted because their backend was removed, or because there was none yet.",
            "component_id").With(_lane.Key.Destination).Add(InFlight.Sum(fragment => (long)fragment.Facts.Entries));
        _lane.Acknowledge(InFlight, letters);
        InFlight.Clear();
    }

    private static async Task SendAsync(Push push, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, push.Gone.Token);
        try
        {
            await push.Writer.DeliverNextAsync(either.Token);
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException
            && push.Gone.IsCancellationRequested)
        {
            // This backend is gone too, and its client is closed. Its share is split again.
        }
    }

    private LaneStatus? FindTrouble()
    {
        Push[] pushes;
        lock (_gate) pushes = _pushes;
        return pushes.Select(push => push.Writer.Status)
            .FirstOrDefault(status => status.State is not (LaneState.Idle or LaneState.Sending));
    }

    /// <summary>Waits until there are backends, and gives each its share.</summary>
    private async ValueTask<Push[]> PlanAsync(List<Fragment> fragments, CancellationToken cancel)
    {
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            var seen = _changed.Version;
            DestinationSettings current;
            lock (_gate) current = _settings;
            if (current.Endpoints.Count == 0)
            {
                Progress.Troubled(LaneState.Retrying, LaneFaults.NoBackend.Create(), TimeSpan.Zero);
                _lane.Unload();
                await _changed.WaitAsync(seen, cancel);
                continue;
            }

            Push[] pushes =
            [
                .. fragments.SelectMany(fragment => Split(fragment, current))
                    .GroupBy(one => one.Backend, one => one.Part)
                    .Select(share => CreatePush(current.Endpoints[share.Key], [.. share])),
            ];
            lock (_gate)
                if (ReferenceEquals(current, _settings)) return _pushes = pushes;
        }
    }

    private Push CreatePush(EndpointSettings backend, List<Fragment> parts)
    {
        var share = new BackendShare(_lane.Key with { Endpoint = backend.Name }, parts, _lane.Refusals);
        var writer = LanePusher.Create(
            share, backend, _context, tenants.Of(share.Key, backend), new Random(random.Next()));
        return new Push(share, writer, new CancellationTokenSource());
    }

    private List<(int Backend, Fragment Part)> Split(Fragment fragment, DestinationSettings current)
    {
        // A damaged fragment is not split. The first backend's writer turns it into a dead letter.
        if (!PushBody.IsWhole(fragment)) return [(0, fragment)];
        var signal = OtlpSignals.Of(FragmentKinds.Of(fragment.Key.Destination));
        var rented = BufferPool.Rent(fragment.Facts.UncompressedLength);
        var request = rented.AsSpan(0, fragment.Facts.UncompressedLength);
        var parts = SnappyDecoder.TryDecompress(fragment.Body.Span, request, out _)
            && ExportRequest.TryInspect(signal, request, out _, out _) ? current.Router!.Split(signal, request) : null;
        BufferPool.Return(rented);
        return parts?.ConvertAll(one => (one.Backend, Seal(one.Part, fragment))) ?? [(0, fragment)];
    }

    private Fragment Seal(TelemetryBatch part, Fragment whole)
    {
        using (part)
        {
            var (length, facts) = (part.Request.Length, part.Facts);
            return new Fragment(
                whole.Key, whole.Endpoints, new FragmentFacts(length, facts.Items, length, facts.Oldest, facts.Newest),
                _context.Encoders.CompressToArray(part.Request)) { Id = whole.Id, Account = whole.Account };
        }
    }

    /// <param name="Gone">Cancelled when the backend is removed. It has no timer, so it need not be disposed.</param>
    private sealed record Push(BackendShare Share, LanePusher Writer, CancellationTokenSource Gone);
}
