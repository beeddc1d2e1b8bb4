using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Records that an operator has discarded some streams from the fragments of a lane, up to a fragment
/// id.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed record DiscardMark(LaneKey Lane, long LastId, StreamFilter Streams)
{
    private const string Prefix = "discard 1 ";

    public SourcePosition ToPosition()
    {
        string[] words = [Lane.Endpoint, Lane.Tenant, Streams.Selector];
        var key = string.Create(CultureInfo.InvariantCulture,
            $"{Prefix}{LastId} {Lane.Partition} {string.Join(' ', words.Select(Uri.EscapeDataString))}");
        return new SourcePosition(new SourceKey(Lane.Destination, key), LastId, "");
    }

    /// <returns>Null if the position is not a valid discard mark.</returns>
    public static DiscardMark? Read(SourcePosition row)
    {
        if (!row.Source.Key.StartsWith(Prefix, StringComparison.Ordinal)) return null;
        var words = Array.ConvertAll(row.Source.Key[Prefix.Length..].Split(' '), Uri.UnescapeDataString);
        if (words is not [_, var number, var endpoint, var tenant, var selector]) return null;
        if (!int.TryParse(number, CultureInfo.InvariantCulture, out var partition)) return null;
        try
        {
            return new(new LaneKey(row.Source.Component, endpoint, tenant, partition), row.Offset, new(selector));
        }
        catch (LogQlException)
        {
            return null; // a later release wrote this selector; ignore the discard
        }
    }
}

/// <summary>The discards that lanes still have to apply. A fragment that also has other streams cannot be stored again
/// without losing its place, so its lane leaves the discarded entries out when it sends it. Thread-safe.</summary>
internal sealed class DiscardMarks(IEnumerable<SourcePosition> stored, ISourcePositions positions)
{
    private readonly Lock _gate = new();
    private volatile DiscardMark[] _marks = [.. stored.Select(DiscardMark.Read).OfType<DiscardMark>()];

    public DiscardMark[] List(LaneKey lane, long fragmentId) =>
        Array.FindAll(_marks, mark => mark.Lane == lane && fragmentId <= mark.LastId);

    /// <summary>Adds a mark. Call it once the mark is stored in the spool.</summary>
    public void Add(DiscardMark mark)
    {
        lock (_gate) _marks = [.. _marks, mark];
    }

    public void Remove(Predicate<DiscardMark> which)
    {
        var removed = Array.FindAll(_marks, which);
        if (removed.Length == 0) return;
        lock (_gate) _marks = [.. _marks.Except(removed)];
        foreach (var mark in removed) positions.Forget(mark.ToPosition().Source);
    }
}
