using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Builds the fleet directory for hosts: the addresses of all writers, and opaque names for their endpoints.
/// It lists the endpoints of all known writers, not only this one's, so hosts keep queueing data for every endpoint
/// while the writers are reconfigured or restarted one by one. Thread-safe.</summary>
/// <param name="hide">Returns the opaque name of an endpoint, from its destination and its real name.</param>
internal sealed class Directories(Intake intake, KnownWriters known, Func<string, string, string> hide)
{
    // How long writers may differ in tenants or limits before that is reported. A tenants_file in a Kubernetes Secret
    // takes this long to reach all pods.
    private static readonly TimeSpan PolicyGrace = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private volatile Dictionary<string, (string Destination, string Name)> _shown = [];
    private volatile DirectoryEntry[] _entries = [];
    private string[] _writers = [];
    private string[] _formerWriters = [];
    private (Fault Fault, TimeSpan Grace)? _disagreement;
    private int _refreshes; // calls of Refresh that are running or pending

    /// <summary>Raised outside the lock when the directory has changed.</summary>
    public event Action? Changed;

    public KnownWriters Known => known;

    /// <summary>The fault for an endpoint of another writer that this writer lacks, or has with another route, other
    /// tenants or other limits. Null if there is none. A difference in tenants or limits is reported only after
    /// <see cref="PolicyGrace"/>.</summary>
    public Fault? Disagreement
    {
        get
        {
            lock (_gate)
            {
                return _disagreement is var (fault, grace) && intake.Context.Time.GetUtcNow() - fault.Since >= grace
                    ? fault : null;
            }
        }
    }

    /// <returns>The ids of the other writers that have the slot's endpoint. Empty if this writer has it.</returns>
    public IReadOnlyList<string> OthersWith(SlotKey key) =>
        intake.FindEndpoint(key.Destination, key.Endpoint) is not null ? []
        : [.. Others.Where(one => one.Endpoints.Any(it => Hide(it) == key.Endpoint)).Select(one => one.Id)];

    public bool Defines(string destination) =>
        DestinationMatch.Find(destination, _entries.Select(entry => entry.Destination)) is not null;

    /// <returns>The endpoint's real name, for operators; null if no writer has or had it.</returns>
    public (string Destination, string Name)? Reveal(string hidden) =>
        _shown.TryGetValue(hidden, out var shown) ? shown : null;

    /// <returns>The endpoints that a destination of a host matches.</returns>
    public List<(string Name, string Hidden)> ListEndpoints(string destination)
    {
        lock (_gate)
        {
            var matched = DestinationMatch.Find(destination, _entries.Select(entry => entry.Destination));
            var entries = _entries.Where(entry => entry.Destination == matched);
            return [.. entries.Select(entry => (DisplayUrl.ShowEndpoint(_shown[entry.Name].Name), entry.Name))];
        }
    }

    /// <param name="ownEndpoints">The endpoint names from a host's own configuration. Each is added as a former name of
    /// the matching endpoint.</param>
    public FleetDirectory For(IReadOnlyCollection<string> ownEndpoints)
    {
        lock (_gate)
        {
            var directory = new FleetDirectory { Writers = { _writers }, FormerWriters = { _formerWriters } };
            foreach (var entry in _entries)
            {
                var told = entry.Clone();
                told.FormerNames.Add(ownEndpoints.Where(name => hide(entry.Destination, name) is var hidden
                    && (hidden == entry.Name || entry.FormerNames.Contains(hidden))));
                directory.Endpoints.Add(told);
            }

            return directory;
        }
    }

    public void SetWriters(IEnumerable<string> addresses)
    {
        string[] sorted = [.. addresses.Order(StringComparer.Ordinal)];
        lock (_gate)
        {
            if (sorted.SequenceEqual(_writers)) return;
            _writers = sorted;
        }

        Changed?.Invoke();
    }

