using System.Threading.Channels;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Search;

/// <summary>Reads the lines that a node commits to its spool during a few seconds. Delivery never waits for it: a
/// fragment that finds the queue full is skipped, and the result is scaled up.</summary>
internal sealed class LiveSample(NodeDelivery delivery, LineQuery query, TimeProvider time)
{
    /// <summary>The limit on the compressed bytes in the queue.</summary>
    private const int QueuedBytesMax = 8 << 20;

    /// <summary>Guards the listeners of <see cref="NodeDelivery.Stored"/>: samples may overlap.</summary>
    private static readonly Lock Listeners = new();

    private readonly Channel<Copy> _queue = Channel.CreateUnbounded<Copy>(new() { SingleReader = true });
    private readonly LineQuery _query = query with { From = long.MinValue, To = long.MaxValue };
    private readonly LabelSets _labelSets = new();
    private int _queuedBytes;
    private long _skipped;
    private long _read;

    /// <summary>The factor that compensates for skipped fragments: lines sent divided by lines read.</summary>
    public double Scale => _read == 0 ? 1 : 1 + (double)Interlocked.Read(ref _skipped) / _read;

    public Task ReadAsync(TimeSpan duration, LineVisitor visit, CancellationToken cancel)
    {
        var isCounted = SeenLines.CreateFilter(delivery);
        var tenant = "";
        var scan = new PushScan(_query, _labelSets, cancel)
        {
            Visit = visit,
            IsCounted = isCounted is null
                ? null : (stream, timestamp, line) => isCounted(tenant, stream, timestamp, line),
        };
        return SampleAsync(duration, (body, ofBody) =>
        {
            tenant = ofBody;
            scan.Read(body.Span);
        }, cancel);
    }

    public async Task ReadErrorsAsync(TimeSpan duration, Action<ErrorEntry> visit, CancellationToken cancel)
    {
        var scan = new ErrorScan(_query, _labelSets, visit, cancel) { IsCounted = SeenLines.CreateFilter(delivery) };
        await SampleAsync(duration, (body, tenant) => scan.Read(body.Span, new LineOrigin(tenant, 0)), cancel);
        scan.Complete();
    }

    /// <param name="read">Gets a Snappy block of a push, and its tenant.</param>
    private async Task SampleAsync(
        TimeSpan duration, Action<ReadOnlyMemory<byte>, string> read, CancellationToken cancel)
    {
        await using var end = time.CreateTimer(
            _ => _queue.Writer.TryComplete(), null, duration, Timeout.InfiniteTimeSpan);
        lock (Listeners) delivery.Stored += Enqueue;
        try
        {
            await foreach (var copy in _queue.Reader.ReadAllAsync(cancel))
            {
                var body = LogFragments.ToPush(copy.Destination, copy.Body, copy.Facts.TimestampMax, _labelSets);
                read(body, copy.Tenant);
                _read += copy.Facts.Entries;
                Interlocked.Add(ref _queuedBytes, -copy.Body.Length);
            }
        }
        finally
        {
            lock (Listeners) delivery.Stored -= Enqueue;
        }
    }

    /// <summary>Queues a committed fragment for the sample. It runs on the committer's loop, so it only copies the
    /// bytes.</summary>
    private void Enqueue(Fragment fragment)
    {
        var destination = fragment.Key.Destination;
        if (!LogFragments.HasLines(destination)) return;
        var tenant = LogFragments.TenantOf(delivery, destination, fragment.Key.Tenant);
        if ((_query.Tenant ?? tenant) != tenant) return;
        if (Volatile.Read(ref _queuedBytes) >= QueuedBytesMax) Interlocked.Add(ref _skipped, fragment.Facts.Entries);
        else if (_queue.Writer.TryWrite(new Copy(destination, tenant, fragment.Facts, fragment.Body.ToArray())))
            Interlocked.Add(ref _queuedBytes, fragment.Body.Length);
    }

    private sealed record Copy(string Destination, string Tenant, FragmentFacts Facts, byte[] Body);
}
