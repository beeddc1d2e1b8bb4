using Weir.Protocol.Time;

namespace Weir.Support;

/// <summary>The chunks in the ingester of a single binary, which decide whether a query shows an entry. Thread-safe.
/// </summary>
internal sealed class LokiChunks
{
    private static readonly TimeSpan IngesterWindow = TimeSpan.FromMinutes(161);
    private static readonly TimeSpan IdlePeriod = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan SpanMax = TimeSpan.FromHours(2);

    /// <summary>The ingester looks for chunks every 30 s, and spreads their flushes over the next 30 s.</summary>
    private static readonly TimeSpan FlushDelay = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Chunk> _open = [];
    private readonly Dictionary<(string Stream, long Timestamp, string Line), Chunk> _entries = [];

    public void Add(string shard, ReceivedEntry entry, DateTimeOffset now)
    {
        lock (_gate)
        {
            if (!_open.TryGetValue(shard, out var chunk) || chunk.FlushAt <= now) _open[shard] = chunk = new Chunk();
            _entries.TryAdd((entry.Stream, entry.Timestamp, entry.Line), chunk);
            if (chunk.IsDue) return;
            chunk.Oldest = Math.Min(chunk.Oldest, entry.Timestamp);
            chunk.Newest = Math.Max(chunk.Newest, entry.Timestamp);
            chunk.IsDue = chunk.Newest - chunk.Oldest > UnixNanoseconds.Of(SpanMax);
            chunk.FlushAt = now + FlushDelay + (chunk.IsDue ? TimeSpan.Zero : IdlePeriod);
        }
    }

    public bool IsVisible(ReceivedEntry entry, DateTimeOffset now)
    {
        if (entry.Timestamp >= UnixNanoseconds.Of(now - IngesterWindow)) return true;
        lock (_gate)
        {
            var chunk = _entries.GetValueOrDefault((entry.Stream, entry.Timestamp, entry.Line));
            return chunk is null || chunk.FlushAt <= now;
        }
    }

    public void Flush()
    {
        lock (_gate)
        {
            foreach (var chunk in _open.Values) chunk.FlushAt = DateTimeOffset.MinValue;
        }
    }

    private sealed class Chunk
    {
        public long Oldest { get; set; } = long.MaxValue;

        public long Newest { get; set; }

        public bool IsDue { get; set; }

        public DateTimeOffset FlushAt { get; set; }
    }
}
