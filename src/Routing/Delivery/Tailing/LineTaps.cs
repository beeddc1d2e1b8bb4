using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Delivery.Tailing;

/// <summary>Sends the lines of a live tail to the node that requested them.</summary>
/// <returns>False if the lines certainly did not arrive.</returns>
public delegate ValueTask<bool> SendTailLines(string asker, TailLines lines, CancellationToken cancel);

/// <summary>The live tails that are open on this node. A tail stays open while its requester renews it, and never
/// blocks the delivery path.</summary>
public sealed class LineTaps(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Signal _opened = new();
    private readonly List<(string Asker, TailLines Message)> _refusals = [];
    private LineTap[]? _open;

    /// <summary>The open tails; null if there are none, in which case this read is the only cost per batch.</summary>
    internal LineTap[]? Open => Volatile.Read(ref _open);

    /// <summary>Counts lines for alert rules. It sees the same lines as the tails.</summary>
    internal LineCounting Counting { get; } = new(time);

    internal ServiceSources Sources { get; } = new();

    /// <summary>Opens or renews a tail. If the request is rejected, the reason is sent to the requester.</summary>
    public void Take(string asker, TailOrder order)
    {
        var life = TimeSpan.FromMilliseconds(Math.Clamp(
            order.ExpiresAfterMs, 0, (long)TailLimits.OrderLife.TotalMilliseconds));
        var expiresAt = time.GetTimestamp() + (long)(life.TotalSeconds * time.TimestampFrequency);
        lock (_gate)
        {
            if (Array.Find(_open ?? [], tap => tap.Asker == asker && tap.Id == order.Id) is { } known)
            {
                known.ExpiresAt = expiresAt;
                return;
            }

            var refused = TryOpen(asker, order, expiresAt);
            if (refused.Length > 0 && _refusals.Count < TailLimits.OrdersMax)
                _refusals.Add((asker, new TailLines { Id = order.Id, Refused = refused }));
        }

        _opened.Set();
    }

    public void Close(string asker, ulong id)
    {
        lock (_gate) Keep(tap => tap.Asker != asker || tap.Id != id);
    }

    /// <summary>Periodically sends each tail's matching lines to its requester, until it is cancelled.</summary>
    public async Task RunAsync(SendTailLines send, CancellationToken cancel)
    {
        while (true)
        {
            if (Open is null) await _opened.WaitAsync(cancel);
            await RefuseAsync(send, cancel);
            await Task.Delay(TailLimits.SendEvery, time, cancel);
            foreach (var tap in Open ?? [])
            {
                if (tap.Take() is not { } taken) continue;
                var lost = taken.Lost + taken.Lines.Count;
                if (!await send(tap.Asker, taken, cancel)) tap.Lost(lost);
            }

            var now = time.GetTimestamp();
            lock (_gate) Keep(tap => tap.ExpiresAt > now);
        }
    }

    /// <summary>Passes a batch to the open tails. The batch's entries must have their final labels.</summary>
    /// <param name="tenants">Returns the tenant for a value of <paramref name="targetOf"/>.</param>
    /// <param name="targetOf">For each entry, the index of the fragment builder that gets it; -1 if the entry is
    /// dropped.</param>
    internal static void Show(
        LineTap[] taps, LogBatch batch, string destination, ReadOnlySpan<int> targetOf, Func<int, string> tenants)
    {
        foreach (var tap in taps)
        {
            FilterMatcher? matcher = null;
            for (int start = 0, end; start < batch.Count; start = end)
            {
                end = FindEndOfRun(batch, targetOf, start);
                if (targetOf[start] < 0) continue;
                var tenant = tenants(targetOf[start]);
                if (tap.Tenants?.Contains(tenant) != false)
                    tap.Show(destination, tenant, batch, batch.Entries[start..end], ref matcher);
            }
        }
    }

    /// <returns>The index of the next line with other labels, another target or another source.</returns>
    private static int FindEndOfRun(LogBatch batch, ReadOnlySpan<int> targetOf, int start)
    {
        var source = EntrySource.GetKey(batch.Metadata(batch[start]));
        var end = start + 1;
        while (end < batch.Count && ReferenceEquals(batch[end].Labels, batch[start].Labels)
            && targetOf[end] == targetOf[start] && EntrySource.GetKey(batch.Metadata(batch[end])) == source) end++;
        return end;
    }

    private async ValueTask RefuseAsync(SendTailLines send, CancellationToken cancel)
    {
        (string Asker, TailLines Message)[] refusals;
        lock (_gate)
        {
            refusals = [.. _refusals];
            _refusals.Clear();
        }

        foreach (var (asker, message) in refusals)
            await send(asker, message, cancel);
    }

    /// <summary>Opens a tail. Call it under the lock.</summary>
    /// <returns>Why the tail was rejected; empty if it was opened.</returns>
    private string TryOpen(string asker, TailOrder order, long expiresAt)
    {
        var open = _open ?? [];
        if (open.Length >= TailLimits.OrdersMax) return $"this node already has {TailLimits.OrdersMax} live tails";
        if (order.Query.Length > TailLimits.QueryLengthMax)
            return $"the query has more than {TailLimits.QueryLengthMax} characters";
        try
        {
            var parsed = LogFilter.ParseTail(order.Query);
            var tap = new LineTap(asker, order.Id, parsed, order.LinesPerSecond, order.ReadsEntries)
            {
                ExpiresAt = expiresAt, Tenants = order.Tenants.Count > 0 ? [.. order.Tenants] : null,
            };
            Volatile.Write(ref _open, [.. open, tap]);
            return "";
        }
        catch (LogQlException malformed)
        {
            return malformed.Message;
        }
    }

    private void Keep(Predicate<LineTap> which)
    {
        if (_open is null || Array.TrueForAll(_open, which)) return;
        var kept = Array.FindAll(_open, which);
        Volatile.Write(ref _open, kept.Length > 0 ? kept : null);
    }
}
