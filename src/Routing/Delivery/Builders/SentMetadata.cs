using Weir.Protocol.Checksums;
using Weir.Protocol.Protobuf;
using Weir.Routing.Delivery.Fragments;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Remembers which metric types and help texts one builder has recently sent. Many scrape targets have the
/// same metadata, which is sent only once per interval.</summary>
/// <remarks>Thread-safe. Metadata is sent together with samples of its source.</remarks>
internal sealed class SentMetadata(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly HashSet<ulong> _sent = []; // hashes of the metadata sent in this interval
    private long _interval;

    /// <summary>Adds the metadata that is due to the samples.</summary>
    /// <param name="metadata">The encoded metric metadata, from
    /// <see cref="Weir.Protocol.Batches.SampleBatch.Metadata"/>.</param>
    /// <param name="names">The metrics whose metadata may be sent; null for all.</param>
    public void AddTo(EncodedPart part, ReadOnlySpan<byte> metadata, TimeSpan each, MetricNames? names = null)
    {
        lock (_gate)
        {
            var interval = time.GetUtcNow().Ticks / each.Ticks;
            if (interval != _interval) _sent.Clear();
            _interval = interval;
            var fields = new FieldReader(metadata);
            for (var start = 0; fields.TryRead(); start = fields.Offset)
            {
                if (names?.Contains(fields.Bytes) == false) continue;
                var field = metadata[start..fields.Offset];
                // Skip metadata that does not fit. It stays due, and is sent with later samples.
                if (part.BytesUsed + field.Length > BuilderBehavior.FragmentBytesMax) continue;
                if (_sent.Add(TableHash.Of(field, 0))) part.Append(field);
            }
        }
    }
}
