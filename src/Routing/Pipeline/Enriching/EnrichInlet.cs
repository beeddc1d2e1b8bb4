using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Enriching;

/// <summary>The inlet of one source into a <c>loki.enrich</c>.</summary>
/// <param name="table">Called once per batch. If the table has changed, the cached results are cleared.</param>
internal sealed class EnrichInlet(Func<EnrichTable> table, LabelSets sets, ILogsInlet next) : ILogsInlet
{
    // The maximum number of cached label sets per source. Above it, the cache is cleared.
    private const int KnownMax = 10_000;

    private readonly LabelSetCache<LabelSet> _known = new(KnownMax);
    private EnrichTable? _followed;

    public bool HoldsLines => next.HoldsLines;

    public ValueTask SendAsync(LogBatch batch, CancellationToken cancel)
    {
        Follow();
        foreach (ref var entry in batch.Entries)
        {
            var labels = entry.Labels;
            entry.Labels = _known.Find(labels) ?? _known.Add(labels, _followed!.Enrich(labels, sets));
        }

        return next.SendAsync(batch, cancel);
    }

    public ValueTask ReleaseAsync(bool ending, CancellationToken cancel) => next.ReleaseAsync(ending, cancel);

    public void Dispose() => next.Dispose();

    private void Follow()
    {
        var current = table();
        if (ReferenceEquals(current, _followed)) return;
        _followed = current;
        _known.Clear();
    }
}
