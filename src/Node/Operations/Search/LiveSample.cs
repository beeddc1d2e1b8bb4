using System.Text;
using System.Threading.Channels;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operations.Search;

/// <summary>Reads the lines that a node commits to its spool during a few seconds. Delivery never waits for it: a
/// fragment that finds the queue full is skipped, and the result is scaled up.</summary>
internal sealed class LiveSample(NodeDelivery delivery, LineQuery query, TimeProvider time)
{
    /// <summary>Compressed bytes that wait to be read.</summary>
    private const int QueuedBytesMax = 8 << 20;

    /// <summary>Guards the listeners of <see cref="NodeDelivery.Stored"/>: samples may overlap.</summary>
    private static readonly Lock Listeners = new();

    private readonly Channel<Copy> _queue = Channel.CreateUnbounded<Copy>(new() { SingleReader = true });
    private int _queuedBytes;
    private long _skipped;
    private long _read;

    /// <summary>Lines that were sent for each line that was read.</summary>
    public double Scale => _read == 0 ? 1 : 1 + (double)Interlocked.Read(ref _skipped) / _read;

    public async Task ReadAsync(TimeSpan duration, LineVisitor visit, CancellationToken cancel)
    {
        var (labelSets, seen, tenant) = (new LabelSets(), new SeenLines(), 0UL);
        var scan = new PushScan(query with { From = long.MinValue, To = long.MaxValue }, labelSets, cancel)
        {
            Visit = visit,
            // A line that goes to two destinations counts once, as in the local copy.
            IsCounted = delivery.Destinations.Count(one => LogFragments.HasLines(one.Id)) > 1
                ? (stream, timestamp, line) => seen.TryAdd(stream.Hash ^ tenant, timestamp, line) : null,
        };
        await using var end = time.CreateTimer(
            _ => _queue.Writer.TryComplete(), null, duration, Timeout.InfiniteTimeSpan);
        lock (Listeners) delivery.Stored += Enqueue;
        try
        {
            await foreach (var copy in _queue.Reader.ReadAllAsync(cancel))
            {
                tenant = TableHash.Of(Encoding.UTF8.GetBytes(copy.Tenant), 0);
                scan.Read(LogFragments.ToPush(copy.Destination, copy.Body, copy.Facts.TimestampMax, labelSets).Span);
                _read += copy.Facts.Entries;
                Interlocked.Add(ref _queuedBytes, -copy.Body.Length);
            }
        }
        finally
        {
            lock (Listeners) delivery.Stored -= Enqueue;
        }
    }

    /// <summary>Runs on the committer's loop, so it only copies the bytes.</summary>
    private void Enqueue(Fragment fragment)
    {
        var destination = fragment.Key.Destination;
        if (!LogFragments.HasLines(destination)) return;
        var tenant = LogFragments.TenantOf(delivery, destination, fragment.Key.Tenant);
        if ((query.Tenant ?? tenant) != tenant) return;
        if (Volatile.Read(ref _queuedBytes) >= QueuedBytesMax) Interlocked.Add(ref _skipped, fragment.Facts.Entries);
        else if (_queue.Writer.TryWrite(new Copy(destination, tenant, fragment.Facts, fragment.Body.ToArray())))
            Interlocked.Add(ref _queuedBytes, fragment.Body.Length);
    }

    private sealed record Copy(string Destination, string Tenant, FragmentFacts Facts, byte[] Body);
}
