using System.Text;
using Weir.Routing.Foundation.Memory;

namespace Weir.Node.Deliver.Store;

/// <summary>A query exceeds a limit, or cannot be evaluated. The message is sent to the client.</summary>
internal sealed class StoreLimitException(string message) : Exception(message);

/// <summary>Keeps the newest, or oldest, of the entries added to it, up to a limit. This is all of a query's result
/// that is held in memory.</summary>
/// <remarks>As in Loki, two entries of a stream with the same time and text count as one. Entries with the same
/// timestamp keep their order of arrival.</remarks>
internal sealed class LineSelection(bool isForward, int limit)
{
    /// <summary>The size limit for the lines of one response, in bytes.</summary>
    public const int BytesMax = 64 * 1024 * 1024;

    private readonly SortedSet<Selected> _kept = new(Comparer<Selected>.Create(
        (one, other) =>
            one.Rank != other.Rank ? one.Rank.CompareTo(other.Rank) : one.Arrival.CompareTo(other.Arrival)));

    private readonly HashSet<(string Stream, long Timestamp, string Line)> _seen = [];
    private readonly int _sign = isForward ? 1 : -1;
    private long _arrivals;
    private long _bytes;

    /// <summary>The room of the heap, which can lower <see cref="BytesMax"/>.</summary>
    public HeapRoom Room { get; init; } = HeapRoom.OfProcess;

    public bool IsForward => isForward;

    public int Limit => limit;

    public bool IsFull => _kept.Count == limit;

    /// <summary>The entries, in the order of the query's direction.</summary>
    public IEnumerable<FoundEntry> Entries => _kept.Select(selected => selected.Entry);

    /// <summary>Whether an entry with this timestamp could still be selected.</summary>
    public bool Wants(long timestamp) => _kept.Count < limit || _sign * timestamp <= _kept.Max!.Rank;

    /// <exception cref="StoreLimitException">The lines exceed the size limit of a response.</exception>
    public void Add(FoundEntry entry)
    {
        if (!Wants(entry.Timestamp)) return;
        var stream = StoreSeries.KeyOf(entry.Labels);
        if (!_seen.Add((stream, entry.Timestamp, entry.Line))) return;
        _kept.Add(new Selected(entry, stream, _sign * entry.Timestamp, (_sign * entry.Push, _sign * ++_arrivals)));
        _bytes += Encoding.UTF8.GetByteCount(entry.Line);
        if (_kept.Count > limit) RemoveLast();
        var bytesMax = Room.Fit(BytesMax, MemoryCosts.ResultByte);
        if (_bytes <= bytesMax.Value) return;

        var orMemory = bytesMax.IsLowered ? ", or raise Weir's memory limit" : "";
        throw new StoreLimitException($"the result exceeds {bytesMax.Value} bytes: use a lower limit{orMemory}");
    }

    /// <summary>Groups the entries by stream. Streams are ordered by their first entry, and each has its entries in
    /// order.</summary>
    public IEnumerable<IEnumerable<FoundEntry>> Streams() => _kept
        .GroupBy(selected => selected.Stream, selected => selected.Entry, StringComparer.Ordinal);

    private void RemoveLast()
    {
        var last = _kept.Max!;
        _kept.Remove(last);
        _seen.Remove((last.Stream, last.Entry.Timestamp, last.Entry.Line));
        _bytes -= Encoding.UTF8.GetByteCount(last.Entry.Line);
    }

    private sealed record Selected(FoundEntry Entry, string Stream, long Rank, (long Push, long Place) Arrival);
}
