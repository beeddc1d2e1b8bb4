using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>An entry as its program wrote it: without the envelope of <c>stage.pack</c>, a byte order mark, colours and
/// the prefixes of its lines. Memory is rented only if there is something to remove.</summary>
internal readonly ref struct UnwrappedEntry
{
    private readonly PlainText _unpacked;
    private readonly PlainText _plain;
    private readonly PlainText _stripped;

    public UnwrappedEntry(ReadOnlySpan<byte> entry)
    {
        var packed = entry is [(byte)'{', ..] ? ErrorFields.FindString(entry, "\"_entry\":"u8) : default;
        _unpacked = PlainText.Unescape(packed);
        Text = Envelopes.TrimStart(packed.IsEmpty ? entry : _unpacked.Bytes);
        WasWrapped = Text.Length != entry.Length;
        if (Text is [(byte)'{', ..]) return;
        _plain = PlainText.StripColours(Text);
        _stripped = PlainText.StripPrefixes(_plain.Bytes);
        Text = _stripped.Bytes;
        WasWrapped |= _stripped.IsChanged;
    }

    public ReadOnlySpan<byte> Text { get; }

    /// <summary>Whether unwrapping removed more than colours.</summary>
    public bool WasWrapped { get; }

    public void Dispose()
    {
        _unpacked.Dispose();
        _plain.Dispose();
        _stripped.Dispose();
    }
}