    /// <summary>Begins to follow this writer's configuration and the decisions. Call it when the stored decisions are
    /// loaded: until then the directory has no endpoints, and hosts keep those that they know.</summary>
    public void Start()
    {
        intake.Changed += Refresh;
        known.Changed += Refresh;
        Refresh();
    }

    private IEnumerable<KnownWriter> Others => known.All.Where(writer => writer.Id != known.Self.Id);

    private string Hide(KnownEndpoint endpoint) => hide(endpoint.Destination, endpoint.Name);

    /// <summary>Updates the directory. An update makes cluster decisions, whose events call this method again. So a
    /// nested or concurrent call returns at once, and the call that is already running repeats the update.</summary>
    private void Refresh()
    {
        if (Interlocked.Increment(ref _refreshes) > 1) return;
        for (var requested = 1; requested > 0; requested = Interlocked.Add(ref _refreshes, -requested))
        {
            var destinations = intake.Destinations;
            if (intake.IsStopping) continue; // a stopping writer drops its endpoints, but the fleet keeps them
            Decide(destinations);
            if (Publish(destinations)) Changed?.Invoke();
        }
    }

    private void Decide(IReadOnlyList<KeyValuePair<string, DestinationSettings>> destinations)
    {
        known.Announce(known.Self, destinations.SelectMany(one => one.Value.Endpoints.Select(it => new KnownEndpoint
        {
            Destination = one.Key, Name = it.Name,
            Policy = EndpointPolicies.Create(hide(one.Key, it.Name), one.Value.GetTenants(it.Name), it.Backlog),
            Route = FleetRoutes.ToMessage(one.Value.Routes.GetRule(it.Name)),
        })));
        // A stopped writer with this address has been replaced by this one, with a new storage folder.
        foreach (var writer in Others.Where(one => one.Address == known.Self.Address && !known.IsRunning(one.Id)))
            known.Forget(writer);

        var configured = known.All.SelectMany(writer => writer.Endpoints).Select(Hide).ToHashSet();
        var removed = known.All.SelectMany(writer => writer.Removed).Select(Hide).Except(configured).ToHashSet();
        foreach (var move in known.Moves.Where(move => configured.Contains(move.From)))
            known.Move(new BacklogMoved(move) { To = "" });
        removed.ExceptWith(known.Moves.Where(move => !move.HasTenant).Select(move => move.From));
        foreach (var (id, settings) in destinations)
        {
            var renamed = settings.Endpoints.SelectMany(one => one.FormerNames.Select(name => (name, one.Name)));
            foreach (var (from, to) in settings.Successors.Select(one => (one.Key, one.Value)).Concat(renamed))
                if (removed.Remove(hide(id, from))) known.Move(new() { From = hide(id, from), To = hide(id, to) });
        }
    }

