using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Remembers which address each name of an endpoint stood for, over restarts: what waits under a name that is
/// gone is the endpoint's that has the address now.</summary>
/// <remarks>Kept as positions of the component: they are durable and say where somebody goes on. An address that two
/// endpoints shared, with names to tell them apart, leads to neither.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class EndpointHistory(string component, ISourcePositions positions)
{
    /// <summary>Names remembered of a destination, beyond those that are configured.</summary>
    public const int NamesMax = 256;

    private const string KeyPrefix = "endpoint ";
    private const long Alone = 0;
    private const long Shared = 1;

    // Ahead of what is durable, by a commit at the most.
    private readonly Dictionary<string, (string Address, bool IsShared)> _addresses = positions.List(component)
        .Where(note => note.Source.Key.StartsWith(KeyPrefix, StringComparison.Ordinal))
        .ToDictionary(note => note.Source.Key[KeyPrefix.Length..], note => (note.Context, note.Offset == Shared));

    /// <summary>Former names of an endpoint, under which something may wait for it.</summary>
    /// <param name="all">The endpoints that are configured, this one among them.</param>
    public IReadOnlyList<string> FormerNamesOf(IEndpointOptions endpoint, IReadOnlyList<IEndpointOptions> all)
    {
        var address = EndpointName.AddressOf(endpoint);
        var known = _addresses.Where(note => note.Value.Address == address).ToList();
        if (all.Count(one => EndpointName.AddressOf(one) == address) > 1) return [];
        var names = known.Where(note => !note.Value.IsShared).Select(note => note.Key);
        // What an endpoint without a name left behind before names were noted.
        if (!_addresses.ContainsKey(address) && !known.Any(note => note.Value.IsShared)) names = names.Append(address);
        return [.. names.Except(all.Select(EndpointName.Of)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Whether an earlier configuration had the endpoint's address.</summary>
    public bool Knows(IEndpointOptions endpoint)
    {
        var address = EndpointName.AddressOf(endpoint);
        return _addresses.Values.Any(note => note.Address == address);
    }

    /// <summary>Notes what is in force now.</summary>
    public void Note(IReadOnlyList<IEndpointOptions> all)
    {
        foreach (var sharing in all.GroupBy(EndpointName.AddressOf, StringComparer.Ordinal))
        {
            // For good: which of them a name belonged to is not known later.
            var isShared = sharing.Count() > 1 || _addresses.Values.Contains((sharing.Key, true));
            foreach (var endpoint in sharing) Note(EndpointName.Of(endpoint), sharing.Key, isShared);
        }

        var gone = _addresses.Keys.Except(all.Select(EndpointName.Of)).ToList();
        foreach (var name in gone.Take(gone.Count - NamesMax))
        {
            _addresses.Remove(name);
            positions.Forget(KeyOf(name));
        }
    }

    private void Note(string name, string address, bool isShared)
    {
        if (_addresses.TryGetValue(name, out var known) && known == (address, isShared)) return;
        _addresses[name] = (address, isShared);
        // Nothing holds it back: it goes with the next commit.
        positions.Begin(new SourcePosition(KeyOf(name), isShared ? Shared : Alone, address)).Release();
    }

    private SourceKey KeyOf(string name) => new(component, KeyPrefix + name);
}
