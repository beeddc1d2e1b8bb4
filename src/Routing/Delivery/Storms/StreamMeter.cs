using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Routing.Delivery.Storms;

/// <param name="Source">The component that reads the stream.</param>
internal sealed record MeteredStream(LabelSet Labels, string Source)
{
    public string Service { get; } = GetService(Labels);

    public long Bytes { get; set; }

    /// <summary>Returns the service of a stream. For the journal, each systemd unit is a service.</summary>
    public static string GetService(LabelSet labels) =>
        ServiceName.FindUnit(labels)?.Value ?? ServiceName.FindSwarmService(labels) ?? ServiceName.Of(labels);
}

/// <summary>Counts what each stream has recently added to a backlog, and finds the heavy ones. Not
/// thread-safe.</summary>
internal sealed class StreamMeter
{
    private const int StreamsMax = 4096;

    // A single stream is heavy if it has 1/4 of the recent input, and a service's streams together if they have 1/32.
    private const int StreamShare = 4;
    private const int ServiceShare = 32;

    private readonly Dictionary<LabelSet, MeteredStream> _streams = [];
    private long _bytes;

    public void Add(LabelSet labels, string source, long bytes)
    {
        if (!_streams.TryGetValue(labels, out var stream))
        {
            if (_streams.Count == StreamsMax) RemoveLightest();
            _streams[labels] = stream = new MeteredStream(labels, source);
        }

        stream.Bytes += bytes;
        _bytes += bytes;
    }

    public void Remove(LabelSet labels)
    {
        if (_streams.Remove(labels, out var stream)) _bytes -= stream.Bytes;
    }

    public void Clear()
    {
        _streams.Clear();
        _bytes = 0;
    }

    /// <summary>Halves all counts once they exceed a total, so that recent input weighs the most.</summary>
    public void Decay(long bytesMax)
    {
        if (_bytes <= bytesMax) return;
        foreach (var stream in _streams.Values) stream.Bytes /= 2;
        _bytes = _streams.Values.Sum(stream => stream.Bytes);
    }

    /// <returns>The heaviest stream or, if none stands out, the heavy streams of the heaviest service. Empty if they
    /// have less than <paramref name="bytesMin"/>.</returns>
    public List<MeteredStream> FindHeavy(long bytesMin)
    {
        if (_bytes < bytesMin) return [];
        var heaviest = _streams.Values.MaxBy(stream => stream.Bytes)!;
        if (heaviest.Bytes >= Math.Max(bytesMin, _bytes / StreamShare)) return [heaviest];

        var service = _streams.Values.GroupBy(stream => stream.Service).MaxBy(Sum)!
            .OrderByDescending(stream => stream.Bytes).ToList();

        // Find the typical stream size: half of the service's bytes are in streams at least that large. Much smaller
        // streams count as quiet.
        var typical = 0;
        for (var left = Sum(service) / 2; left > service[typical].Bytes; typical++) left -= service[typical].Bytes;
        var heavy = service.FindAll(stream => stream.Bytes >= service[typical].Bytes / StreamShare);
        return Sum(heavy) >= Math.Max(bytesMin, _bytes / ServiceShare) ? heavy : [];
    }

    private static long Sum(IEnumerable<MeteredStream> streams) => streams.Sum(stream => stream.Bytes);

    private void RemoveLightest()
    {
        foreach (var stream in _streams.Values.OrderBy(one => one.Bytes).Take(StreamsMax / 2)) Remove(stream.Labels);
    }
}
