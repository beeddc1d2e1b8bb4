using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Search;

/// <summary>Adds the lines of the spool's backlog to a scan for patterns. Otherwise the lines of a recent burst would
/// be missed, because they have not reached a store yet, and a live sample sees only new lines.</summary>
/// <param name="copiedFrom">The time from which the local copy already has the backlog's lines, in Unix
/// nanoseconds.</param>
internal sealed class BacklogPatterns(ISpool spool, NodeDelivery delivery, PatternScan patterns, long copiedFrom)
{
    // The backlog is scanned only if a lane has a log storm, or a backlog of at least this compressed size and this
    // age. Otherwise a live sample shows the volume better.
    private const long BytesMin = 64 * 1024;
    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(2);

    public long Lines { get; private set; }

    /// <summary>The time of the oldest backlog line that was scanned, in Unix nanoseconds.</summary>
    public long Oldest { get; private set; } = long.MaxValue;

    public Task ReadAsync(CancellationToken cancel)
    {
        if (!delivery.Lanes.Any(IsLarge)) return Task.CompletedTask;

        var query = patterns.Query with { To = Math.Min(patterns.Query.To, copiedFrom) };
        var labelSets = new LabelSets();
        var isNew = SeenLines.CreateFilter(delivery);
        var tenant = "";
        var scan = new PushScan(query, labelSets, cancel)
        {
            Visit = (stream, timestamp, level, metadata, line) =>
            {
                if (isNew?.Invoke(tenant, stream, timestamp, line) == false) return;
                Lines++;
                Oldest = Math.Min(Oldest, timestamp);
                patterns.Visit(stream, timestamp, level, metadata, line);
            },
        };
        return new SpoolSearch(spool, delivery, labelSets, query.Tenant, query.Overlaps, (body, origin) =>
        {
            tenant = origin.Tenant;
            if (origin.State == LineState.Waiting) scan.Read(body.Span);
        }).ReadAsync(isForward: true, cancel);
    }

    private bool IsLarge(LaneStatus lane)
    {
        var (destination, _, tenant, _) = lane.Lane;
        var wanted = patterns.Query.Tenant;
        if (!LogFragments.HasLines(destination)) return false;
        if (wanted is not null && wanted != LogFragments.TenantOf(delivery, destination, tenant)) return false;
        return lane.Storms.Count > 0 || (lane.BacklogBytes >= BytesMin && lane.OldestAge >= AgeMin);
    }
}
