using System.Text;
using System.Text.Unicode;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Json;

namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary>The values that a fixed set of labels has for the current line, as UTF-8 in a reused buffer. A label is
/// addressed by its index, called a slot. Writes to slot -1 are ignored.</summary>
internal sealed class LabelSlots
{
    private const string Extracted = "_extracted";

    /// <summary>The largest buffer that is reused. A larger one is released when the next line begins.</summary>
    private const int KeptBytesMax = 64 * 1024;

    private readonly string[] _names;
    private readonly int[] _extractedSlots;
    private readonly int _errorSlot;
    private readonly Value[] _values;
    private byte[] _bytes = [];
    private int _used;

    /// <param name="names">The labels. A name such as <c>a_extracted</c> also creates a slot for <c>a</c>, because the
    /// presence of <c>a</c> decides whether a parsed field is renamed.</param>
    public LabelSlots(IEnumerable<string> names)
    {
        _names = [.. names.SelectMany(ListWithOrigins).Distinct(StringComparer.Ordinal)];
        _extractedSlots = [.. _names.Select(name => Find(name + Extracted))];
        _errorSlot = Find(LogPipeline.ErrorLabel);
        _values = new Value[_names.Length];
        Tree = NameTree.Build(_names);
    }

    public IReadOnlyList<string> Names => _names;

    /// <summary>A trie of <see cref="Names"/>, in which the index of each name is its slot.</summary>
    public NameTree Tree { get; }

    /// <summary>The number that <c>unwrap</c> has read, or NaN if there is none.</summary>
    public double Number { get; set; }

    /// <summary>The value of the label in a slot; empty if the line has no such label.</summary>
    public ReadOnlySpan<byte> this[int slot] => _bytes.AsSpan(_values[slot].Start, _values[slot].Length);

    /// <returns>-1 if the label has no slot.</returns>
    public int Find(string name) => Array.IndexOf(_names, name);

    public bool IsSet(int slot) => _values[slot].IsSet;

    /// <summary>Whether the stream or the metadata has the label, even if a stage has removed it.</summary>
    public bool IsGiven(int slot) => _values[slot].IsGiven;

    /// <summary>Returns the slot to which a parser writes a field that has the same name as this slot's label. If the
    /// stream or the metadata already has that label, the field is renamed to <c>NAME_extracted</c>, as in
    /// Loki.</summary>
    /// <returns>-1 if the resulting name has no slot.</returns>
    public int GetTarget(int slot) => slot >= 0 && _values[slot].IsGiven ? _extractedSlots[slot] : slot;

    /// <returns>Null if the line has no such label.</returns>
    public string? GetText(int slot) => IsSet(slot) ? Encoding.UTF8.GetString(this[slot]) : null;

    /// <summary>Starts a line with the labels that it has before the first stage.</summary>
    /// <returns>False if metadata has a name or a value that slots cannot represent.</returns>
    public bool TryBegin(LabelSet stream, ReadOnlySpan<Label> decoded, ReadOnlySpan<byte> metadata)
    {
        if (_bytes.Length > KeptBytesMax) _bytes = [];
        _used = 0;
        Number = double.NaN;
        for (var slot = 0; slot < _names.Length; slot++)
        {
            _values[slot] = default;
            if (!stream.TryGet(_names[slot], out var value)) continue;
            SetText(slot, value);
            _values[slot].IsGiven = true;
            _values[slot].IsOfStream = true;
        }

        foreach (var (name, value) in decoded) SetText(GiveMetadata(Find(name)), value);
        if (metadata.IsEmpty) return true;
        for (var pairs = new MetadataReader(metadata); pairs.Read();)
        {
            if (!NameTree.CanFollow(pairs.Name)) return false;
            var slot = GiveMetadata(Tree.FollowFirst(pairs.Name)?.Index ?? -1);
            if (slot >= 0 && !Utf8.IsValid(pairs.Value)) return false;
            Set(slot, pairs.Value, isEscaped: false);
        }

        return true;
    }

    /// <param name="isEscaped">The value has JSON's escapes, which are decoded.</param>
    public void Set(int slot, ReadOnlySpan<byte> value, bool isEscaped)
    {
        if (slot < 0) return;
        var room = Reserve(value.Length);
        if (!isEscaped) value.CopyTo(room);
        Commit(slot, isEscaped ? JsonLiteral.Unescape(value, room) : value.Length);
    }

    /// <param name="value">From <see cref="LenientJson"/>.</param>
    public void SetJson(int slot, ReadOnlySpan<byte> value)
    {
        if (slot >= 0) Commit(slot, LenientJson.Decode(value, Reserve(value.Length)));
    }

    public void SetError(string error) => SetText(_errorSlot, error);

    public void Remove(int slot)
    {
        _values[slot].IsSet = false;
        _values[slot].Length = 0;
    }

    private static IEnumerable<string> ListWithOrigins(string name)
    {
        for (; name.EndsWith(Extracted, StringComparison.Ordinal); name = name[..^Extracted.Length]) yield return name;
        yield return name;
    }

    /// <summary>Returns the slot for metadata that has the same name as this slot's label, and marks it as given
    /// (<see cref="IsGiven"/>). If the stream has that label, the metadata is renamed to
    /// <c>NAME_extracted</c>.</summary>
    /// <returns>-1 if the resulting name has no slot.</returns>
    private int GiveMetadata(int slot)
    {
        if (slot >= 0 && _values[slot].IsOfStream) slot = _extractedSlots[slot];
        if (slot >= 0) _values[slot].IsGiven = true;
        return slot;
    }

    private void SetText(int slot, string value)
    {
        if (slot >= 0) Commit(slot, Encoding.UTF8.GetBytes(value, Reserve(value.Length * 3)));
    }

    private Span<byte> Reserve(int bytes)
    {
        if (_bytes.Length - _used < bytes) Array.Resize(ref _bytes, Math.Max(_used + bytes, _bytes.Length * 2));
        return _bytes.AsSpan(_used);
    }

    private void Commit(int slot, int length)
    {
        ref var value = ref _values[slot];
        value.Start = _used;
        value.Length = length;
        value.IsSet = true;
        _used += length;
    }

    private struct Value
    {
        public int Start;
        public int Length;
        public bool IsSet;
        public bool IsGiven;
        public bool IsOfStream;
    }
}
