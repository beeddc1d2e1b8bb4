using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Search;

/// <summary>Reads the spool's backlog and dead letters for one search, without removing them.</summary>
/// <param name="wants">Whether lines between these two times are wanted.</param>
/// <param name="scan">Receives each fragment as a Snappy block of a push request. It must not keep the memory.</param>
internal sealed class SpoolSearch(
    ISpool spool, NodeDelivery delivery, LabelSets labelSets, string? tenant, Func<long, long, bool> wants,
    Action<ReadOnlyMemory<byte>, LineOrigin> scan)
{
    private const int FragmentsMax = 256;
    private const int LettersMax = 16;
    private const int BytesMax = 1 << 20;

    /// <exception cref="IOException">The disk failed.</exception>
    public async Task ReadAsync(bool isForward, CancellationToken cancel)
    {
        var backlogs = (await spool.ListBacklogsAsync(cancel)).Where(one => TenantOf(one.Lane) is not null);
        // The lanes of a destination's endpoints share the same fragments, so read each only once.
        foreach (var lanes in backlogs.GroupBy(one => one.Lane with { Endpoint = "" }))
        {
            HashSet<long>? seen = lanes.Count() > 1 ? [] : null;
            foreach (var backlog in lanes) await ReadLaneAsync(backlog, isForward, seen, cancel);
        }

        for (var after = 0L; await spool.ListDeadLettersAsync(after, LettersMax, cancel) is [.., var last] letters;)
        {
            foreach (var (id, letter) in letters)
                if (TenantOf(letter.Lane) is { } of && !letter.Body.IsEmpty)
                    Scan(letter.Lane, letter.Facts, letter.Body, new LineOrigin(of, id, LineState.Refused));
            after = last.Id;
        }
    }

    /// <summary>Reads one lane's backlog. The spool can only be read forwards, so a backward search reads ranges of
    /// doubling size, starting at the end.</summary>
    private async Task ReadLaneAsync(LaneBacklog backlog, bool isForward, HashSet<long>? seen, CancellationToken cancel)
    {
        var (first, last) = (backlog.FirstId, backlog.LastId);
        for (var length = isForward ? long.MaxValue / 2 : BytesMax; last >= first; length *= 2)
        {
            var start = last - Math.Min(length, last - first);
            await ReadRangeAsync(backlog.Lane, start, last, seen, cancel);
            last = start - 1;
        }
    }

    private async Task ReadRangeAsync(
        LaneKey lane, long first, long last, HashSet<long>? seen, CancellationToken cancel)
    {
        var of = TenantOf(lane) ?? "";
        for (var after = first - 1; after < last;)
        {
            var fragments = await spool.ReadAsync(lane, after, FragmentsMax, BytesMax, cancel);
            after = fragments.Count > 0 ? fragments[^1].Id : last;
            try
            {
                foreach (var one in fragments)
                    if (one.Id <= last && seen?.Add(one.Id) != false)
                        Scan(lane, one.Facts, one.Body, new LineOrigin(of, one.Id, LineState.Waiting));
            }
            finally
            {
                foreach (var one in fragments) one.Release();
            }
        }
    }

    private void Scan(LaneKey lane, FragmentFacts facts, ReadOnlyMemory<byte> body, LineOrigin origin)
    {
        if (wants(facts.TimestampMin, facts.TimestampMax))
            scan(LogFragments.ToPush(lane.Destination, body, facts.TimestampMax, labelSets), origin);
    }

    /// <returns>The lane's tenant, or null if the lane has no log lines or belongs to another tenant than
    /// requested.</returns>
    private string? TenantOf(LaneKey lane) => LogFragments.HasLines(lane.Destination)
        && LogFragments.TenantOf(delivery, lane.Destination, lane.Tenant) is var own && (tenant ?? own) == own
            ? own : null;
}
