using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>The pods of one workload that the kubelet has recently evicted. Each replacement starts with a restart
/// count of 0, so no single pod shows the loop.</summary>
internal sealed class EvictionSeries
{
    private const int PodsMax = 200;

    /// <summary>The evicted pods. They are remembered here because only a Deployment keeps them, while other
    /// controllers delete them.</summary>
    private readonly List<PodFacts> _evicted = [];

    public void Note(PodFacts evicted)
    {
        if (_evicted.Exists(known => known.Key == evicted.Key && known.Uid == evicted.Uid)) return;
        _evicted.Add(evicted);
        if (_evicted.Count > PodsMax) _evicted.Remove(_evicted.MinBy(pod => pod.EvictedAt)!);
    }

    public void Review(Workload workload, long now)
    {
        foreach (var pod in workload.Pods.Where(IsRecent)) Note(pod);
        _evicted.RemoveAll(pod => !IsRecent(pod));

        bool IsRecent(PodFacts pod) => pod.EvictedAt > 0 && CrashLoop.IsInWindow(pod.EvictedAt, now);
    }

    public bool Contains(Predicate<PodFacts> counts) => _evicted.Exists(counts);

    /// <summary>Finds a series of evictions in which each pod was created after the previous one was evicted. Pods that
    /// a node under pressure evicts at once therefore count as one incident.</summary>
    /// <param name="counts">Selects the evicted pods to consider.</param>
    /// <returns>Null unless the evictions are a crash loop.</returns>
    public Trouble? FindLoop(Predicate<PodFacts> counts, long now)
    {
        var series = new List<PodFacts>();
        foreach (var pod in _evicted.FindAll(counts).OrderBy(pod => pod.EvictedAt))
        {
            var last = series.LastOrDefault();
            if (last is null || (pod.CreatedAt >= last.EvictedAt && pod.CreatedAt > last.CreatedAt)) series.Add(pod);
        }

        if (!CrashLoop.Holds(series.Count)) return null;
        var cause = $"the kubelet keeps evicting its pods: {series[^1].Message}".TrimEnd(':', ' ');
        return new Trouble(ServiceCondition.Crashing, Math.Min(series[0].EvictedAt, now), cause, series[^1]);
    }
}
