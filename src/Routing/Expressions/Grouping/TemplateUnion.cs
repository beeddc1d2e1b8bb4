using System.Buffers;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Widens a template so that it also covers another one with the same keywords. Not thread-safe.</summary>
internal sealed class TemplateUnion
{
    private static readonly SearchValues<byte> Separators = SearchValues.Create(" \t,;:=\"'()[]{}|"u8);

    private byte[] _bytes = [];
    private int _length;

    /// <returns><paramref name="template"/> itself if it needs no change.</returns>
    public byte[] Widen(byte[] template, ReadOnlySpan<byte> other)
    {
        if (other.SequenceEqual(template)) return template;
        if (_bytes.Length <= template.Length + other.Length) _bytes = new byte[2 * (template.Length + other.Length)];
        _length = 0;
        ReadOnlySpan<byte> own = template;
        while (true)
        {
            // Skips to the next gap that differs.
            var same = own.SequenceEqual(other) ? own.Length
                : own[..own.CommonPrefixLength(other)].LastIndexOf(Template.Mark) + 1;
            Add(own[..same]);
            own = own[same..];
            other = other[same..];
            var isLast = !own.Contains(Template.Mark);
            var ownGap = Template.TakePart(ref own);
            var otherGap = Template.TakePart(ref other);
            if (!TryAddAligned(ownGap, otherGap)) AddCommonEnds(ownGap, otherGap);
            if (isLast) return _bytes.AsSpan(0, _length).SequenceEqual(template) ? template : _bytes[.._length];
            _bytes[_length++] = Template.Mark;
        }
    }

    /// <summary>For gaps with the same separators: only the tokens that differ become wildcards.</summary>
    private bool TryAddAligned(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var start = _length;
        while (true)
        {
            var same = one[..one.CommonPrefixLength(other)].LastIndexOfAny(Separators) + 1;
            Add(one[..same]);
            one = one[same..];
            other = other[same..];
            var (end, otherEnd) = (one.IndexOfAny(Separators), other.IndexOfAny(Separators));
            if (end < 0 && otherEnd < 0) break;
            if (end < 0 || otherEnd < 0 || one[end] != other[otherEnd])
            {
                _length = start;
                return false;
            }

            AddEither(one[..end], other[..otherEnd]);
            one = one[end..];
            other = other[otherEnd..];
        }

        AddEither(one, other);
        return true;
    }

    private void AddCommonEnds(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var head = one[..one.CommonPrefixLength(other)].LastIndexOfAny(Separators) + 1;
        var tail = 0;
        for (var i = 1; i <= Math.Min(one.Length, other.Length) - head && one[^i] == other[^i]; i++)
            if (Separators.Contains(one[^i])) tail = i;
        Add(one[..head]);
        AddEither(one[head..^tail], other[head..^tail]);
        Add(one[^tail..]);
    }

    private void AddEither(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        if (one.SequenceEqual(other)) Add(one);
        else _bytes[_length++] = HasSpace(one) || HasSpace(other) ? Template.AnyText : Template.AnyWord;
    }

    private static bool HasSpace(ReadOnlySpan<byte> text) => text.ContainsAny((byte)' ', (byte)'\t', Template.AnyText);

    private void Add(ReadOnlySpan<byte> text)
    {
        text.CopyTo(_bytes.AsSpan(_length));
        _length += text.Length;
    }
}
