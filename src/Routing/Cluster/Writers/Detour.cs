using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Writers;

/// <summary>The lanes of all hosts for one endpoint and tenant.</summary>
/// <param name="Endpoint">The opaque name by which hosts know the endpoint.</param>
internal sealed record EndpointPath(string Destination, string Endpoint, string Tenant)
{
    public static EndpointPath Create(SlotKey key) => new(key.Destination, key.Endpoint, key.Tenant);
}

/// <summary>Decides whether the lanes of one endpoint and tenant are rerouted to another writer while this writer
/// cannot deliver them, and when they return. Calls of <see cref="ReviewAsync"/> must not overlap.</summary>
/// <seealso href="docs/high-availability.md"/>
internal sealed class Detour(EndpointPath path, Intake intake, IDetourPeers peers)
{
    /// <summary>How long this writer's endpoint tests must pass before rerouted lanes return to it. It doubles each
    /// time that they are rerouted again.</summary>
    private static readonly Backoff Probation = new(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(32));

    private static readonly TimeSpan RelapseWithin = TimeSpan.FromHours(1);

    private readonly TimeProvider _time = intake.Context.Time;
    private volatile Fault? _fault;
    private volatile string? _target;
    private long? _passesSince;
    private long? _returnedAt;
    private int _moves;

    /// <summary>The address of the writer to which the lanes are rerouted; null while this writer serves
    /// them.</summary>
    public string? Target => _target;

    /// <summary>The fault that reports the rerouting; null while this writer serves the lanes.</summary>
    public Fault? Fault => _target is { } target ? _fault?.With("writer", target) : null;

    public bool MayRelapse => _returnedAt is { } at && _time.GetElapsedTime(at) < RelapseWithin;

    /// <param name="serveFor">How long the other writer is asked to serve the lanes. It must outlast the time until the
    /// next review.</param>
    public async Task ReviewAsync(TimeSpan serveFor, CancellationToken cancel)
    {
        var endpoint = intake.FindEndpoint(path.Destination, path.Endpoint);
        if (endpoint is null || endpoint.GetRule(path.Tenant) != TenantRule.Send)
        {
            await ReturnAsync(cancel);
            return;
        }

        if (_target is null && peers.Addresses.Count == 0) return;
        var own = await TestAsync(endpoint, cancel);
        if (_target is { } target && await TryKeepAsync(target, serveFor, cancel)) return;
        if (own.IsReroutable && await TryMoveAsync(endpoint, serveFor, cancel)) return;
        await ReturnAsync(cancel);
    }

    private async Task<PathResult> TestAsync(EndpointSettings endpoint, CancellationToken cancel)
    {
        var result = await EndpointTest.RunAsync(endpoint, path.Tenant, intake.Context, cancel);
        if (result.State != PathState.Working)
        {
            _passesSince = null;
        }
        else if (_passesSince is null)
        {
            _passesSince = _time.GetTimestamp();

            // Retry the stalled pushes now, because their backoff may have grown to minutes.
            intake.Context.Pauses.Retry(LanePauses.IdOf(path.Destination, endpoint.Name, path.Tenant));
        }

        return result;
    }

    private async Task<bool> TryKeepAsync(string target, TimeSpan serveFor, CancellationToken cancel)
    {
        if (_passesSince is { } since && _time.GetElapsedTime(since) >= Probation.Delay(_moves)) return false;
        var answer = await AskAsync(target, serveFor, cancel);

        // Close this writer's slots for the rerouted lanes again. This writer serves an offer itself when it fails to
        // relay it to the other writer, so a slot may have been opened since the last review.
        if (answer.State == PathState.Working) intake.Close(path);

        // If both writers fail, the endpoint is probably down, so the lanes stay where they are.
        return answer.IsAvailable && (answer.State == PathState.Working || _passesSince is null);
    }

    private async Task<bool> TryMoveAsync(EndpointSettings endpoint, TimeSpan serveFor, CancellationToken cancel)
    {
        if (await FindWorkingPeerAsync(cancel) is not { } target) return false;

        // An outage of the endpoint may have ended between this writer's test and that of its peer.
        var again = await TestAsync(endpoint, cancel);
        if (!again.IsReroutable) return false;
        var answer = await AskAsync(target, serveFor, cancel);
        if (answer.State != PathState.Working)
        {
            await AskAsync(target, TimeSpan.Zero, cancel);
            return false;
        }

        if (_target is null) _moves = MayRelapse ? _moves + 1 : 1;
        _fault = FleetFaults.Rerouted.Create(DisplayUrl.ShowEndpoint(endpoint.Name))
                .With("address", endpoint.Host)
            .With("tenant", endpoint.ResolveTenant(path.Tenant)).With("error", again.Cause)
            with { Since = _time.GetUtcNow() };
        _target = target;
        intake.Context.Events.Log.Write(LogSeverity.Warn, path.Destination, Fault!.Message);
        intake.Close(path);
        return true;
    }

    private async Task<string?> FindWorkingPeerAsync(CancellationToken cancel)
    {
        string[] addresses = [.. peers.Addresses];
        intake.Context.Random.Shuffle(addresses); // spreads the tenants over the other writers
        var answers = Array.ConvertAll(addresses, address => AskAsync(address, TimeSpan.Zero, cancel));
        for (var i = 0; i < answers.Length; i++)
        {
            var answer = await answers[i];
            if (answer.State == PathState.Working) return addresses[i];
        }

        return null;
    }

    private async Task ReturnAsync(CancellationToken cancel)
    {
        if (_target is not { } target) return;
        _target = null;
        _passesSince = null;
        _returnedAt = _time.GetTimestamp();
        intake.Context.Events.Log.Write(LogSeverity.Info, path.Destination, "rerouted lanes return to this writer",
            new("endpoint", _fault!.Subject), new("tenant", path.Tenant));
        await AskAsync(target, TimeSpan.Zero, cancel);
    }

    private Task<DetourAnswer> AskAsync(string address, TimeSpan serveFor, CancellationToken cancel)
    {
        var request = new DetourRequest
        {
            Destination = path.Destination, Endpoint = path.Endpoint, Tenant = path.Tenant,
            ServeMs = (long)serveFor.TotalMilliseconds,
        };
        return peers.AskAsync(address, request, cancel);
    }
}
