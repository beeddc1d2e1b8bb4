using System.Buffers;
using System.Diagnostics;
using System.Text;
using System.Runtime.CompilerServices;
using Weir.Protocol.Batches;

namespace Weir.Routing.Pipeline.Stages;

// Not split: its arrays are indexed by the same entries, and are rented, grown and returned together.
/// <summary>A batch while the stages process it: its entries, which of them are still live and in what order, and their
/// extracted values.</summary>
/// <remarks>The values form a table, with a row for each entry and a column for each name that is known when the
/// configuration loads (<see cref="SlotTable"/>). Their text lies in the arena of <see cref="Lines"/>. Adding to the
/// arena may move it, so get values (offsets) first and spans last. Each source has one instance, which only its loop
/// uses. The memory is rented for one batch at a time.</remarks>
public sealed partial class StageBatch(SlotTable slots)
{
    /// <summary>The order for a released entry that must come before every entry of the batch.</summary>
    public const int OrderFirst = -1;

    /// <summary>The order for a released entry that must come after every entry of the batch.</summary>
    public const int OrderLast = int.MaxValue;

    private readonly LabelText[] _labelTexts = new LabelText[slots.Count];
    private readonly List<(string Reason, int Lines)> _dropped = [];
    private LogBatch? _lines;
    private ExtractedValue[] _values = [];
    private LabelSet[] _origins = [];
    private int[] _orders = [];
    private int[] _live = [];
    private int[] _next = [];
    private int _liveCount;
    private int _nextCount;

    public SlotTable Slots { get; } = slots;

    /// <summary>The entries and their arena.</summary>
    public LogBatch Lines => _lines!;

    /// <summary>Nanoseconds since the epoch, the same for all entries of the batch.</summary>
    public long Now { get; private set; }

    /// <summary>A reading of the monotonic clock in nanoseconds, for rate limits.</summary>
    public long Elapsed { get; private set; }

    /// <summary>Whether no more lines will come, so that stages must release all held lines.</summary>
    public bool Ending { get; private set; }

    /// <summary>The current reading, in nanoseconds, of the clock by which held lines time out. That clock stops while
    /// Weir itself is delayed, for example by backpressure, so that such a delay is not mistaken for a silent
    /// stream.</summary>
    internal long Silence { get; set; }

    internal SourceActivity Activity { get; set; }

    internal ReadPause Pause { get; } = new();

    /// <summary>How long the batch must wait before it goes on, for stages that limit a rate.</summary>
    public TimeSpan Delay { get; private set; }

    /// <summary>The indexes of the remaining entries, in output order. A filter moves the indexes that it keeps to the
    /// front, and then truncates the list.</summary>
    public Span<int> Live => _live.AsSpan(0, _liveCount);

    /// <summary>The lines that stages dropped from this batch, by reason. Valid until the next batch.</summary>
    public IReadOnlyList<(string Reason, int Lines)> Dropped => _dropped;

    /// <summary>Starts a batch. All entries are live, and their labels are the only extracted values.</summary>
    public void Begin(LogBatch lines, long now, long elapsed, bool ending)
    {
        _lines = lines;
        _dropped.Clear();
        Now = now;
        Elapsed = elapsed;
        Pause.NoteBatch(lines, elapsed);
        Ending = ending;
        Delay = TimeSpan.Zero;
        Array.Clear(_labelTexts);
        var count = lines.Count;
        RentFor(Math.Max(count, 16));
        _values.AsSpan(0, count * Slots.Count).Clear();
        var entries = lines.Entries;
        for (var i = 0; i < count; i++)
        {
            _live[i] = i;
            _orders[i] = i;
            _origins[i] = entries[i].Labels;
        }

        _liveCount = count;
    }

    /// <summary>Leaves only the live entries in the batch, in output order, and gives the rented memory back to the
    /// pool.</summary>
    public void End()
    {
        Lines.Keep(Live);
        Return();
        _lines = null;
    }

