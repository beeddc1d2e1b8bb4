using System.Text;
using System.Threading.Channels;
using Weir.Node.Deliver.Store;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Delivery;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Search;

/// <summary>The settings of the local copy (<c>--store.copy</c>).</summary>
/// <param name="Retention">Older lines are removed.</param>
/// <param name="DiskFree">Returns the free bytes on the store's disk.</param>
internal sealed record CopySettings(CopyRetention Retention, Func<long> DiskFree);

/// <summary>Copies the lines that a node sends into its embedded store. Delivery never waits for the copy: lines that
/// cannot be stored are skipped and counted.</summary>
internal sealed class LocalCopy : IAsyncDisposable
{
    /// <summary>The limit on the compressed bytes that are queued for the store.</summary>
    public const int WaitingBytesMax = 16 << 20;

    /// <summary>Copying stops below this many free bytes, which leaves the rest of the disk to the spool.</summary>
    public const long DiskFreeMin = 256L << 20;

    // Fragments up to this size may exceed the queue's limit by SmallReserveBytes, so that a log storm does not
    // displace quiet services.
    private const int SmallBytesMax = 16 << 10;
    private const int SmallReserveBytes = 4 << 20;

    private static readonly TimeSpan ExpireEvery = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan SkipShownFor = TimeSpan.FromHours(1);

    // The queue of fragments to store. A null item requests the removal of expired lines.
    private readonly Channel<Piece?> _waiting = Channel.CreateUnbounded<Piece?>(new() { SingleReader = true });
    private readonly LabelSets _labelSets = new();
    private readonly SeenLines _seen = new();
    private readonly LogStore _store;
    private readonly StoreGaps? _gaps;
    private readonly CopySettings _settings;
    private readonly NodeEvents _events;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Supervisor _supervisor;
    private readonly CancellationTokenSource _stop = new(); // stops restarts, but does not cancel the loop
    private readonly Task _copying;
    private readonly Lock _skipping = new();
    private long _skipped;
    private long _skippedAt;
    private NodeDelivery? _delivery;
    private OwnEndpoint? _own;
    private int _waitingBytes;
    private long? _warnedAt;

    public LocalCopy(
        LogStore store, CopySettings settings, NodeEvents events, TimeProvider time, StoreGaps? gaps = null)
    {
        _gaps = gaps;
        store.GetKeptFrom = () => UnixNanoseconds.Of(time.GetUtcNow() - GetAge());
        (_store, _settings, _events, _time) = (store, settings, events, time);
        _waiting.Writer.TryWrite(null);
        _timer = time.CreateTimer(_ => _waiting.Writer.TryWrite(null), null, ExpireEvery, ExpireEvery);
        _supervisor = new Supervisor("local copy", "loop", events, time);
        _copying = Task.Run(() => _supervisor.RunAsync(_ => CopyAsync(), RestartPolicy.Forever, _stop.Token));
    }

    /// <summary>How long lines are kept at present.</summary>
    public TimeSpan GetAge() => _settings.Retention.GetAge(_time.GetUtcNow());

    /// <summary>Reports that a lower retention is about to apply.</summary>
    public Fault? FindWarning() => _settings.Retention.FindWarning(_time.GetUtcNow());

    /// <param name="own">Recognises the node's own store as an endpoint. Lines pushed there are not copied
    /// again.</param>
    public void Follow(NodeDelivery delivery, OwnEndpoint own)
    {
        _delivery = delivery;
        _own = own;
        delivery.Stored = Take;
        delivery.Supervisor.Adopt(_supervisor);
    }

    /// <summary>Reports the lines that were skipped recently.</summary>
    public Fault? FindNote()
    {
        lock (_skipping)
            return CountSkipped() > 0 ? NodeFaults.CopyIncomplete.Create().With("count", _skipped) : null;
    }

