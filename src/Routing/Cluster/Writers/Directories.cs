using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Makes what hosts are told: the addresses of all writers, and hidden names for their endpoints. Any
/// thread.</summary>
/// <param name="hide">As for <see cref="Intake"/>.</param>
internal sealed class Directories(Intake intake, Func<string, string, string> hide)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string Name, (string Destination, string Endpoint)[] Endpoints)> _others = [];
    private Dictionary<string, string> _shown = new(StringComparer.Ordinal);
    private DirectoryEntry[] _entries = [];
    private string[] _writers = [];
    private (string Text, DateTimeOffset Since)? _disagreement;

    /// <summary>The directory is another one now. Not under a lock.</summary>
    public event Action? Changed;

    /// <summary>How this writer's endpoints differ from those of another, with the remedy; null when they do
    /// not.</summary>
    public (string Text, DateTimeOffset Since)? Disagreement
    {
        get
        {
            lock (_gate) return _disagreement;
        }
    }

    /// <returns>Ids of the other writers that have the slot's endpoint, where this one has not.</returns>
    public IReadOnlyList<string> OthersWith(SlotKey key)
    {
        var wanted = (key.Destination, Reveal(key.Endpoint));
        if (OwnEndpoints().Contains(wanted)) return [];
        lock (_gate) return [.. _others.Where(one => one.Value.Endpoints.Contains(wanted)).Select(one => one.Key)];
    }

    public bool Defines(string destination) => Array.Exists(_entries, one => one.Destination == destination);

    /// <returns>The endpoint's own name, for operators; the same name where it is not known.</returns>
    public string Reveal(string hidden) => Volatile.Read(ref _shown).GetValueOrDefault(hidden, hidden);

    /// <param name="ownEndpoints">Names that a host has from its own configuration. It is told whose they are.</param>
    public FleetDirectory For(IReadOnlyCollection<string> ownEndpoints)
    {
        lock (_gate)
        {
            var directory = new FleetDirectory { Writers = { _writers } };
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

    /// <param name="state">What another writer says of itself; null when it is gone.</param>
    public void NoteWriter(string id, NodeState? state)
    {
        (string, string)[] endpoints =
            [.. state?.Destinations.SelectMany(one => one.Endpoints.Select(name => (one.Id, name))) ?? []];
        lock (_gate)
        {
            if (endpoints.SequenceEqual(_others.GetValueOrDefault(id).Endpoints ?? [])) return;
            if (state is null) _others.Remove(id);
            else _others[id] = (state.Name, endpoints);
        }

        Refresh();
    }

    /// <summary>Hosts keep lines for each endpoint that any writer has: a new one misses nothing while the writers get
    /// their configurations one after another.</summary>
    public void Refresh()
    {
        lock (_gate)
        {
            var own = intake.Endpoints.Select(one => (one.Destination, one.Endpoint.Name, one.Endpoint.FormerNames));
            var all = own.Concat(_others.Values.SelectMany(one => one.Endpoints).Except(OwnEndpoints())
                .Select(one => (one.Destination, Name: one.Endpoint, FormerNames: (IReadOnlyList<string>)[]))).ToList();
            DirectoryEntry[] entries =
            [
                .. all.Select(one => new DirectoryEntry
                {
                    Destination = one.Destination, Name = hide(one.Destination, one.Name),
                    FormerNames = { one.FormerNames.Select(name => hide(one.Destination, name)) },
                }).OrderBy(entry => entry.Name, StringComparer.Ordinal),
            ];
            NoteDisagreement();
            if (entries.SequenceEqual(_entries)) return;
            _entries = entries;
            Volatile.Write(ref _shown, all.ToDictionary(one => hide(one.Destination, one.Name), one => one.Name));
        }

        Changed?.Invoke();
    }

    private void NoteDisagreement()
    {
        var own = OwnEndpoints();
        var (other, text) = _others.Values.SelectMany(one => one.Endpoints.Except(own).Select(lacking => (
            one.Name,
            $"the writer {one.Name} has the endpoint {lacking.Endpoint} in {lacking.Destination}, and this one has "
            + "not; give all writers the same endpoints"))).FirstOrDefault();
        if (text is not null && text != _disagreement?.Text)
            intake.Context.Refused.Refused(Refusals.Of("different_endpoints", text), other);
        _disagreement = text is null ? null : (text, _disagreement?.Since ?? intake.Context.Time.GetUtcNow());
    }

    /// <summary>With their former names: a writer that still has one of those means the same endpoint.</summary>
    private (string Destination, string Endpoint)[] OwnEndpoints() =>
    [
        .. intake.Endpoints.SelectMany(one =>
            one.Endpoint.FormerNames.Append(one.Endpoint.Name).Select(name => (one.Destination, name))),
    ];
}