    /// <summary>Keeps the first <paramref name="count"/> of <see cref="Live"/>.</summary>
    public void Truncate(int count)
    {
        Debug.Assert(count <= _liveCount, "more than there are");
        _liveCount = count;
    }

    /// <summary>Keeps the first <paramref name="count"/> live entries, and counts the others as dropped.</summary>
    public void Truncate(int count, DropCounter dropped)
    {
        CountDropped(_liveCount - count, dropped);
        Truncate(count);
    }

    /// <summary>Counts entries that a stage drops deliberately by not emitting them.</summary>
    public void CountDropped(int count, DropCounter dropped)
    {
        if (count == 0) return;
        dropped.Metric.Add((long)count);
        _dropped.Add((dropped.Reason, count));
    }

    /// <summary>Starts a new list of live entries, for a stage that adds some: <see cref="Emit"/> each, then
    /// <see cref="FinishOutput"/>.</summary>
    /// <remarks><see cref="Live"/> stays as it was until then.</remarks>
    public void StartOutput() => _nextCount = 0;

    public void Emit(int entry)
    {
        if (_nextCount == _next.Length) Grow(ref _next, _nextCount);
        _next[_nextCount++] = entry;
    }

    public void FinishOutput()
    {
        (_live, _next) = (_next, _live);
        _liveCount = _nextCount;
    }

    /// <summary>Merges entries that were set aside back into the live ones, in the batch's order.</summary>
    /// <param name="aside">In ascending order.</param>
    public void Merge(ReadOnlySpan<int> aside)
    {
        StartOutput();
        var taken = 0;
        for (var i = 0; i < _liveCount; i++)
        {
            var order = _orders[_live[i]];
            while (taken < aside.Length && _orders[aside[taken]] < order) Emit(aside[taken++]);
            Emit(_live[i]);
        }

        while (taken < aside.Length) Emit(aside[taken++]);
        FinishOutput();
    }

    /// <summary>Returns an entry's sort key within the batch. Entries derived from it get the same key.</summary>
    public int OrderOf(int entry) => _orders[entry];

    /// <summary>Adds an entry, which becomes live once it is emitted. Invalidates earlier spans of entries.</summary>
    /// <param name="origin">The entry's original labels, which are its default extracted values.</param>
    /// <returns>The index of the new entry.</returns>
    public int Add(in Entry entry, LabelSet origin, int order)
    {
        var index = Lines.Count;
        EnsureRows(index + 1);
        ref var added = ref Lines.Add(entry.Timestamp, entry.Labels, entry.LineStart, entry.LineLength, entry.Resume);
        added.MetadataStart = entry.MetadataStart;
        added.MetadataLength = entry.MetadataLength;
        added.IsStderr = entry.IsStderr;
        _values.AsSpan(index * Slots.Count, Slots.Count).Clear();
        _origins[index] = origin;
        _orders[index] = order;
        return index;
    }

    /// <summary>Adds a copy of an entry, including its extracted values.</summary>
    /// <returns>The index of the copy. The caller still has to emit it.</returns>
    public int Copy(int entry)
    {
        var copied = Lines[entry];
        var index = Add(copied, _origins[entry], _orders[entry]);
        _values.AsSpan(entry * Slots.Count, Slots.Count).CopyTo(_values.AsSpan(index * Slots.Count));
        CopyNamed(entry, index);
        return index;
    }

    /// <summary>Returns the labels that the entry arrived with.</summary>
    public LabelSet OriginOf(int entry) => _origins[entry];

    /// <summary>Makes the batch wait at least this long before it is sent on.</summary>
    public void DelayFor(TimeSpan delay) => Delay = delay > Delay ? delay : Delay;

