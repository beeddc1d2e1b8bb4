using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Detects that a reload or restart replaced exactly one unnamed endpoint with exactly one other of the same
/// tenant and account. The new endpoint inherits the backlog. In any other case, the data could reach the wrong
/// readers.</summary>
/// <remarks>Stored as positions of the component.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class EndpointSuccession(string component, ISourcePositions positions)
{
    private const string KeyPrefix = "succession ";

    // Of a named endpoint, which has no successor. No hash of an account is this large.
    private const long NoAccount = long.MaxValue;

    // By name. The endpoints that are configured have no successor. Ahead of the spool by one commit at most.
    private Dictionary<string, (long Account, string Successor)> _notes = positions.List(component)
        .Where(note => note.Source.Key.StartsWith(KeyPrefix, StringComparison.Ordinal))
        .ToDictionary(note => note.Source.Key[KeyPrefix.Length..], note => (note.Offset, note.Context));

    /// <param name="endpoints">Those that are configured now. An account is null where it is unknown.</param>
    /// <returns>As <see cref="Lanes.DestinationSettings.Successors"/>.</returns>
    public Dictionary<string, string> Apply(IReadOnlyList<(IEndpointOptions Options, long? Account)> endpoints)
    {
        var next = new Dictionary<string, (long Account, string Successor)>();
        foreach (var (options, account) in endpoints)
            next[EndpointName.Of(options)] = (options.Name.Length > 0 ? NoAccount : account ?? NoAccount, "");
        var before = _notes.Where(note => note.Value.Successor.Length == 0).Select(note => note.Key).ToList();
        var successors = _notes.Where(note => note.Value.Successor.Length > 0 && !next.ContainsKey(note.Key))
            .Take(EndpointHistory.NamesMax).ToDictionary(note => note.Key, note => note.Value.Successor);
        if (before.Except(next.Keys).ToList() is [var removed]
            && endpoints.ExceptBy(before, one => EndpointName.Of(one.Options)).ToList() is [var added]
            && added.Account == _notes[removed].Account)
        {
            foreach (var name in successors.Keys.Where(name => successors[name] == removed).Append(removed).ToList())
                successors[name] = EndpointName.Of(added.Options);
        }

        successors = successors.Where(one => next.ContainsKey(one.Value)).ToDictionary();
        foreach (var (name, successor) in successors) next[name] = (0, successor);
        Store(next);
        return successors;
    }

    private void Store(Dictionary<string, (long Account, string Successor)> next)
    {
        foreach (var name in _notes.Keys.Except(next.Keys)) positions.Forget(new(component, KeyPrefix + name));
        foreach (var (name, note) in next.Where(one => _notes.GetValueOrDefault(one.Key) != one.Value))
            positions.Begin(new(new SourceKey(component, KeyPrefix + name), note.Account, note.Successor)).Release();
        _notes = next;
    }
}
