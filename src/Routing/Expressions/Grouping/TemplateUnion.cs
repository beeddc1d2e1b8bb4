using System.Buffers;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Widens a template so that it also covers another one with the same keywords. Not thread-safe.</summary>
internal sealed class TemplateUnion
{
    private static readonly SearchValues<byte> Separators = SearchValues.Create(" \t,;:=\"'()[]{}|\\"u8);

    private byte[] _bytes = [];
    private int _length;

    /// <returns><paramref name="template"/> itself if it needs no change.</returns>
    public byte[] Widen(byte[] template, ReadOnlySpan<byte> other)
    {
        if (other.SequenceEqual(template)) return template;
        var bytesMax = 2 * (template.Length + other.Length + 1);
        if (_bytes.Length < bytesMax) _bytes = new byte[2 * bytesMax];
        _length = 0;
        ReadOnlySpan<byte> own = template;
        while (true)
        {
            // Copy the common beginning of both templates, up to the next text between keywords that differs.
            var same = own.SequenceEqual(other) ? own.Length
                : own[..own.CommonPrefixLength(other)].LastIndexOf(Template.Mark) + 1;
            Add(own[..same]);
            own = own[same..];
            other = other[same..];
            var isLast = !own.Contains(Template.Mark);
            var ownGap = Template.TakePart(ref own);
            var otherGap = Template.TakePart(ref other);
            if (!TryAddAligned(ownGap, otherGap)) AddCommonFields(ownGap, otherGap);
            if (isLast) return _bytes.AsSpan(0, _length).SequenceEqual(template) ? template : _bytes[.._length];
            _bytes[_length++] = Template.Mark;
        }
    }

    /// <summary>Merges two texts between keywords if they have the same separators. Only the tokens that differ become
    /// wildcards.</summary>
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

    /// <summary>Merges two texts with different fields. Keeps the field names that both have, <c>"name":</c> or
    /// <c>name=</c>, and puts wildcards where the rest differs.</summary>
    private void AddCommonFields(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var done = 0;
        for (var sign = 0; sign < one.Length; sign++)
        {
            var start = one[..(sign + 1)] switch
            {
                [.. var before, (byte)'"', (byte)':'] => before.LastIndexOf((byte)'"'),
                [.. var before, (byte)'='] => before.LastIndexOf((byte)' '),
                _ => -1,
            };
            if (start < done) continue;
            var name = one[start..(sign + 1)];
            var found = other.IndexOf(name);
            if (found < 0) continue;
            // Merge the space before a field name together with the previous value, so that it stays as that value's
            // delimiter.
            var space = name[0] == ' ' ? 1 : 0;
            AddValues(one[done..(start + space)], other[..(found + space)]);
            Add(name[space..]);
            other = other[(found + name.Length)..];
            done = sign + 1;
        }

        AddValues(one[done..], other);
    }

    /// <summary>Merges two texts. If their separators do not align, one wildcard replaces everything between their
    /// common prefix and suffix.</summary>
    private void AddValues(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        const byte quote = (byte)'"';
        if (TryAddAligned(one, other)) return;
        if (_length > 0 && _bytes[_length - 1] == Template.Mark
            && one.IndexOf(quote) is >= 0 and var end && other.IndexOf(quote) is >= 0 and var otherEnd)
        {
            // The previous keyword is inside a quoted string. Keep that string's closing quote, and merge the text on
            // each side separately.
            AddValues(one[..end], other[..otherEnd]);
            Add([quote]);
            AddValues(one[(end + 1)..], other[(otherEnd + 1)..]);
            return;
        }

        var head = one[..one.CommonPrefixLength(other)].LastIndexOfAny(Separators) + 1;
        var (tail, hasFields) = (0, one.IndexOf("\":"u8) >= 0);
        for (var i = 1; i <= Math.Min(one.Length, other.Length) - head && one[^i] == other[^i]; i++)
        {
            if (Separators.Contains(one[^i])) tail = i;
            else if (hasFields) break; // an equal value may belong to a different field, so the common suffix ends here
        }

        // Widen the differing range, so that its wildcard covers both quotes of a string or neither.
        if (one[head..^tail].Count(quote) % 2 == 1)
        {
            if (one[..head].LastIndexOf(quote) is >= 0 and var opening) head = opening;
            else tail -= one[^tail..].IndexOf(quote) + 1;
        }

        Add(one[..head]);
        AddEither(one[head..^tail], other[head..^tail]);
        Add(one[^tail..]);
    }

    private void AddEither(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other)
    {
        var wildcard = HasSpace(one) || HasSpace(other) ? Template.AnyText : Template.AnyWord;
        if (one.SequenceEqual(other)) Add(one);
        else if (MayBeEmpty(one) || MayBeEmpty(other)) Add([wildcard, wildcard]);
        else _bytes[_length++] = wildcard;
    }

    private static bool MayBeEmpty(ReadOnlySpan<byte> text) =>
        text is [] or [Template.AnyWord or Template.AnyText, Template.AnyWord or Template.AnyText];

    private static bool HasSpace(ReadOnlySpan<byte> text) => text.ContainsAny((byte)' ', (byte)'\t', Template.AnyText);

    private void Add(ReadOnlySpan<byte> text)
    {
        text.CopyTo(_bytes.AsSpan(_length));
        _length += text.Length;
    }
}
