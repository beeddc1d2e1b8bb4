using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Weir.Routing.RabbitMq;

/// <summary>Entries of a lane that are ready for its writer, in order, and the size of their lines.</summary>
internal sealed class ReadyEntries : IReadOnlyCollection<LaneEntry>
{
    private readonly Queue<LaneEntry> _entries = new();

    public int Count => _entries.Count;

    public long LineBytes { get; private set; }

    public void Enqueue(LaneEntry entry)
    {
        _entries.Enqueue(entry);
        LineBytes += entry.Message.Facts.LineBytes;
    }

    public bool TryPeek([MaybeNullWhen(false)] out LaneEntry entry) => _entries.TryPeek(out entry);

    public LaneEntry Dequeue()
    {
        var entry = _entries.Dequeue();
        LineBytes -= entry.Message.Facts.LineBytes;
        return entry;
    }

    /// <summary>Removes all entries.</summary>
    public LaneEntry[] TakeAll()
    {
        var entries = _entries.ToArray();
        _entries.Clear();
        LineBytes = 0;
        return entries;
    }

    public IEnumerator<LaneEntry> GetEnumerator() => _entries.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
