using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Committing;

/// <summary>The first fragments of a commit, with their positions.</summary>
/// <param name="fragments">All fragments that are to be committed, in order.</param>
/// <param name="ready">Checkpoints whose lines are all in the fragments or stored already. Those of one
/// source are in order.</param>
/// <param name="count">Number of fragments in this part, from <see cref="EndOf"/>.</param>
internal sealed class CommitPart(List<PendingFragment> fragments, List<Checkpoint> ready, int count)
{
    private readonly Dictionary<SourceKey, long> _rest = FirstIn(fragments, count);

    /// <summary>Returns the positions to commit with this part. For each source, that is the last position before any
    /// of its lines in the remaining fragments.</summary>
    /// <param name="room">A scratch dictionary, which must be empty and is left empty. With thousands of sources,
    /// allocating a new one would cause a full garbage collection.</param>
    public SourcePosition[] GetPositions(Dictionary<SourceKey, SourcePosition> room)
    {
        foreach (var checkpoint in ready)
            if (IsBeforeRest(checkpoint)) room[checkpoint.Source] = checkpoint.Position;
        SourcePosition[] positions = [.. room.Values];
        room.Clear();
        return positions;
    }

    /// <summary>Adds the ledger's notes about the lines of this part.</summary>
    /// <param name="complete">Checkpoints whose lines are all in the fragments or stored already.</param>
    public void AddNotes(List<Checkpoint> complete, LedgerNotes sums)
    {
        for (var i = 0; i < count; i++) Add(fragments[i].Notes);
        foreach (var checkpoint in complete)
            if (IsBeforeRest(checkpoint)) Add(checkpoint.Notes);

        void Add(IReadOnlyList<LedgerNote> notes)
        {
            for (var i = 0; i < notes.Count; i++) sums.Add(notes[i]);
        }
    }

    /// <summary>Whether the checkpoint comes before all lines that its source has in the fragments after this
    /// part.</summary>
    public bool IsBeforeRest(Checkpoint checkpoint) =>
        !_rest.TryGetValue(checkpoint.Source, out var first) || checkpoint.Sequence < first;

    /// <summary>Finds where the fragments can be split into two commits. For each source, all lines in the second
    /// commit must have been read after its lines in the first. Otherwise a crash between the commits would duplicate
    /// lines.</summary>
    /// <param name="countMax">The most fragments that the caller wants in the part.</param>
    /// <returns>The number of fragments in the part. It exceeds <paramref name="countMax"/> only if the first fragments
    /// cannot be separated.</returns>
    public static int EndOf(List<PendingFragment> fragments, int countMax)
    {
        if (countMax >= fragments.Count) return fragments.Count;
        var joined = CountJoined(fragments);
        var end = 0;
        for (var (i, open) = (1, 0); i <= fragments.Count && (end == 0 || i <= countMax); i++)
        {
            open += joined[i];
            if (open == 0) end = i;
        }

        return end;
    }

    /// <returns>A difference array. Its sum up to an index is the number of sources whose lines before and after that
    /// index cannot be separated.</returns>
    private static int[] CountJoined(List<PendingFragment> fragments)
    {
        var sources = new Dictionary<SourceKey, List<(int Index, long First, long LastSoFar)>>();
        for (var i = 0; i < fragments.Count; i++)
        {
            foreach (var checkpoint in fragments[i].Checkpoints)
            {
                if (!sources.TryGetValue(checkpoint.Source, out var places)) sources[checkpoint.Source] = places = [];
                var last = places.Count == 0 ? 0 : places[^1].LastSoFar;
                places.Add((i, checkpoint.Sequence, Math.Max(last, checkpoint.Sequence)));
            }
        }

        var joined = new int[fragments.Count + 1];
        foreach (var places in sources.Values)
        {
            var first = long.MaxValue;
            for (var i = places.Count - 1; i > 0; i--)
            {
                first = Math.Min(first, places[i].First);
                if (places[i - 1].LastSoFar < first) continue;
                joined[places[i - 1].Index + 1]++;
                joined[places[i].Index + 1]--;
            }
        }

        return joined;
    }

    /// <returns>For each source, the first checkpoint with lines after the part.</returns>
    private static Dictionary<SourceKey, long> FirstIn(List<PendingFragment> fragments, int from)
    {
        var first = new Dictionary<SourceKey, long>();
        for (var i = from; i < fragments.Count; i++)
        {
            foreach (var checkpoint in fragments[i].Checkpoints)
                if (checkpoint.Sequence < first.GetValueOrDefault(checkpoint.Source, long.MaxValue))
                    first[checkpoint.Source] = checkpoint.Sequence;
        }

        return first;
    }
}
