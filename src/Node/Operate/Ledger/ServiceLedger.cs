using System.Text;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.Operate.Requests;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Ledger;

/// <summary>Computes one node's ledger by service, for one request. The lines and bytes come from the spool's counts of
/// streams, whose hours are those of the timestamps, as in Loki's queries. The backlog and the dead letters are read
/// from the spool, and all other lines count as delivered.</summary>
internal sealed class ServiceLedger(NodeSelf self, ISpool spool, NodeDelivery delivery, LedgerScope scope)
{
    /// <summary>The key of the row for the streams that the spool has no room to count individually.</summary>
    public const string OthersKey = "(other services)";

    private readonly LabelSets _labelSets = new();
    private readonly Dictionary<StreamKey, LineVolume> _waiting = [];
    private readonly Dictionary<StreamKey, LineVolume> _rejected = [];
    private readonly List<string> _gaps = [];
    private long _unsizedLines;

    /// <summary>Messages that say in which ways the rows are inexact.</summary>
    public IReadOnlyList<string> Gaps => _gaps;

    /// <param name="ledger">The node's ledger rows of the same scope.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task<IReadOnlyList<LedgerBalance>> ReadAsync(
        DateTimeOffset since, IEnumerable<LedgerRow> ledger, CancellationToken cancel)
    {
        var period = new HourPeriod(since, scope.Until);
        var counts = await spool.CountStreamsAsync(period.FirstHour, cancel);
        await ReadUndeliveredAsync(period, cancel);
        List<LedgerBalance> rows = [];
        foreach (var stream in counts.Streams)
        {
            if (scope.Tenants is not null && scope.Tenants.Find(stream.Destination, stream.Tenant) is null) continue;
            var labels = PushDecoder.ParseLabels(stream.Labels, _labelSets);
            var service = labels is null ? ServiceName.Unknown : ServiceName.OfErrors(labels);
            var tenant = LogFragments.TenantOf(delivery, stream.Destination, stream.Tenant);
            var key = new StreamKey(tenant, stream.Labels);
            if (Sum(stream.Hours, period) is { Lines: > 0 } read)
                rows.Add(Settle(read, key) with { Key = service, Destination = stream.Destination });
        }

        var others = Sum(counts.OtherHours ?? [], period);
        if (others.Lines > 0 && scope.Tenants is null)
            rows.Add(new LedgerBalance { Key = OthersKey, Node = self.Id, Read = others, Delivered = others });
        else if (others.Lines > 0)
            _gaps.Add($"node {self.Name} had more streams than it can count by tenant, and leaves their lines out");
        AddGaps([.. ledger.Where(row => FragmentKinds.Of(row.Note.Destination) == FragmentKind.LokiPush)]);
        return LedgerView.Group(rows);
    }

    /// <summary>Takes up to <paramref name="most"/> out of the stream's undelivered lines. Several destinations can
    /// have the same stream, and each takes its share.</summary>
    private static LineVolume Take(Dictionary<StreamKey, LineVolume> undelivered, StreamKey key, LineVolume most)
    {
        if (!undelivered.TryGetValue(key, out var found)) return default;
        var taken = new LineVolume(Math.Min(found.Lines, most.Lines), Math.Min(found.Bytes, most.Bytes));
        undelivered[key] = found - taken;
        return taken;
    }

    private static bool Contains(HourPeriod period, int hour) => hour >= period.FirstHour && !period.EndsBy(hour);

    private LineVolume Sum(IEnumerable<CountedHour> hours, HourPeriod period)
    {
        var sum = default(LineVolume);
        foreach (var hour in hours.Where(hour => Contains(period, hour.Hour)))
        {
            sum += new LineVolume(hour.Entries, hour.LineBytes ?? 0);
            if (hour.LineBytes is null) _unsizedLines += hour.Entries;
        }

        return sum;
    }

    private LedgerBalance Settle(LineVolume read, StreamKey key)
    {
        var waiting = Take(_waiting, key, read);
        var rejected = Take(_rejected, key, read - waiting);
        return new LedgerBalance
        {
            Node = self.Id, Read = read, Waiting = waiting, DeadLetters = rejected,
            Delivered = read - waiting - rejected,
        };
    }

    private async Task ReadUndeliveredAsync(HourPeriod period, CancellationToken cancel)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        late.CancelAfter(MembershipLimits.AnswerWithin / 2);
        var search = new SpoolSearch(spool, delivery, _labelSets, tenant: null, Overlaps, Count);
        try
        {
            await search.ReadAsync(isForward: true, late.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or PushException)
        {
            cancel.ThrowIfCancellationRequested();
            _gaps.Add($"node {self.Name} could not read its whole backlog in time, and counts the rest as delivered");
        }

        bool Overlaps(long oldest, long newest) =>
            StreamCount.HourOf(newest) >= period.FirstHour && !period.EndsBy(StreamCount.HourOf(oldest));

        void Count(ReadOnlyMemory<byte> body, LineOrigin origin)
        {
            late.Token.ThrowIfCancellationRequested();
            var undelivered = origin.State == LineState.Waiting ? _waiting : _rejected;
            var reader = new PushRequestReader(LogFragments.Unpack(body.Span));
            for (var token = reader.Read(); token == PushToken.Stream;)
            {
                var key = new StreamKey(origin.Tenant, Encoding.UTF8.GetString(reader.Labels));
                var sum = undelivered.GetValueOrDefault(key);
                for (token = reader.Read(); token == PushToken.Entry; token = reader.Read())
                {
                    if (Contains(period, StreamCount.HourOf(reader.Timestamp)))
                        sum += new LineVolume(1, reader.Line.Length);
                }

                undelivered[key] = sum;
            }
        }
    }

    private void AddGaps(List<LedgerRow> ledger)
    {
        var total = LedgerView.Sum(LedgerView.Of(ledger, LedgerGrouping.Node, self.Id));
        var deleted = total.Discarded.Lines + total.Dropped
            .Where(drop => drop.Reason is DropReason.BacklogFull or DropReason.TooOld).Sum(drop => drop.Lines);
        if (deleted > 0)
        {
            _gaps.Add($"node {self.Name} has discarded or dropped {Amount.Of(deleted, "line")} from its backlog; "
                + "their services are unknown, so they count as delivered");
        }

        if (total.HandedOver.Lines > 0)
            _gaps.Add($"node {self.Name} counts all lines that the broker has accepted as delivered");
        if (_unsizedLines > 0)
        {
            _gaps.Add($"the bytes of {Amount.Of(_unsizedLines, "line")} of node {self.Name} are not included, "
                + "because they are from the hours up to its upgrade");
        }
    }

    /// <param name="Tenant">As <see cref="LogFragments.TenantOf"/> gives it.</param>
    private readonly record struct StreamKey(string Tenant, string Labels);
}
