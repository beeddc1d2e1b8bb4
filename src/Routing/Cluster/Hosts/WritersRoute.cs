using Google.Protobuf;
using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>The fragment route of a host in a fleet. It offers fragments to the writers, with one lane for each of
/// their endpoints.</summary>
internal sealed record WritersRoute(IWriterCalls Calls, WriterAddresses Addresses, RefusalEvents Refusals)
    : FragmentRoute
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, string[]> _declared = []; // own endpoints, by destination
    private readonly Dictionary<string, EndpointRoute[]> _routes = []; // cache, by destination
    private readonly HashSet<string> _checked = []; // destinations
    private volatile IReadOnlyList<DirectoryEntry> _endpoints = [];

    /// <summary><see cref="DeclaredEndpoints"/> has changed.</summary>
    public event Action? Declared;

    /// <summary>Names of the endpoints in the host's own configuration.</summary>
    public string[] DeclaredEndpoints
    {
        get
        {
            lock (_gate) return [.. _declared.Values.SelectMany(names => names)];
        }
    }

    /// <summary>Returns the fault that keeps this node from learning the writers' endpoints, or null if there is none.
    /// On a host, this is why it has no link to a writer. On a writer, there is a fault only while it starts.</summary>
    public Func<Fault?> LinkTrouble { get; init; } = () => null;

    /// <summary>Given the writer's push timeout, returns how long after the host's last answer that writer may still be
    /// pushing an offer. Until then, no other writer may push the offer.</summary>
    public Func<TimeSpan, TimeSpan> LeaseEnd { get; init; } =
        pushTimeout => OfferLimits.Lease + pushTimeout + OfferLimits.LeaseMargin;

    /// <summary>Stores lease waits across restarts. If null, every start begins the wait for a lease again.</summary>
    public ILeaseWaits? LeaseWaits { get; init; }

    internal override string Placeholder => LaneKey.Writers;

    /// <summary>Switches to the given endpoints. Call it through
    /// <see cref="Delivery.NodeDelivery.RerouteAsync"/>.</summary>
    public void Adopt(IReadOnlyList<DirectoryEntry> endpoints)
    {
        lock (_gate)
        {
            _endpoints = endpoints;
            _routes.Clear();
        }
    }

    internal override void Declare(string destination, DestinationSettings settings)
    {
        string[] names = settings.IsLocal ? [] : [.. settings.Endpoints.Select(endpoint => endpoint.Name)];
        lock (_gate)
        {
            if (names.SequenceEqual(_declared.GetValueOrDefault(destination, []))) return;
            _declared[destination] = names;
            _routes.Remove(destination);
        }

        Declared?.Invoke();
    }

    internal override IReadOnlyList<EndpointRoute> GetRoutes(string destination)
    {
        lock (_gate)
        {
            return _routes.TryGetValue(destination, out var routes) ? routes
                : _routes[destination] = FleetRoutes.CreateRoutes(Match(destination, _endpoints));
        }
    }

    /// <summary>Finds the writers' endpoints for a destination of this host. A destination in a module can match a
    /// writers' destination with the same component and label, although the ids differ. Such a match is rejected if the
    /// host's destination declares an endpoint that the writers lack, because it then refers to another
    /// server.</summary>
    public List<DirectoryEntry> Match(string destination, IReadOnlyList<DirectoryEntry> directory)
    {
        var matched = DestinationMatch.Find(destination, directory.Select(entry => entry.Destination));
        var entries = directory.Where(entry => entry.Destination == matched).ToList();
        lock (_gate)
        {
            return matched == destination || _declared.GetValueOrDefault(destination, [])
                .All(name => entries.Exists(entry => entry.FormerNames.Contains(name))) ? entries : [];
        }
    }

    internal override bool IsChecked(string destination)
    {
        lock (_gate) return _checked.Contains(destination);
    }

    internal override void SetChecked(string destination, bool isChecked)
    {
        lock (_gate)
        {
            if (isChecked) _checked.Add(destination);
            else _checked.Remove(destination);
        }
    }

    /// <remarks>An endpoint with a route waits for no former name, because the entries that its route excludes stay
    /// under that name.</remarks>
    internal override IReadOnlyList<string> FormerNamesOf(LaneKey lane) =>
        Find(lane) is { } endpoint && endpoint.Name == lane.Endpoint && !FleetRoutes.IsSelective(endpoint)
            ? endpoint.FormerNames : [];

    internal override bool Forwards(LaneKey lane) => lane.IsUnassigned || Find(lane) is not null;

    internal override LaneRunner CreateForwarder(ILaneQueue lane, PushingContext context, Random random) =>
        Find(lane.Key) is { } endpoint
            ? new OfferForwarder(lane, GetOfferedKey(lane.Key, endpoint), this, context, random)
            : new UnassignedLane(lane, LinkTrouble, context);

    internal override async ValueTask<int[]?> FindPresentAsync(
        LaneKey lane, Fragment lines, TimeProvider time, CancellationToken cancel)
    {
        if (lines.Body.Length > OfferLimits.ChunkBytesMax) return []; // too large for a message: it is not found

        var body = ByteString.CopyFrom(lines.Body.Span);
        var lookup = new LineLookup { Body = body, Contents = lines.Facts.ToContents() };
        var answer = await AskAsync(lane, lookup, time, cancel);
        return answer?.IsLookedUp == true ? [.. answer.Present] : null;
    }

    internal override async ValueTask<CopyVerdict> JudgeCopiesAsync(
        LaneKey lane, string acceptedBy, TimeProvider time, CancellationToken cancel)
    {
        var answer = await AskAsync(lane, new LineLookup { AcceptedBy = acceptedBy }, time, cancel);
        return (CopyVerdict)(answer?.CopyVerdict ?? 0);
    }

    /// <returns>Null if no writer has answered.</returns>
    private async ValueTask<WriterMessage?> AskAsync(
        LaneKey lane, LineLookup lookup, TimeProvider time, CancellationToken cancel)
    {
        var endpoint = Find(lane);
        var address = Addresses.Choose(null);
        if (endpoint is null || address is null) return null;

        lookup.Destination = endpoint.Destination;
        lookup.Endpoint = endpoint.Name;
        lookup.Tenant = lane.Tenant;
        using var call = new TimedCall<HostMessage, WriterMessage>(
            Calls.Offer(address), OfferLimits.TurnMax, time, cancel);
        try
        {
            await call.SendAsync(new HostMessage { Lookup = lookup });
            return await call.ReceiveAsync();
        }
        catch (CallException)
        {
            return null;
        }
    }

    /// <summary>Returns the key under which the lane is offered. Destinations in several modules can match the same
    /// destination of the writers, and a writer accepts only one offer at a time for each key of a host. So a
    /// destination whose id differs from the writers' gets its own range of partition numbers, derived from a hash of
    /// its id.</summary>
    private static LaneKey GetOfferedKey(LaneKey lane, DirectoryEntry endpoint)
    {
        var range = lane.Destination == endpoint.Destination ? 0 : (int)Fnv1a.Add(Fnv1a.Start, lane.Destination) | 1;
        var partition = ((range << LaneKey.PartitionBits) & int.MaxValue) ^ lane.Partition;

        // The partition's low bits choose the writer slot. Mixing in the side lane's number spreads a host's side lanes
        // over several slots.
        return new LaneKey(endpoint.Destination, endpoint.Name, lane.Tenant, partition ^ lane.Side);
    }

    private DirectoryEntry? Find(LaneKey lane) => _endpoints.FirstOrDefault(one => one.Name == lane.Endpoint)
        ?? Match(lane.Destination, _endpoints)
            .Find(one => one.FormerNames.Contains(lane.Endpoint) && !FleetRoutes.IsSelective(one));
}