    /// <summary>Stores the queued lines and stops. Call it after delivery has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        _waiting.Writer.TryComplete();
        await _stop.CancelAsync();
        await _copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _gaps?.Save();
        _stop.Dispose();
    }

    /// <summary>Queues a committed fragment for the store. It runs on the committer's loop, so it only copies the
    /// bytes.</summary>
    private void Take(Fragment fragment)
    {
        if (!LogFragments.HasLines(fragment.Key.Destination)) return;
        var reserve = fragment.Body.Length <= SmallBytesMax ? SmallReserveBytes : 0;
        if (Volatile.Read(ref _waitingBytes) >= WaitingBytesMax + reserve)
        {
            CountLeftOut("behind", fragment.Key, fragment.Facts);
            return;
        }

        var rented = BufferPool.Rent(fragment.Body.Length);
        fragment.Body.CopyTo(rented);
        Interlocked.Add(ref _waitingBytes, rented.Length);
        _waiting.Writer.TryWrite(new Piece(fragment.Key, fragment.Facts, new(rented, 0, fragment.Body.Length))
        {
            RoutedTo = fragment.RoutedBy.Length > 0 && !_delivery!.IsInFleet ? fragment.Endpoints : null,
        });
    }

    private async Task CopyAsync()
    {
        await foreach (var piece in _waiting.Reader.ReadAllAsync())
        {
            var isHandled = false;
            try
            {
                Handle(piece);
                isHandled = true;
            }
            finally
            {
                if (piece is { Body.Array: { } rented })
                {
                    if (!isHandled) CountLeftOut("store_failed", piece.Key, piece.Facts);
                    Interlocked.Add(ref _waitingBytes, -rented.Length);
                    BufferPool.Return(rented);
                }
            }
        }
    }

    private void Handle(Piece? piece)
    {
        try
        {
            if (piece is null) Expire();
            else if (_settings.DiskFree() >= DiskFreeMin) Store(piece);
            else LeaveOut("disk_full", piece, $"the disk has less than {DiskFreeMin >> 20} MiB free");
        }
        catch (Exception failure) when (failure is IOException or PushException)
        {
            LeaveOut("store_failed", piece, failure.Message);
        }
    }

    private void Expire()
    {
        _store.Maintenance.Expire(_store.GetKeptFrom());
        _gaps?.Save();
    }

    private void Store(Piece piece)
    {
        var (destination, tenant, _) = piece.Key;
        var destinations = _delivery!.Destinations.Where(one => LogFragments.HasLines(one.Id)).ToList();
        if (LeadsToStore(destination, piece.RoutedTo)) return;
        tenant = LogFragments.TenantOf(_delivery, destination, tenant);
        var body = LogFragments.ToPush(destination, piece.Body, piece.Facts.TimestampMax, _labelSets);
        if (destinations.Count > 1) body = WithoutSeen(body, tenant);
        if (new PushDecoder(_labelSets).DecodeProtobuf(body) is { Entries: > 0 } push)
            _store.Add(tenant.Length > 0 ? tenant : StoreRoutes.DefaultTenant, push);
    }

    private bool LeadsToStore(string destination, IReadOnlyList<string>? routedTo = null) => _delivery!.Destinations
        .Any(one => one.Id == destination && one.Settings.Endpoints
            .Any(to => _own!.Is(to.Host) && routedTo?.Contains(to.Name) != false));

    private ReadOnlyMemory<byte> WithoutSeen(ReadOnlyMemory<byte> body, string tenant)
    {
        var request = LogFragments.Unpack(body.Span);
        var ofTenant = TableHash.Of(Encoding.UTF8.GetBytes(tenant), 0);
        var (wanted, stream) = (new List<bool>(), 0UL);
        for (var reader = new PushRequestReader(request); reader.Read() is var token and not PushToken.End;)
        {
            if (token == PushToken.Stream) stream = TableHash.Of(reader.Labels, ofTenant);
            else if (token == PushToken.Entry) wanted.Add(_seen.TryAdd(stream, reader.Timestamp, reader.Line));
            else throw new PushException(reader.Fault);
        }

        if (!wanted.Contains(false)) return body;
        var kept = new byte[request.Length];
        return PushDecoder.Pack(kept.AsSpan(0, PushRequestSlice.Write(request, [.. wanted], kept)));
    }

    private void LeaveOut(string reason, Piece? piece, string cause)
    {
        if (piece is not null) CountLeftOut(reason, piece.Key, piece.Facts);
        if (_warnedAt is { } at && _time.GetElapsedTime(at) < ExpireEvery) return;
        _warnedAt = _time.GetTimestamp();
        _events.Log.Write(LogSeverity.Warn, "store", "the store's copy skipped lines; delivery is not affected",
            new LogField("error", cause));
    }

    private void CountLeftOut(string reason, FragmentKey key, FragmentFacts facts)
    {
        var lines = facts.Entries;
        if (!LeadsToStore(key.Destination)) _gaps?.Add(Math.Max(1, facts.TimestampMin), facts.TimestampMax + 1);
        _events.Metrics.Counter(
            "weir_store_uncopied_lines_total", "Lines that were sent and not copied to the embedded store, by reason.",
            "reason").With(reason).Add(lines);
        lock (_skipping)
        {
            _skipped = CountSkipped() + lines;
            _skippedAt = _time.GetTimestamp();
        }
    }

    private long CountSkipped() => _time.GetElapsedTime(_skippedAt) < SkipShownFor ? _skipped : 0;

    private sealed record Piece(FragmentKey Key, FragmentFacts Facts, ArraySegment<byte> Body)
    {
        /// <summary>The endpoints that this node's routes chose; null if it has none.</summary>
        public IReadOnlyList<string>? RoutedTo { get; init; }
    }
}
