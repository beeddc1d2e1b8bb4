using System.Globalization;
using System.Text;
using Weir.Protocol.Otlp;
using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Gives different indexes to resources whose span metrics would otherwise be one series in Prometheus or
/// Mimir. The index becomes the attribute <c>resource.index</c>.</summary>
/// <remarks>Prometheus and Mimir keep only <c>job</c> and <c>instance</c> of a resource, so they cannot tell the
/// workers of a service apart, or a process from its successor.</remarks>
/// <param name="countMax">With delta temporality, the maximum number of indexes that are kept from one report to the
/// next.</param>
internal sealed class ResourceIndexes(int countMax)
{
    /// <summary>After this time without spans, a resource's indexes can be reused, so that restarts of a service do not
    /// keep adding indexes.</summary>
    private const long IdleMin = 5 * 60 * UnixNanoseconds.PerSecond;

    // For each series, the resources that share it. A resource's position in the list is its index, and null marks a
    // free index.
    private readonly Dictionary<SeriesKey, List<ResourceSeries?>> _holders = [];
    private long _idleBefore = long.MinValue;

    /// <summary>Assigns an index to a new series of a resource. If the index is taken over from an idle resource, that
    /// resource's series is removed.</summary>
    /// <param name="isShared">Whether a series with the same job, instance, metric and attributes already has an
    /// index.</param>
    public int Claim(ResourceSeries resource, int metric, UInt128 attributes, out bool isShared)
    {
        var key = new SeriesKey(resource.Target, metric, attributes);
        isShared = _holders.TryGetValue(key, out var holders);
        if (holders is null) _holders[key] = holders = new(capacity: 1);
        var index = holders.FindIndex(holder => holder?.Key == resource.Key);
        if (index < 0) index = holders.FindIndex(holder => holder is null || holder.LastSeen < _idleBefore);
        if (index < 0)
        {
            holders.Add(resource);
            return holders.Count - 1;
        }

        holders[index]?.Metrics[metric].Remove(attributes);
        holders[index] = resource;
        return index;
    }

    /// <summary>After a report, frees the indexes of the series that have ended.</summary>
    /// <param name="reportedBefore">The time of the previous report.</param>
    /// <param name="isDelta">Whether the temporality is delta. Series then end with each report, but must have the same
    /// index in the next.</param>
    public void Release(long now, long reportedBefore, bool isDelta)
    {
        _idleBefore = Math.Min(now - IdleMin, reportedBefore);
        var kept = 0;
        foreach (var (key, holders) in _holders)
        {
            for (var index = 0; index < holders.Count; index++)
            {
                if (holders[index] is not { } holder) continue;
                var isHeld = isDelta ? holder.LastSeen >= _idleBefore && kept < countMax
                    : holder.Metrics[key.Metric].ContainsKey(key.Attributes);
                if (isHeld) kept++;
                else holders[index] = null;
            }

            if (holders.TrueForAll(holder => holder is null)) _holders.Remove(key);
        }
    }

    /// <summary>Identifies the <c>job</c> and <c>instance</c> of a resource.</summary>
    public static UInt128 GetTarget(ReadOnlySpan<byte> resource) => GetKey(resource, "service.name"u8)
        + 3 * GetKey(resource, "service.namespace"u8) + 5 * GetKey(resource, "service.instance.id"u8);

    /// <summary>Adds the attribute <c>resource.index</c>. Index 0 adds no attribute, so a series that only one resource
    /// has is not marked.</summary>
    public static byte[] AddIndex(ReadOnlySpan<byte> attributes, int index)
    {
        if (index == 0) return attributes.ToArray();
        var added = new PointAttributes();
        added.AddText("resource.index"u8, Encoding.ASCII.GetBytes(index.ToString(CultureInfo.InvariantCulture)));
        return [.. attributes, .. added.Written];
    }

    /// <summary>Hashes the text of an attribute. An empty text counts as a missing attribute, as for a label.</summary>
    private static UInt128 GetKey(ReadOnlySpan<byte> resource, ReadOnlySpan<byte> name)
    {
        WireAttributes.TryFind(resource, SpanReader.ResourceAttributesField, name, out var value);
        return WireAttributes.KeyOf(WireAttributes.Content(value, OtlpValue.TextField));
    }

    private readonly record struct SeriesKey(UInt128 Target, int Metric, UInt128 Attributes);
}