    /// <returns>Whether the directory has changed.</returns>
    private bool Publish(IReadOnlyList<KeyValuePair<string, DestinationSettings>> destinations)
    {
        // Map former endpoint names to current ones, because another writer may still use a former name.
        var renamed = new Dictionary<string, string>();
        foreach (var (id, settings) in destinations)
            foreach (var endpoint in settings.Endpoints)
                foreach (var name in endpoint.FormerNames) renamed[hide(id, name)] = hide(id, endpoint.Name);
        // This writer comes first, so that a host without routes gets ones that were configured together.
        var writers = known.All.OrderByDescending(writer => writer.Id == known.Self.Id).ToList();
        var entries = writers.SelectMany(writer => writer.Endpoints).GroupBy(Hide)
            .Where(same => !renamed.ContainsKey(same.Key)).ToDictionary(same => same.Key, same => new DirectoryEntry
            {
                Destination = same.First().Destination, Name = same.Key,
                FormerNames = { renamed.Where(one => one.Value == same.Key).Select(one => one.Key) },
                Policy = same.Select(EndpointPolicy? (one) => one.Policy).Aggregate(EndpointPolicies.Merge),
                Route = same.First().Route ?? new EndpointSelector(),
                IsRouteDisputed = same.Any(one => !Equals(one.Route, same.First().Route)),
            });
        AddMoves(entries, known.Moves);
        foreach (var (id, settings) in destinations)
        {
            foreach (var endpoint in settings.Endpoints.Where(endpoint => endpoint.TenantId.Length > 0))
            {
                var entry = entries.GetValueOrDefault(hide(id, endpoint.Name));
                entry?.DefaultTenant = EndpointPolicies.HashTenant(entry.Name, endpoint.TenantId);
            }
        }

        string[] formerWriters = [.. known.FormerAddresses];
        DirectoryEntry[] sorted = [.. entries.Values.OrderBy(entry => entry.Name, StringComparer.Ordinal)];
        lock (_gate)
        {
            _shown = writers.SelectMany(writer => writer.Endpoints.Concat(writer.Removed)).DistinctBy(Hide)
                .ToDictionary(Hide, KnownWriters.GetKey);
            NoteDisagreement(writers, renamed);
            if (sorted.SequenceEqual(_entries) && formerWriters.SequenceEqual(_formerWriters)) return false;
            _formerWriters = formerWriters;
            _entries = sorted;
            return true;
        }
    }

    /// <summary>Adds the backlog moves to the entries. Chains of moves are followed, so a host that was offline gets
    /// the final target.</summary>
    private static void AddMoves(Dictionary<string, DirectoryEntry> entries, List<BacklogMoved> moves)
    {
        foreach (var move in moves.Where(one => !entries.ContainsKey(one.From)))
        {
            var to = move.To;
            for (var hops = moves.Count; hops > 0 && !entries.ContainsKey(to); hops--)
            {
                var next = moves.Find(one =>
                    one.From == to && (!one.HasTenant || (move.HasTenant && one.Tenant == move.Tenant)));
                if (next is null) break;
                to = next.To;
            }

            if (!entries.TryGetValue(to, out var entry) || entry.FormerNames.Contains(move.From)) continue;
            var tenant = EndpointPolicies.HashTenant(move.From, move.Tenant);
            if (move.HasTenant) entry.Moved.Add(new MovedLane { Endpoint = move.From, Tenant = tenant });
            else entry.FormerNames.Add(move.From);
        }
    }

    private void NoteDisagreement(List<KnownWriter> writers, Dictionary<string, string> renamed)
    {
        var own = writers.Where(one => one.Id == known.Self.Id).SelectMany(one => one.Endpoints).ToList();
        var (other, endpoint, isLacking) = writers.SelectMany(writer => writer.Endpoints
                .Where(one => !own.Contains(one) && !renamed.ContainsKey(Hide(one)))
                .Select(one => (writer, one, IsLacking: !own.Exists(it => Hide(it) == Hide(one)))))
            .OrderByDescending(one => one.IsLacking).FirstOrDefault();
        if (other is null)
        {
            _disagreement = null;
            return;
        }

        var hasOtherRoute = own.Exists(one => Hide(one) == Hide(endpoint) && !Equals(one.Route, endpoint.Route));
        var difference = hasOtherRoute ? "route" : "policy";
        var fault = FleetFaults.EndpointsDiffer.Create(other.Name)
                .With("endpoint", DisplayUrl.ShowEndpoint(endpoint.Name))
            .With("destination", endpoint.Destination).With(isLacking ? "lacking" : difference, true)
            .With("stopped_id", known.IsRunning(other.Id) ? null : other.Id);
        if (isLacking && fault != _disagreement?.Fault)
            intake.Context.Refused.Refused(Refusals.Of("different_endpoints", fault.Message), other.Name);
        _disagreement = (fault with { Since = _disagreement?.Fault.Since ?? intake.Context.Time.GetUtcNow() },
            isLacking || hasOtherRoute ? TimeSpan.Zero : PolicyGrace);
    }
}
