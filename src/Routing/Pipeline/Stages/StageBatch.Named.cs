using System.Buffers;
using System.Text;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Stores extracted values whose names are only known at run time, as with the <c>regex</c> of the json and
/// logfmt stages. Each entry has a list of them, beside the table of slots.</summary>
public sealed partial class StageBatch
{
    /// <summary>The maximum number of run-time names per entry. Further names are ignored, so that a hostile line costs
    /// no more than a long one.</summary>
    public const int NamesMax = 512;

    /// <summary>The longest name, in bytes, that <see cref="GetNamed"/> looks up. Longer names count as
    /// absent.</summary>
    public const int NameBytesMax = 1024;

    private NamedValue[] _named = [];
    private int[] _namedHeads = [];
    private int _namedCount;

    /// <summary>Sets a value whose name lies in the arena. It goes into the name's slot if a stage mentions that name,
    /// and otherwise into the entry's list.</summary>
    public void SetNamed(int entry, int nameStart, int nameLength, ExtractedValue value)
    {
        var name = Lines.Bytes.Slice(nameStart, nameLength);
        if (Slots.TryFind(name, out var slot))
        {
            Set(entry, slot, value);
            return;
        }

        EnsureNamed(entry);
        var count = 0;
        for (var at = _namedHeads[entry]; at > 0; at = _named[at - 1].Next)
        {
            ref var known = ref _named[at - 1];
            if (Lines.Bytes.Slice(known.NameStart, known.NameLength).SequenceEqual(name))
            {
                known = known with { Value = value };
                return;
            }

            if (++count == NamesMax) return;
        }

        if (_namedCount == _named.Length) Grow(ref _named, _namedCount);
        _named[_namedCount++] = new NamedValue(nameStart, nameLength, value, _namedHeads[entry]);
        _namedHeads[entry] = _namedCount;
    }

    /// <summary>Iterates over the entry's values with run-time names, newest first. Start with a cursor of 0, and call
    /// until the result is false.</summary>
    public bool NextNamed(int entry, ref int cursor, out NamedValue named)
    {
        named = default;
        if (entry >= _namedHeads.Length) return false;
        var at = cursor == 0 ? _namedHeads[entry] : cursor;
        if (at <= 0) return false;
        named = _named[at - 1];
        cursor = named.Next == 0 ? -1 : named.Next;
        return true;
    }

    /// <summary>Returns the value of a name that may have no slot. It falls back to the entry's list, and then to the
    /// labels that the entry arrived with.</summary>
    public ExtractedValue GetNamed(int entry, string name)
    {
        Span<byte> utf8 = stackalloc byte[NameBytesMax];
        if (!Encoding.UTF8.TryGetBytes(name, utf8, out var length)) return ExtractedValue.Absent;
        if (TryFind(entry, utf8[..length], out var value)) return value;
        if (!OriginOf(entry).TryGet(name, out var text)) return ExtractedValue.Absent;
        var bytes = Encoding.UTF8.GetBytes(text);
        return ExtractedValue.Text(Lines.Append(bytes), bytes.Length);
    }

    /// <summary>Whether the entry has an extracted value or an original label with this name.</summary>
    /// <param name="name">The name. It must not lie in the arena, and matches a label only if it is ASCII.</param>
    public bool Has(int entry, ReadOnlySpan<byte> name)
    {
        if (TryFind(entry, name, out var value)) return value.Exists;
        foreach (var label in OriginOf(entry).Labels)
            if (Ascii.Equals(name, label.Name)) return true;
        return false;
    }

    /// <summary>Looks up a name in the table of slots, and then in the entry's list.</summary>
    private bool TryFind(int entry, ReadOnlySpan<byte> name, out ExtractedValue value)
    {
        if (Slots.TryFind(name, out var slot))
        {
            value = Get(entry, slot);
            return true;
        }

        var cursor = 0;
        while (NextNamed(entry, ref cursor, out var named))
        {
            if (!Lines.Bytes.Slice(named.NameStart, named.NameLength).SequenceEqual(name)) continue;
            value = named.Value;
            return true;
        }

        value = default;
        return false;
    }

    /// <summary>Copies the values with run-time names from one entry to a new one.</summary>
    private void CopyNamed(int from, int to)
    {
        var cursor = 0;
        while (NextNamed(from, ref cursor, out var named)) SetNamed(to, named.NameStart, named.NameLength, named.Value);
    }

    private void EnsureNamed(int entry)
    {
        if (entry < _namedHeads.Length) return;
        var heads = ArrayPool<int>.Shared.Rent(Math.Max(entry + 1, _orders.Length));
        heads.AsSpan().Clear();
        _namedHeads.CopyTo(heads, 0);
        if (_namedHeads.Length > 0) ArrayPool<int>.Shared.Return(_namedHeads);
        _namedHeads = heads;
    }

    private void ReturnNamed()
    {
        if (_namedHeads.Length == 0) return;
        ArrayPool<int>.Shared.Return(_namedHeads);
        if (_named.Length > 0) ArrayPool<NamedValue>.Shared.Return(_named);
        _namedHeads = [];
        _named = [];
        _namedCount = 0;
    }
}

/// <summary>An extracted value with a run-time name. Both the name and the value lie in the arena.</summary>
/// <param name="Next">The 1-based index of the entry's next value, or 0 at the end.</param>
public readonly record struct NamedValue(int NameStart, int NameLength, ExtractedValue Value, int Next);
