namespace Weir.Routing.Expressions.Grouping;

/// <summary>Builds the template of one line. Text that does not fit becomes a final wildcard.</summary>
internal sealed class TemplateWriter
{
    public const int BytesMax = 1024;

    /// <summary>The most bytes of punctuation between two wildcards that are merged into one wildcard, as in a
    /// timestamp or a list of numbers.</summary>
    private const int JoinedBytesMax = 3;

    private readonly byte[] _bytes = new byte[BytesMax + 1];
    private int _keywords;

    public int Length { get; private set; }

    public bool IsClosed { get; private set; }

    public Span<byte> Written => _bytes.AsSpan(0, Length);

    public void Clear() => (Length, _keywords, IsClosed) = (0, 0, false);

    public void AddLiteral(byte unit)
    {
        if (Reserve(1)) _bytes[Length++] = unit;
    }

    public void AddLiteral(ReadOnlySpan<byte> text)
    {
        if (!Reserve(text.Length)) return;
        text.CopyTo(_bytes.AsSpan(Length));
        Length += text.Length;
    }

    public void AddKeyword(ReadOnlySpan<byte> word)
    {
        if (_keywords++ == Template.KeywordsMax) Close();
        if (!Reserve(word.Length + 2)) return;
        _bytes[Length] = _bytes[Length + word.Length + 1] = Template.Mark;
        word.CopyTo(_bytes.AsSpan(Length + 1));
        Length += word.Length + 2;
    }

    public void AddWildcard(byte wildcard)
    {
        if (!Reserve(1)) return;
        var joined = wildcard;
        for (var at = Length - 1; at >= Math.Max(0, Length - 1 - JoinedBytesMax); at--)
        {
            if (_bytes[at] is Template.AnyWord or Template.AnyText)
            {
                (_bytes[at], Length) = (Math.Max(joined, _bytes[at]), at + 1);
                return;
            }

            if (_bytes[at] == ' ') joined = Template.AnyText;
            else if ((char)_bytes[at] is not (':' or ',' or '.' or '-' or '+')) break;
        }

        // Let the wildcard absorb repeated spaces before it, because the padding of a right-aligned number varies.
        for (; Written is [.., (byte)' ', (byte)' ']; Length--) wildcard = Template.AnyText;
        _bytes[Length++] = wildcard;
    }

    /// <summary>Ends the template with a wildcard for the rest of the line.</summary>
    public void Close()
    {
        if (!IsClosed) _bytes[Length++] = Template.AnyText;
        IsClosed = true;
    }

    private bool Reserve(int bytes)
    {
        if (Length + bytes > BytesMax) Close();
        return !IsClosed;
    }
}
