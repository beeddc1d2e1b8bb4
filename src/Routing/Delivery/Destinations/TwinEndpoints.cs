using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Gives unique names to unnamed endpoints that have the same URL and tenant. The names are <c>ADDRESS</c>,
/// <c>ADDRESS#2</c> and so on, in file order. Each endpoint keeps its name when the order changes, so that its backlog
/// is not sent with another endpoint's credentials.</summary>
/// <remarks>Each name is stored with a 32-bit hash of its credentials, as a source position of the component.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class TwinEndpoints(string component, ISourcePositions positions)
{
    private const string KeyPrefix = "twin ";

    private readonly Dictionary<string, (string Address, long Hash)> _noted = positions.List(component)
        .Where(note => note.Source.Key.StartsWith(KeyPrefix, StringComparison.Ordinal))
        .ToDictionary(note => note.Source.Key[KeyPrefix.Length..], note => (note.Context, note.Offset));

    /// <param name="clientOf">Returns the headers and HTTP settings with which an endpoint authenticates.</param>
    /// <param name="named">Returns a copy of an endpoint with the given name.</param>
    /// <returns>The endpoints in their original order, each with a unique name.</returns>
    public T[] Name<T>(
        IReadOnlyList<T> all, Func<T, (IReadOnlyDictionary<string, string> Headers, HttpClientOptions Http)> clientOf,
        Func<T, string, T> named)
        where T : IEndpointOptions
    {
        var taken = all.Select(one => one.Name).Where(name => name.Length > 0).ToHashSet(StringComparer.Ordinal);
        var unnamed = all.Index().Where(one => one.Item.Name.Length == 0).Select(one =>
            (Place: one.Index, Key: (Address: EndpointName.AddressOf(one.Item), HashOf(one.Item, clientOf(one.Item)))))
            .ToList();
        var names = new string?[all.Count];
        foreach (var (place, key) in unnamed)
        {
            names[place] = _noted.Where(note => note.Value == key).Select(note => note.Key)
                .Order(StringComparer.Ordinal).FirstOrDefault(taken.Add);
        }

        T[] result = [.. all];
        foreach (var (place, key) in unnamed)
        {
            var name = names[place] ?? Enumerable.Range(1, all.Count)
                .Select(number => number == 1 ? key.Address : $"{key.Address}#{number}").First(taken.Add);
            if (name != key.Address) result[place] = named(all[place], name);
            if (_noted.ContainsKey(name) || unnamed.Count(other => other.Key.Address == key.Address) > 1)
                Note(name, key);
        }

        return result;
    }

    private void Note(string name, (string Address, long Hash) key)
    {
        if (_noted.TryGetValue(name, out var known) && known == key) return;
        _noted[name] = key;
        positions.Begin(new SourcePosition(new SourceKey(component, KeyPrefix + name), key.Hash, key.Address))
            .Release();
    }

    private static long HashOf(
        IEndpointOptions endpoint, (IReadOnlyDictionary<string, string> Headers, HttpClientOptions Http) client) =>
        EndpointAccount.Hash(endpoint.Url, client.Headers, client.Http);
}
