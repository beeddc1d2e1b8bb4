using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Remembers the address of each endpoint name across restarts. A backlog under a name that is no longer
/// configured then goes to the endpoint that has the same address now.</summary>
/// <remarks>The names are stored as source positions of the component, because positions are durable. If two named
/// endpoints shared an address, neither name's backlog is inherited.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class EndpointHistory(string component, ISourcePositions positions)
{
    /// <summary>The most names that are remembered for a destination, in addition to the configured ones.</summary>
    public const int NamesMax = 256;

    private const string KeyPrefix = "endpoint ";
    private const long Alone = 0;
    private const long Shared = 1;

    // The address of each endpoint name, and whether several endpoints have shared it.
    private readonly Dictionary<string, (string Address, bool IsShared)> _addresses = positions.List(component)
        .Where(note => note.Source.Key.StartsWith(KeyPrefix, StringComparison.Ordinal))
        .ToDictionary(note => note.Source.Key[KeyPrefix.Length..], note => (note.Context, note.Offset == Shared));

    /// <summary>Lists the former names of an endpoint, under which it may still have a backlog.</summary>
    /// <param name="all">All configured endpoints, including this one.</param>
    public IReadOnlyList<string> FormerNamesOf(IEndpointOptions endpoint, IReadOnlyList<IEndpointOptions> all)
    {
        var address = EndpointName.AddressOf(endpoint);
        var known = _addresses.Where(note => note.Value.Address == address).ToList();
        if (all.Count(one => EndpointName.AddressOf(one) == address) > 1) return [];
        var names = known.Where(note => !note.Value.IsShared).Select(note => note.Key);
        // An unnamed endpoint may have left a backlog under its address before names were recorded.
        if (!_addresses.ContainsKey(address) && !known.Any(note => note.Value.IsShared)) names = names.Append(address);
        return [.. names.Except(all.Select(EndpointName.Of)).Order(StringComparer.Ordinal)];
    }

    /// <summary>Records the names and addresses of the endpoints that are configured now.</summary>
    public void Note(IReadOnlyList<IEndpointOptions> all)
    {
        foreach (var sharing in all.GroupBy(EndpointName.AddressOf, StringComparer.Ordinal))
        {
            // Once endpoints have shared an address, it stays marked as shared: their old names cannot be told apart.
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
        // Releasing the checkpoint at once stores the position with the next commit.
        positions.Begin(new SourcePosition(KeyOf(name), isShared ? Shared : Alone, address)).Release();
    }

    private SourceKey KeyOf(string name) => new(component, KeyPrefix + name);
}
