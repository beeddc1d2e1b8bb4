using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Decides whether a new endpoint inherits the backlog of an unnamed endpoint that a reload or restart has
/// removed.</summary>
/// <remarks>
/// <para>It does if exactly one endpoint was removed and exactly one was added, and both have the same tenant and
/// account (see <see cref="EndpointAccount"/>).</para>
/// <para>It also does if an endpoint has got its first <c>tenant_id</c>. Its account must then be otherwise the same,
/// unless the endpoint sends only the tenants that have an entry.</para>
/// <para>In any other case, the data could reach the wrong readers. The state is stored as source positions of the
/// component, because positions are durable.</para>
/// </remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class EndpointSuccession(string component, ISourcePositions positions)
{
    private const string KeyPrefix = "succession ";

    // The account value of a named endpoint, which never has a successor. No account hash is this large.
    private const long NoAccount = long.MaxValue;

    // The account hash and the successor of each endpoint name. Configured endpoints have an empty successor.
    private Dictionary<string, (long Account, string Successor)> _notes = positions.List(component)
        .Where(note => note.Source.Key.StartsWith(KeyPrefix, StringComparison.Ordinal))
        .ToDictionary(note => note.Source.Key[KeyPrefix.Length..], note => (note.Offset, note.Context));

    /// <param name="endpoints">The endpoints that are configured now, each with its account hash, or null if that is
    /// unknown.</param>
    /// <param name="holding">The configured endpoints that send only the tenants that have an entry.</param>
    /// <param name="getTenantlessAccount">Returns the account hash that an endpoint would have without its
    /// tenant.</param>
    /// <returns>The value for <see cref="Lanes.DestinationSettings.Successors"/>.</returns>
    public Dictionary<string, string> Apply(
        IReadOnlyList<(IEndpointOptions Options, long? Account)> endpoints, IEnumerable<IEndpointOptions> holding,
        Func<IEndpointOptions, long?> getTenantlessAccount)
    {
        var next = new Dictionary<string, (long Account, string Successor)>();
        foreach (var (options, account) in endpoints)
            next[EndpointName.Of(options)] = (options.Name.Length > 0 ? NoAccount : account ?? NoAccount, "");
        var before = _notes.Where(note => note.Value.Successor.Length == 0).Select(note => note.Key).ToList();
        var successors = _notes.Where(note => note.Value.Successor.Length > 0 && !next.ContainsKey(note.Key))
            .Take(EndpointHistory.NamesMax).ToDictionary(note => note.Key, note => note.Value.Successor);
        var removed = before.Except(next.Keys).ToList();
        var added = endpoints.ExceptBy(before, one => EndpointName.Of(one.Options)).ToList();
        if (removed is [var former] && added is [var only] && only.Account == _notes[former].Account)
            Succeed(former, only.Options);
        foreach (var same in added.Select(one => one.Options).GroupBy(EndpointName.GetAddressWithoutTenant))
        {
            if (!removed.Contains(same.Key) || same.ToList() is not [{ TenantId.Length: > 0 } adopting]) continue;
            var isSameAccount = getTenantlessAccount(adopting) == _notes[same.Key].Account;
            if (isSameAccount || holding.Contains(adopting)) Succeed(same.Key, adopting);
        }

        successors = successors.Where(one => next.ContainsKey(one.Value)).ToDictionary();
        foreach (var (name, successor) in successors) next[name] = (0, successor);
        Store(next);
        return successors;

        void Succeed(string gone, IEndpointOptions heir)
        {
            foreach (var name in successors.Keys.Where(name => successors[name] == gone).Append(gone).ToList())
                successors[name] = EndpointName.Of(heir);
        }
    }

    private void Store(Dictionary<string, (long Account, string Successor)> next)
    {
        foreach (var name in _notes.Keys.Except(next.Keys)) positions.Forget(new(component, KeyPrefix + name));
        foreach (var (name, note) in next.Where(one => _notes.GetValueOrDefault(one.Key) != one.Value))
            positions.Begin(new(new SourceKey(component, KeyPrefix + name), note.Account, note.Successor)).Release();
        _notes = next;
    }
}
