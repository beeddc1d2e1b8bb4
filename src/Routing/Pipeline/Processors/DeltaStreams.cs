using System.Runtime.InteropServices;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Connectors;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>The numbers of data points that were dropped from a request, because they were out of order or over a
/// limit. For each reason, it also names the first affected metric.</summary>
/// <param name="Streams">The number of streams that are tracked.</param>
internal record struct DeltaResult(
    int OutOfOrder, string? OutOfOrderMetric, int OverLimit, string? OverLimitMetric, int Streams);

/// <summary>The totals of delta metrics. A stream is a tenant, resource, scope, metric and set of attributes.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class DeltaStreams(long bytesMax)
{
    private const int TemporalityField = 2, MonotonicField = 3;
    private const ulong Delta = 1, Cumulative = 2;

    /// <summary>The estimated overhead per stream: a table entry with its share of spare capacity, and the header of an
    /// array.</summary>
    private const int EntryBytes = 128;

    /// <summary>The table is searched for stale streams this many times within <c>max_stale</c>.</summary>
    private const int Sweeps = 10;

    private readonly Dictionary<UInt128, (byte[] Total, TimeSpan SeenAt)> _streams = [];
    private readonly FieldBuffer _buffer = new();
    private byte[] _encoded = [];
    private long _bytes;
    private TimeSpan _sweptAt;

    // The state of the request that is being processed.
    private DeltaToCumulativeOptions _options = new();
    private TimeSpan _now;
    private DeltaResult _result;
    private HashSet<string>? _summed;

    /// <summary>Replaces the deltas of a request with totals, and removes those that cannot be added.</summary>
    /// <param name="now">A reading of a monotonic clock.</param>
    public DeltaResult Accumulate(TelemetryBatch batch, DeltaToCumulativeOptions options, TimeSpan now)
    {
        _options = options;
        _now = now;
        _result = default;
        _summed = null;
        if (now - _sweptAt >= options.StaleAfter / Sweeps) RemoveStale();
        var sender = $"{batch.Metadata?.Username}\n{batch.Metadata?.Headers.GetValueOrDefault("X-Scope-OrgID")}";
        var tenant = WireAttributes.KeyOf(MemoryMarshal.AsBytes(sender.AsSpan()));
        foreach (var resource in batch.Open().Messages(ExportRequest.ResourcesField))
        {
            var resourceKey = tenant + HashAttributes(resource.Message(1), 1);
            foreach (var group in resource.Messages(ExportRequest.ScopesField))
            {
                var scope = group.Message(1) ?? new OtlpMessage();
                var scopeKey = Combine(Combine(resourceKey, scope.Bytes(1).Span), scope.Bytes(2).Span)
                    + HashAttributes(scope, 3);
                group.RemoveAll(ExportRequest.ItemsField, metric => !Convert(metric, scopeKey));
            }
        }

        batch.SummedMetrics ??= _summed;
        return _result with { Streams = _streams.Count };
    }

    /// <returns>False if the metric is a delta metric and has no point left.</returns>
    private bool Convert(OtlpMessage metric, UInt128 scopeKey)
    {
        var field = OttlField.PointsFieldOf(metric);
        var kind = (PointField)field;
        if (kind is not (PointField.Sum or PointField.Histogram or PointField.ExponentialHistogram)) return true;
        var data = metric.GetOrAdd(field);
        if (data.Number(TemporalityField) != Delta) return true;

        _summed ??= [];
        _summed.Add(metric.Text(1));
        var nameAndUnit = Combine(Combine(scopeKey, metric.Bytes(1).Span), metric.Bytes(3).Span);
        var key = Combine(nameAndUnit, [(byte)kind, (byte)data.Number(MonotonicField)]);
        var attributes = OttlField.PointAttributesField(field);
        data.SetVarint(TemporalityField, Cumulative);
        data.RemoveAll(1, point => !Add(metric, kind, point, key + HashAttributes(point, attributes)));
        return data.Has(1);
    }

    /// <returns>False if the point is dropped.</returns>
    private bool Add(OtlpMessage metric, PointField kind, OtlpMessage point, UInt128 key)
    {
        if (PointTotals.HasNoValue(kind, point)) return true;
        var isKnown = _streams.TryGetValue(key, out var stream);
        if (isKnown && _now - stream.SeenAt < _options.StaleAfter)
        {
            var previous = new OtlpMessage(stream.Total);
            if (!PointTotals.IsAfter(point, previous))
            {
                _result.OutOfOrder++;
                _result.OutOfOrderMetric ??= metric.Text(1);
                return false;
            }

            PointTotals.Add(kind, point, previous);
        }

        var total = PointTotals.CopyValue(kind, Encode(point));
        var growth = isKnown ? total.Length - stream.Total.Length : total.Length + EntryBytes;
        // Known streams may use twice the memory limit, because their histograms still gain buckets when the table is
        // full.
        var isOverLimit = isKnown ? _bytes + growth > 2 * bytesMax
            : _bytes + growth > bytesMax || (_options.StreamsMax > 0 && _streams.Count >= _options.StreamsMax);
        if (isOverLimit)
        {
            _result.OverLimit++;
            _result.OverLimitMetric ??= metric.Text(1);
            return false;
        }

        _bytes += growth;
        _streams[key] = (total, _now);
        return true;
    }

    private void RemoveStale()
    {
        _sweptAt = _now;
        foreach (var (key, stream) in _streams)
        {
            if (_now - stream.SeenAt < _options.StaleAfter) continue;
            _streams.Remove(key);
            _bytes -= stream.Total.Length + EntryBytes;
        }
    }

    /// <summary>Hashes attributes by adding their hashes, so that their order does not matter.</summary>
    private UInt128 HashAttributes(OtlpMessage? owner, int field)
    {
        UInt128 key = 0;
        foreach (var pair in owner?.Messages(field) ?? []) key += WireAttributes.KeyOf(Encode(pair).Span);
        return key;
    }

    private UInt128 Combine(UInt128 key, ReadOnlySpan<byte> more)
    {
        _buffer.Clear();
        _buffer.Fixed64((ulong)key);
        _buffer.Fixed64((ulong)(key >> 64));
        _buffer.Raw(more);
        return WireAttributes.KeyOf(_buffer.Written);
    }

    /// <returns>The encoded message, which is valid until the next call.</returns>
    private ReadOnlyMemory<byte> Encode(OtlpMessage message)
    {
        var length = message.Settle(out _);
        if (length > _encoded.Length) _encoded = new byte[length];
        return _encoded.AsMemory(0, message.Write(_encoded));
    }
}
