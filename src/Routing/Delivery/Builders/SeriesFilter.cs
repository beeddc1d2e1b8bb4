using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Removes the samples that <c>series_guard</c> rejects from one source's batches, and counts them.</summary>
/// <param name="endpoint">The only endpoint that gets the samples; empty for all endpoints.</param>
internal sealed class SeriesFilter(Destination destination, SeriesLimiter limiter, string endpoint)
{
    private readonly List<SeriesAdmission> _tenants = [];
    private readonly List<SeriesAdmission> _byTarget = [];
    private byte[]? _metadata;

    /// <summary>Adds the next target, which is a builder that samples can be assigned to, with its tenant.</summary>
    public void AddTarget(string tenant)
    {
        var admission = _tenants.Find(one => one.Tenant == tenant);
        if (admission is null)
        {
            admission = new SeriesAdmission(tenant);
            _tenants.Add(admission);
        }

        _byTarget.Add(admission);
    }

    /// <summary>Replaces all targets, and forgets the tenants that have none left.</summary>
    public void SetTargets(IEnumerable<string> tenants)
    {
        _byTarget.Clear();
        foreach (var tenant in tenants) AddTarget(tenant);
        _tenants.Clear();
        _tenants.AddRange(_byTarget.Distinct());
    }

    /// <param name="series">The final labels of each sample of the batch.</param>
    /// <param name="targets">The target of each sample; negative if it is not sent. Refused samples get -1.</param>
    public void Apply(SampleBatch batch, ReadOnlySpan<LabelSet> series, Span<int> targets)
    {
        var selected = ArrayPool<SelectedSample>.Shared.Rent(batch.Count);
        var hasDropped = false;
        foreach (var tenant in _tenants)
        {
            var count = 0;
            for (var i = 0; i < batch.Count; i++)
            {
                if (targets[i] >= 0 && _byTarget[targets[i]] == tenant)
                    selected[count++] = new SelectedSample(i, SeriesVerdict.Passed);
            }

            if (count == 0) continue;
            limiter.Decide(tenant, new SeriesSelection(batch, series, selected.AsSpan(0, count)));
            var dropped = limiter.Drops ? Drop(selected.AsSpan(0, count), targets) : 0;
            destination.Drop(batch, tenant.Tenant, DropReason.SeriesLimit, dropped, 0, hasArrived: false, endpoint);
            hasDropped |= dropped > 0;
        }

        ArrayPool<SelectedSample>.Shared.Return(selected);
        _metadata = hasDropped && !batch.Metadata.IsEmpty ? FilterMetadata(batch, targets) : null;
    }

    /// <summary>The metadata to send with the batch that was filtered last.</summary>
    public ReadOnlySpan<byte> GetMetadata(SampleBatch batch) => _metadata is null ? batch.Metadata : _metadata;

    private static int Drop(ReadOnlySpan<SelectedSample> samples, Span<int> targets)
    {
        var dropped = 0;
        foreach (var sample in samples)
        {
            if (sample.Verdict == SeriesVerdict.Passed) continue;
            targets[sample.Index] = -1;
            dropped++;
        }

        return dropped;
    }

    /// <summary>Keeps the metadata of the metrics that have a sample left.</summary>
    private static byte[] FilterMetadata(SampleBatch batch, ReadOnlySpan<int> targets)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < batch.Count; i++)
        {
            if (targets[i] < 0 || !batch[i].Labels.TryGet(SeriesLabels.Name, out var name)) continue;
            // Metadata has the name of the family, without a suffix such as _total or _bucket.
            if (names.Add(name)) names.Add(name[..Math.Max(name.LastIndexOf('_'), 0)]);
        }

        var kept = new ArrayBufferWriter<byte>();
        var fields = new FieldReader(batch.Metadata);
        for (var start = 0; fields.TryRead(); start = fields.Offset)
            if (names.Contains(ReadName(fields.Bytes))) kept.Write(batch.Metadata[start..fields.Offset]);
        return kept.WrittenSpan.ToArray();
    }

    private static string ReadName(ReadOnlySpan<byte> metadata)
    {
        var fields = new FieldReader(metadata);
        while (fields.TryRead())
            if (fields.Field == MetricMetadata.NameField) return Encoding.UTF8.GetString(fields.Bytes);
        return "";
    }
}
