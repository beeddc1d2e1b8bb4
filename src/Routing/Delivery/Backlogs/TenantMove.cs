using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <param name="HasMore">The time ran out before all fragments were moved.</param>
/// <param name="Error">Why the move was rejected or failed, with the remedy; null if it succeeded.</param>
internal sealed record TenantMoveResult(long Entries, bool HasMore, string? Error);

/// <summary>An operator's request to give the backlog of a held lane to another tenant.</summary>
/// <param name="Lane">The held lane. It stands for all partitions of its endpoint and tenant.</param>
/// <param name="MinAge">Fragments that were stored more recently stay in the lane.</param>
/// <seealso href="docs/decisions/0077-tenant-moves.md"/>
internal sealed record TenantMove(LaneKey Lane, string Tenant, TimeSpan MinAge = default)
{
    // The size limit of one transaction, which has to fit in the reserve of the smallest spool.
    private const long ReplaceBytesMax = 512 * 1024;
    private const int ReplaceFragmentsMax = 256;

    /// <summary>The tenants that the host's token allows; empty for all.</summary>
    public IReadOnlyCollection<string> Allowed { get; init; } = [];

    /// <summary>Whether a moved fragment keeps its endpoints, because the destination's endpoints receive different
    /// data.</summary>
    public bool KeepsEndpoints { get; init; }

    /// <summary>Whether a lane may share fragments with <see cref="Lane"/>.</summary>
    public bool Affects(LaneKey lane) => lane.Destination == Lane.Destination && lane.Tenant == Lane.Tenant;

    /// <returns>Null if the move is allowed.</returns>
    public string? FindObstacle(IReadOnlyList<EndpointRoute> routes, IEnumerable<LaneKey> backlogged)
    {
        var own = routes.FirstOrDefault(route => route.Name == Lane.Endpoint);
        var isForbidden = Lane.Tenant.Length > 0 && !IsAllowed(Lane.Tenant);
        if (backlogged.Where(Affects).Any(lane =>
            lane.Endpoint != LaneKey.Unrouted && routes.All(route => route.Name != lane.Endpoint)))
        {
            return "the tenant has a backlog for an endpoint that is not configured: first move it to another "
                + "endpoint or discard it (see `weir lanes`)";
        }

        if (!isForbidden && own?.GetRule(Lane.Tenant) == TenantRule.Send)
        {
            return "the lane is not held: only data that its endpoint has no tenant entry for can change its tenant. "
                + "To hold it, give the endpoint a tenant block for each valid tenant, and run `weir reload`";
        }

        if (!isForbidden && routes.Any(route => route.HasEntry(Lane.Tenant)))
        {
            return "another endpoint has an entry for the lane's tenant, so the tenant is not mistyped: add an entry "
                + "to this endpoint too, or set other_tenants = \"skip\"";
        }

        if (!IsAllowed(Tenant))
        {
            return $"its join token does not allow the tenant \"{Tenant}\": choose {string.Join(" or ", Allowed)}, or "
                + "join it again with a token from `weir cluster token --tenant`";
        }

        return own?.GetRule(Tenant) == TenantRule.Hold || routes.All(route => route.GetRule(Tenant) != TenantRule.Send)
            ? $"the tenant \"{Tenant}\" would be held too: check its spelling, or add a tenant entry for it" : null;
    }

    /// <summary>Copies the next fragments of some lanes for the new tenant. They keep their order in the spool, so that
    /// streams stay in order across lanes.</summary>
    /// <returns>The fragments for one transaction; empty when none are left.</returns>
    public async ValueTask<List<Fragment>> ReadReplacementsAsync(
        ISpool spool, List<LaneBacklog> backlogs, long afterId, DateTimeOffset storedBy, CancellationToken cancel)
    {
        var read = new List<Fragment>();
        var completeTo = long.MaxValue;
        foreach (var backlog in backlogs)
        {
            var next = await spool.ReadWholeAsync(
                backlog.Lane, afterId, ReplaceFragmentsMax, ReplaceBytesMax / backlogs.Count, cancel);
            read.AddRange(next);
            if (next.Count > 0 && next[^1].Id < backlog.LastId) completeTo = Math.Min(completeTo, next[^1].Id);
            else completeTo = Math.Min(completeTo, backlogs.Max(one => one.LastId));
        }

        var copies = new List<Fragment>();
        var bytes = 0L;
        foreach (var fragment in read.OrderBy(one => one.Id).Take(ReplaceFragmentsMax))
        {
            bytes += fragment.Body.Length;
            if (fragment.Id > completeTo || fragment.StoredAt > storedBy) break;
            if (copies.Count > 0 && bytes > ReplaceBytesMax) break;
            copies.Add(CreateReplacement(fragment, Lane with { Partition = fragment.Key.Partition }));
        }

        foreach (var fragment in read) fragment.Release();
        return copies;
    }

    /// <summary>Copies a fragment for the new tenant. Storing the copy deletes the original.</summary>
    public Fragment CreateReplacement(Fragment original, LaneKey lane) => new(
        new FragmentKey(lane.Destination, Tenant, GetSharedPartition(lane)),
        KeepsEndpoints ? original.Endpoints : [LaneKey.Unrouted], original.Facts, original.Body.ToArray())
    {
        ReplacedId = original.Id, Account = original.Account, Streams = CountStreams(original),
        KeepsEndpoints = KeepsEndpoints,
    };

    /// <summary>Returns the partition of the shared lane, even for a fragment from a side lane or from the lane of a
    /// stream that kept failing (a set-aside lane). Under the new tenant, the streams have no such lanes.</summary>
    private static int GetSharedPartition(LaneKey lane) =>
        lane.IsSetAside ? lane.Origin.Partition : PartitionNumber.WithSide(lane.Partition, 0);

    private bool IsAllowed(string tenant) => Allowed.Count == 0 || Allowed.Contains(tenant);

    /// <summary>Recomputes the counts for audits, which the spool does not keep per fragment.</summary>
    private static StreamCount[] CountStreams(Fragment fragment)
    {
        if (FragmentKinds.Of(fragment.Key.Destination) != FragmentKind.LokiPush) return [];
        var request = new byte[fragment.Facts.UncompressedLength];
        if (!SnappyDecoder.TryDecompress(fragment.Body.Span, request, out _)) return [];
        var (tally, labels, sets) = (new StreamTally(), new List<Label>(), new LabelSets());
        var reader = new PushRequestReader(request);
        var isValid = false;
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Stream)
            {
                isValid = LabelText.TryParse(reader.Labels, labels, out _);
                if (isValid) tally.Begin(sets.Of(CollectionsMarshal.AsSpan(labels)));
            }
            else if (isValid) tally.Add(reader.Timestamp, reader.Line.Length);
        }

        return tally.Take();
    }
}
