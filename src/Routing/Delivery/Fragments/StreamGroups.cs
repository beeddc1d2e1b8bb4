using System.Runtime.CompilerServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Fragments;

/// <summary>Groups entries of one batch by stream, in order, without allocating once it is warm.</summary>
internal sealed class StreamGroups
{
    // The most bytes of a stream's header besides its labels: two tags and two lengths of at most 5 bytes.
    private const int HeaderBytesMax = 12;
    private const int None = -1;
    private const int RecentPlaces = 32;

    private readonly Dictionary<LabelSet, int> _index = [];
    private readonly int[] _recent = new int[RecentPlaces]; // caches group indexes, by the hash of the label set
    private Group[] _groups = new Group[16];
    private int[] _next = [];
    private int _count;

    /// <summary>An upper bound for the size of the groups in a push request.</summary>
    public int BytesMax { get; private set; }

    public int Entries { get; private set; }

    public int LineBytes { get; private set; }

    public int Streams => _count;

    public LabelSet GetLabels(int group) => _groups[group].Labels;

    /// <summary>The size of a group's encoded entries.</summary>
    public int GetBytes(int group) => _groups[group].EntriesBytes;

    public void Begin(LogBatch batch)
    {
        _groups.AsSpan(0, _count).Clear();
        _index.Clear();
        _count = BytesMax = Entries = LineBytes = 0;
        if (_next.Length < batch.Count) _next = new int[batch.Count + batch.Count / 2];
    }

    /// <returns>False, with nothing changed, if the entry would exceed a limit. The first entry always fits.</returns>
    public bool TryAdd(int index, in Entry entry, int bytesMax, int lineBytesMax)
    {
        var bytes = PushRequestWriter.EntryBytes(entry.Timestamp, entry.LineLength, entry.MetadataLength);
        var isKnown = TryFind(entry.Labels, out var found);
        var added = bytes + (isKnown ? 0 : HeaderBytesMax + entry.Labels.Stream.Length);
        if (Entries > 0 && (BytesMax + added > bytesMax || LineBytes + entry.LineLength > lineBytesMax)) return false;

        if (!isKnown) found = AddGroup(entry.Labels);
        ref var group = ref _groups[found];
        if (group.First == None) group.First = index;
        else _next[group.Last] = index;
        group.Last = index;
        _next[index] = None;
        group.EntriesBytes += bytes;
        BytesMax += added;
        LineBytes += entry.LineLength;
        Entries++;
        return true;
    }

    /// <summary>Writes the entries of one group, without the header of their stream.</summary>
    public FragmentFacts WriteEntries(int group, LogBatch batch, Span<byte> destination)
    {
        var written = 0;
        var count = 0;
        var lineBytes = 0;
        var oldest = long.MaxValue;
        var newest = long.MinValue;
        var entries = batch.Entries;
        for (var i = _groups[group].First; i != None; i = _next[i])
        {
            ref var entry = ref entries[i];
            written += PushRequestWriter.WriteEntry(
                destination[written..], entry.Timestamp, batch.Line(entry), batch.Metadata(entry));
            count++;
            lineBytes += entry.LineLength;
            oldest = Math.Min(oldest, entry.Timestamp);
            newest = Math.Max(newest, entry.Timestamp);
        }

        return new FragmentFacts(written, count, lineBytes, oldest, newest);
    }

    /// <summary>Counts the entries by stream and hour.</summary>
    public void Count(LogBatch batch, StreamTally tally)
    {
        var entries = batch.Entries;
        foreach (ref var group in _groups.AsSpan(0, _count))
        {
            tally.Begin(group.Labels, group.EntriesBytes);
            for (var i = group.First; i != None; i = _next[i]) tally.Add(entries[i].Timestamp, entries[i].LineLength);
        }
    }

    public void AddStreamsTo(HashSet<LabelSet> streams)
    {
        foreach (ref var group in _groups.AsSpan(0, _count)) streams.Add(group.Labels);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryFind(LabelSet labels, out int group)
    {
        ref var recent = ref _recent[labels.Hash % RecentPlaces];
        group = recent;
        if (ReferenceEquals(_groups[group].Labels, labels)) return true;
        if (!_index.TryGetValue(labels, out group)) return false;
        recent = group;
        return true;
    }

    private int AddGroup(LabelSet labels)
    {
        if (_count == _groups.Length) Array.Resize(ref _groups, _count * 2);
        _groups[_count] = new Group { Labels = labels, First = None };
        _index[labels] = _count;
        return _count++;
    }

    private struct Group
    {
        public LabelSet Labels;
        public int First;
        public int Last;
        public int EntriesBytes;
    }
}
