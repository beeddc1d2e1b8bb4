using System.Text;
using Weir.Protocol.Checksums;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;

namespace Weir.Routing.Delivery.Builders;

/// <summary>A set of metric names, in which encoded metadata can be looked up without allocating.</summary>
internal sealed class MetricNames
{
    private readonly HashSet<ulong> _hashes = [];

    public void Add(string name)
    {
        var bytes = Encoding.UTF8.GetBytes(name).AsSpan();
        _hashes.Add(TableHash.Of(bytes, 0));
        // Metadata has the name of the family, without a suffix such as _total or _bucket.
        _hashes.Add(TableHash.Of(bytes[..Math.Max(bytes.LastIndexOf((byte)'_'), 0)], 0));
    }

    /// <param name="metadata">The encoded metadata of one metric.</param>
    public bool Contains(ReadOnlySpan<byte> metadata)
    {
        var fields = new FieldReader(metadata);
        while (fields.TryRead())
            if (fields.Field == MetricMetadata.NameField) return _hashes.Contains(TableHash.Of(fields.Bytes, 0));
        return false;
    }
}