    /// <summary>Returns the value of a slot. This may move the arena, so call it before taking any span.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ExtractedValue Get(int entry, int slot)
    {
        ref var value = ref _values[entry * Slots.Count + slot];
        if (value.Kind == ExtractedKind.Unset) value = FromLabel(_origins[entry], slot);
        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Set(int entry, int slot, ExtractedValue value) => _values[entry * Slots.Count + slot] = value;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Text(in ExtractedValue value) => Lines.Bytes.Slice(value.Start, value.Length);

    /// <summary>Gets a stage's input: the entry's line for slot -1, or else the text of the slot.</summary>
    /// <returns>False when the slot is absent or has no text.</returns>
    public bool TryInput(int entry, int slot, out ExtractedValue input)
    {
        input = slot < 0 ? ExtractedValue.Text(Lines[entry].LineStart, Lines[entry].LineLength) : Get(entry, slot);
        return input.HasText;
    }

    /// <summary>Prepares the live entries for the nested stages of a <c>stage.match</c>: each current label of an entry
    /// overwrites the extracted value of the same name.</summary>
    public void TakeLabelsAsValues()
    {
        foreach (var entry in Live)
        {
            var labels = Lines[entry].Labels;
            for (var slot = 0; slot < Slots.Count; slot++)
            {
                // An unset slot falls back to the entry's original labels, which are replaced below. So if the current
                // labels lack the name, call Get, which stores the fallback value in the slot.
                var now = FromLabel(labels, slot);
                if (now.Exists) Set(entry, slot, now);
                else Get(entry, slot);
            }

            _origins[entry] = labels;
        }
    }

    /// <summary>Returns the value of the label that is named like the slot. The value is copied into the batch once,
    /// and reused while the label set stays the same.</summary>
    private ExtractedValue FromLabel(LabelSet labels, int slot)
    {
        ref var known = ref _labelTexts[slot];
        if (ReferenceEquals(known.Labels, labels)) return known.Value;
        var value = ExtractedValue.Absent;
        if (labels.TryGet(Slots.NameOf(slot), out var text))
        {
            var length = Encoding.UTF8.GetByteCount(text);
            Encoding.UTF8.GetBytes(text, Lines.Reserve(length).Span);
            value = ExtractedValue.Text(Lines.Advance(length), length);
        }

        known = new LabelText(labels, value);
        return value;
    }

    private void EnsureRows(int rows)
    {
        if (rows > _orders.Length) Grow(ref _orders, rows - 1);
        if (rows > _origins.Length) Grow(ref _origins, rows - 1);
        if (rows * Slots.Count > _values.Length) Grow(ref _values, (rows - 1) * Slots.Count, Slots.Count);
    }

    private static void Grow<T>(ref T[] array, int used, int least = 1)
    {
        var grown = ArrayPool<T>.Shared.Rent(Math.Max(array.Length * 2, used + least));
        array.AsSpan(0, used).CopyTo(grown);
        ArrayPool<T>.Shared.Return(array, clearArray: !typeof(T).IsValueType);
        array = grown;
    }

    private void RentFor(int entries)
    {
        _values = ArrayPool<ExtractedValue>.Shared.Rent(entries * Slots.Count);
        _origins = ArrayPool<LabelSet>.Shared.Rent(entries);
        _orders = ArrayPool<int>.Shared.Rent(entries);
        _live = ArrayPool<int>.Shared.Rent(entries);
        _next = ArrayPool<int>.Shared.Rent(entries);
    }

    private void Return()
    {
        ArrayPool<ExtractedValue>.Shared.Return(_values);
        ArrayPool<LabelSet>.Shared.Return(_origins, clearArray: true);
        ArrayPool<int>.Shared.Return(_orders);
        ArrayPool<int>.Shared.Return(_live);
        ArrayPool<int>.Shared.Return(_next);
        _values = [];
        _origins = [];
        _orders = _live = _next = [];
        _liveCount = 0;
        ReturnNamed();
    }

    private readonly record struct LabelText(LabelSet? Labels, ExtractedValue Value);
}
