using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Retries;

/// <summary>Limits the streams that retries create for an endpoint and tenant, so that the dead letters of a label with
/// runaway values do not take the places of real streams. The counts survive a restart, as positions.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class StreamQuotas(ISpool spool, ISourcePositions positions, AcceptedStreams accepted)
{
    public const int StreamsMin = 500;

    /// <summary>Loki frees an idle stream after this time. A count ends this long after its last stream.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(30);

    private const string Prefix = "retried_streams 1 ";

    /// <summary>Retries may create one stream for this many that the endpoint has accepted.</summary>
    private const int AcceptedShare = 10;

    private readonly Dictionary<SourceKey, Usage> _used = spool.PositionsAtOpen
        .Where(row => row.Source.Key.StartsWith(Prefix, StringComparison.Ordinal))
        .ToDictionary(row => row.Source, Read);

    /// <summary>Whether a retry has created the stream in this period, so that more of its lines cost
    /// nothing.</summary>
    public bool IsCreated(LaneKey lane, int stream) =>
        _used.GetValueOrDefault(GetKey(lane))?.Streams.Contains(stream) == true;

    /// <summary>The time at which the lane's count begins again.</summary>
    public DateTimeOffset GetEnd(LaneKey lane) => _used[GetKey(lane)].LastAt + Period;

    /// <returns>How many more streams retries may create now.</returns>
    public long MeasureRoom(LaneKey lane) =>
        Math.Max(StreamsMin, accepted.Count / AcceptedShare) - (_used.GetValueOrDefault(GetKey(lane))?.Count ?? 0);

    public void Add(LaneKey lane, IEnumerable<int> streams, DateTimeOffset now)
    {
        var key = GetKey(lane);
        var usage = _used.GetValueOrDefault(key) ?? new Usage();
        var created = streams.Count(usage.Streams.Add);
        if (created == 0) return;

        usage.Count += created;
        usage.LastAt = now;
        _used[key] = usage;
        var lastAt = now.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
        positions.Begin(new SourcePosition(key, usage.Count, lastAt)).Release();
    }

    /// <summary>Ends the counts whose period is over, or lies in the future because the clock was set back.</summary>
    public void Expire(DateTimeOffset now)
    {
        foreach (var (key, usage) in _used)
        {
            if ((now - usage.LastAt).Duration() < Period) continue;
            _used.Remove(key);
            positions.Forget(key);
        }
    }

    private static SourceKey GetKey(LaneKey lane) =>
        new(lane.Destination, $"{Prefix}{Uri.EscapeDataString(lane.Endpoint)} {Uri.EscapeDataString(lane.Tenant)}");

    private static Usage Read(SourcePosition row)
    {
        _ = long.TryParse(row.Context, CultureInfo.InvariantCulture, out var lastMs);
        return new Usage { Count = row.Offset, LastAt = DateTimeOffset.FromUnixTimeMilliseconds(lastMs) };
    }

    private sealed class Usage
    {
        public long Count { get; set; }

        public DateTimeOffset LastAt { get; set; }

        /// <summary>The hashes of the streams that this process has counted.</summary>
        public HashSet<int> Streams { get; } = [];
    }
}
