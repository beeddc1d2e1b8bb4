using System.Buffers;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>What inlets of a component that relabels follow, swapped whole.</summary>
/// <param name="CacheSizeMax">Label sets whose outcome is remembered, for each source.</param>
/// <param name="CacheAgeMax">What is remembered is forgotten after this; zero: never.</param>
internal sealed record RelabelSetting(RelabelRules Rules, int CacheSizeMax, TimeSpan CacheAgeMax = default);

/// <summary>One source's way through a component that relabels.</summary>
/// <param name="setting">Read once a batch; a changed one begins with an empty cache.</param>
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

    /// <summary>Gives what the batch holds its new labels.</summary>
    /// <param name="live">Receives, in order, what goes on: neither dropped by a rule nor left without labels.</param>
    /// <returns>How much goes on.</returns>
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
        return _cache = new RelabelCache(current.Rules, host.Labels, current.CacheSizeMax);
    }

    private void Relabel(TBatch batch)
    {
        var cache = Follow();
        var (hits, misses, size) = (cache.Hits, cache.Misses, cache.Count);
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

/// <summary>One source's way through a <c>loki.relabel</c>.</summary>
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

/// <summary>One source's way through a <c>prometheus.relabel</c>. A marker of staleness is a sample like any other: it
/// ends the series under its new labels.</summary>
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
