using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>The entries that one pipeline instance holds, as records for the spool.</summary>
internal sealed class StoredStages(PipelineInstance instance, HolderKey holder, LabelSets labels)
{
    private readonly List<HoldingPlace> _places = instance.ListHoldingPlaces();
    private readonly List<HeldEntry> _entries = [];
    private readonly FieldBuffer _record = new();
    private readonly FieldBuffer _pair = new();

    /// <summary>An entry that has not changed keeps its array, so that the spool does not write it again.</summary>
    public IReadOnlyList<byte[]> Save(string arrival)
    {
        if (!instance.HoldsLines) return [];
        var records = new List<byte[]>();
        foreach (var place in _places)
        {
            place.Stage.ListHeld(_entries);
            var header = new HeldHeader(holder, arrival, place.Before);
            foreach (var entry in _entries) records.Add(entry.Encode(header, instance.Slots, _record, _pair));
            _entries.Clear();
        }

        return records;
    }

    /// <summary>Gives each entry back to its stage. If that stage is gone, or the stages before it have changed, the
    /// entry passes the whole pipeline with the next batch, so that it misses no stage.</summary>
    /// <returns>The number of entries that pass the whole pipeline.</returns>
    public int Restore(IReadOnlyList<byte[]> records, long elapsed)
    {
        var displaced = new List<HeldEntry>();
        foreach (var record in records)
        {
            var (before, entry) = (HeldRecord.ReadHeader(record).Place, HeldEntry.Decode(record, labels));
            if (_places.Find(place => place.Before == before)?.Stage.TryResume(entry, elapsed) != true)
                displaced.Add(entry);
        }

        if (displaced.Count > 0) instance.Prepend([.. displaced.OrderBy(entry => entry.Timestamp)]);
        return displaced.Count;
    }

    /// <summary>At a reload, takes over the entries of the previous pipeline, if each of them then passes exactly the
    /// old stages or exactly the new ones.</summary>
    public bool TryTakeOver(StoredStages previous, IReadOnlyList<byte[]> records, long elapsed)
    {
        var moves = new List<(HoldingPlace From, HoldingPlace To)>();
        foreach (var from in previous._places.Where(place => place.Stage.HoldsLines))
        {
            var to = _places.Find(place => place.Before == from.Before)
                ?? _places.Find(place => place.After == from.After);
            if (to is null || moves.Exists(move => ReferenceEquals(move.To, to))) return false;
            moves.Add((from, to));
        }

        foreach (var record in records)
        {
            var before = HeldRecord.ReadHeader(record).Place;
            // The new stage is empty, and the old one had one entry per stream.
            _ = moves.Find(move => move.From.Before == before).To.Stage
                .TryResume(HeldEntry.Decode(record, labels), elapsed);
        }

        return true;
    }
}
