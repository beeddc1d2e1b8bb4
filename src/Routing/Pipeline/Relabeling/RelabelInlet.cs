using System.Buffers;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>The settings that the inlets of a relabeling component use. A reload replaces the whole object.</summary>
/// <param name="CacheSizeMax">The maximum number of cached label sets per source.</param>
/// <param name="CacheAgeMax">The cache is cleared after this time. Zero means never.</param>
internal sealed record RelabelSetting(RelabelRules Rules, int CacheSizeMax, TimeSpan CacheAgeMax = default);

/// <summary>The inlet of one source into a relabeling component.</summary>
/// <param name="setting">Called once per batch. A changed setting starts with an empty cache.</param>
internal abstract class RelabelInlet<TBatch>(
    Func<RelabelSetting> setting, IComponentHost host, RelabelMetrics metrics, IInlet<TBatch> next) : IInlet<TBatch>
    where TBatch : IBatch
{
    private RelabelSetting? _followed;
    private RelabelCache? _cache;
    private long _cacheMadeAt;

    public bool HoldsLines => next.HoldsLines;

    public ValueTask SendAsync(TBatch batch, CancellationToken cancel)
    {
        Relabel(batch);
        return next.SendAsync(batch, cancel);
    }

    public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => next.ReleaseAsync(ending, cancel);

    public void Dispose()
    {
        metrics.Size.Add(-(long)(_cache?.Count ?? 0));
        _cache = null;
        _followed = null;
        next.Dispose();
    }

    /// <summary>Relabels the entries or samples of a batch.</summary>
    /// <param name="live">Receives, in order, the indexes of the items that are kept: those that no rule drops and that
    /// still have labels.</param>
    /// <returns>The number of items that are kept.</returns>
    protected abstract int Apply(TBatch batch, RelabelCache cache, Span<int> live);

    protected abstract void Keep(TBatch batch, ReadOnlySpan<int> live);

    private RelabelCache Follow()
    {
        var current = setting();
        var isOld = current.CacheAgeMax > TimeSpan.Zero && host.Time.GetElapsedTime(_cacheMadeAt) > current.CacheAgeMax;
        if (_cache != null && ReferenceEquals(current, _followed) && !isOld) return _cache;
        metrics.Size.Add(-(long)(_cache?.Count ?? 0));
        _followed = current;
        _cacheMadeAt = host.Time.GetTimestamp();
        var sizeMax = host.Events.Memory.Room.Fit(current.CacheSizeMax, MemoryCosts.CachedSeries).Value;
        return _cache = new RelabelCache(current.Rules, host.Labels, sizeMax);
    }

    private void Relabel(TBatch batch)
    {
        var cache = Follow();
        var (hits, misses, size) = (cache.Hits, cache.Misses, cache.Count);
        cache.EvictUnused(host.Time);
        var count = batch.Count;
        var live = ArrayPool<int>.Shared.Rent(Math.Max(count, 1));
        var kept = Apply(batch, cache, live);
        if (kept < count) Keep(batch, live.AsSpan(0, kept));
        ArrayPool<int>.Shared.Return(live);
        host.Events.Ledger.Dropped(batch, host.Id, "", "relabel", count - kept, bytes: 0);
        metrics.Processed.Add((long)count);
        metrics.Written.Add((long)kept);
        metrics.Hits.Add(cache.Hits - hits);
        metrics.Misses.Add(cache.Misses - misses);
        metrics.Size.Add((long)(cache.Count - size));
    }
}

/// <summary>The inlet of one source into a <c>loki.relabel</c>.</summary>
internal sealed class LogRelabelInlet(Func<RelabelSetting> setting, IComponentHost host, ILogsInlet next)
    : RelabelInlet<LogBatch>(setting, host, RelabelMetrics.OfLines(host.Events.Metrics, host.Id), next), ILogsInlet
{
    protected override int Apply(LogBatch batch, RelabelCache cache, Span<int> live)
    {
        var kept = 0;
        var entries = batch.Entries;
        for (var i = 0; i < entries.Length; i++)
        {
            if (cache.Apply(entries[i].Labels) is not { Count: > 0 } labels) continue;
            entries[i].Labels = labels;
            live[kept++] = i;
        }

        return kept;
    }

    protected override void Keep(LogBatch batch, ReadOnlySpan<int> live) => batch.Keep(live);
}

/// <summary>The inlet of one source into a <c>prometheus.relabel</c>. A staleness marker is relabeled like any other
/// sample, so it ends the series under its new labels.</summary>
internal sealed class SampleRelabelInlet(Func<RelabelSetting> setting, IComponentHost host, ISamplesInlet next)
    : RelabelInlet<SampleBatch>(setting, host, RelabelMetrics.OfSamples(host.Events.Metrics, host.Id), next),
        ISamplesInlet
{
    protected override int Apply(SampleBatch batch, RelabelCache cache, Span<int> live)
    {
        var kept = 0;
        var samples = batch.Samples;
        for (var i = 0; i < samples.Length; i++)
        {
            var labels = cache.Apply(samples[i].Labels);
            if (SampleNumber.IsStale(samples[i].Value)) cache.NoteEnded();
            if (labels is not { Count: > 0 }) continue;
            samples[i].Labels = labels;
            live[kept++] = i;
        }

        return kept;
    }

    protected override void Keep(SampleBatch batch, ReadOnlySpan<int> live) => batch.Keep(live);
}
