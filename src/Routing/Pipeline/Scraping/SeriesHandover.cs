using System.Collections.Concurrent;
using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>Keeps the series of removed targets for a while, because another target of the same component may continue
/// (claim) them. Only the series that no target claims get a staleness marker. Thread-safe.</summary>
/// <remarks>Prometheus sends late markers for continued series too, and lets its storage reject them as out of order.
/// Over remote write, every rejected marker would be a dead letter, so Weir does not send those markers.</remarks>
internal sealed class SeriesHandover
{
    /// <summary>How many scrape intervals a removed target's series waits for another target to continue it: one until
    /// a new target is due, and one for its scrape.</summary>
    public const int IntervalsMax = 2;

    private readonly ConcurrentDictionary<LabelSet, IReadOnlyList<LabelSet>> _offers = new();

    public bool IsEmpty => _offers.IsEmpty;

    /// <summary>Offers the series of one target. The latest offer of a series replaces earlier ones.</summary>
    public void Offer(IReadOnlyList<LabelSet> offer)
    {
        foreach (var series in offer) _offers[series] = offer;
    }

    /// <summary>Notes that a target has just sent a sample of the series.</summary>
    public void Claim(LabelSet series)
    {
        // check first, because a lookup takes no lock and a removal does
        if (_offers.ContainsKey(series)) _offers.TryRemove(series, out _);
    }

    /// <returns>The series of the offer that no target has claimed.</returns>
    public List<LabelSet> Withdraw(IReadOnlyList<LabelSet> offer) =>
        [.. offer.Where(series => _offers.TryRemove(KeyValuePair.Create(series, offer)))];
}
