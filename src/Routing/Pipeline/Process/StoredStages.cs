using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Saves and restores the entries that one pipeline instance holds, as records for the spool or for the
/// pipeline that replaces it.</summary>
internal sealed class StoredStages(PipelineInstance instance, HolderKey holder, LabelSets labels)
{
    private readonly List<HoldingPlace> _places = instance.ListHoldingPlaces();
    private readonly List<HeldEntry> _entries = [];
    private readonly FieldBuffer _record = new();
    private readonly FieldBuffer _pair = new();

    /// <summary>Encodes all held entries. An entry that has not changed keeps its array, so that the spool does not
    /// write it again.</summary>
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
    public int Restore(IReadOnlyList<byte[]> records, long silence)
    {
        var displaced = new List<HeldEntry>();
        foreach (var record in records)
        {
            var (before, entry) = (HeldRecord.ReadHeader(record).Place, HeldEntry.Decode(record, labels));
            if (_places.Find(place => place.Before == before)?.Stage.TryResume(entry, silence) != true)
                displaced.Add(entry);
        }

        return Prepend(displaced);
    }

    /// <summary>At a reload, moves the held entries of the previous pipeline into the matching stages of this one. A
    /// stage matches if the stages before it are unchanged, or if the stages after it and the downstream components are
    /// unchanged. Each entry then passes either exactly the new stages or exactly the old ones.</summary>
    /// <param name="isDownstreamKept">Whether the components downstream still have their old stages.</param>
    /// <returns>False, with nothing moved, if a stage that holds entries has no match of its own.</returns>
    public bool TryTakeOver(StoredStages previous, bool isDownstreamKept, long silence)
    {
        var moves = new List<(HoldingPlace From, HoldingPlace To)>();
        foreach (var from in previous._places.Where(place => place.Stage.HoldsLines))
        {
            var to = _places.Find(place => place.Before == from.Before)
                ?? _places.Find(place => isDownstreamKept && place.After == from.After);
            if (to is null || moves.Exists(move => ReferenceEquals(move.To, to))) return false;
            moves.Add((from, to));
        }

        // TryResume cannot fail here, because the new stage is empty and the old one held at most one entry per stream.
        foreach (var (from, to) in moves)
            foreach (var entry in previous.Copy(from)) _ = to.Stage.TryResume(entry, silence);
        return true;
    }

    /// <summary>At a reload, lets the entries of the previous pipeline pass all stages with the next batch.</summary>
    /// <returns>The number of entries.</returns>
    public int Restart(StoredStages previous) => Prepend([.. previous._places.SelectMany(previous.Copy)]);

    private int Prepend(List<HeldEntry> entries)
    {
        if (entries.Count > 0) instance.Prepend([.. entries.OrderBy(entry => entry.Timestamp)]);
        return entries.Count;
    }

    /// <summary>Copies the entries that a stage holds, by encoding and decoding them. The encoded form identifies
    /// extracted values by name, which is needed because another pipeline stores them under other indexes
    /// (slots).</summary>
    private List<HeldEntry> Copy(HoldingPlace place)
    {
        var entries = new List<HeldEntry>();
        place.Stage.ListHeld(entries);
        var header = new HeldHeader(holder, LedgerOutcome.Read, place.Before);
        return entries.ConvertAll(entry =>
        {
            var copy = HeldEntry.Decode(entry.Encode(header, instance.Slots, _record, _pair), labels);
            copy.ResumeAt(entry.Resume);
            return copy;
        });
    }
}
