using System.Text;
using System.Text.Unicode;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Stores the fields of a Windows event's message as extracted values of one entry. Their names come from the
/// message, and are only known at run time.</summary>
/// <param name="takesAnyText">Whether a name may be any UTF-8 text, as in Prometheus. Otherwise only letters, digits
/// and underscores are valid.</param>
/// <param name="dropsInvalid">Whether fields with invalid names are skipped. Otherwise invalid characters become
/// underscores.</param>
/// <param name="overwrites">Whether an existing value of the same name is replaced. Otherwise the new name gets the
/// suffix <c>_extracted</c>.</param>
internal readonly ref struct EventFields(
    StageBatch batch, int entry, bool takesAnyText, bool dropsInvalid, bool overwrites)
{
    /// <summary>Fields with longer names are skipped.</summary>
    public const int NameBytesMax = StageBatch.NameBytesMax;

    private static ReadOnlySpan<byte> Suffix => "_extracted"u8;

    /// <param name="name">The name of the field. It must not lie in the arena.</param>
    /// <param name="start">The offset of the value in the arena.</param>
    public void Set(Span<byte> name, int start, int length)
    {
        Span<byte> key = stackalloc byte[NameBytesMax + Suffix.Length];
        if (!TryName(name, key, out var keyLength)) return;
        if (!overwrites && batch.Has(entry, key[..keyLength]))
        {
            Suffix.CopyTo(key[keyLength..]);
            keyLength += Suffix.Length;
        }

        Trim(ref start, ref length);
        if (!Utf8.IsValid(batch.Lines.Bytes.Slice(start, length))) return;
        batch.SetNamed(entry, batch.Lines.Append(key[..keyLength]), keyLength, ExtractedValue.Text(start, length));
    }

    /// <summary>Converts a field's name to the name of an extracted value. With <c>takesAnyText</c>, any non-empty
    /// UTF-8 text is valid. Otherwise a valid name is a letter or underscore followed by letters, digits and
    /// underscores, and any other character becomes an underscore. Returns false if the field must be
    /// skipped.</summary>
    private bool TryName(ReadOnlySpan<byte> name, Span<byte> key, out int length)
    {
        length = 0;
        if (name.Length > NameBytesMax) return false;
        if (takesAnyText && !name.IsEmpty && Utf8.IsValid(name))
        {
            name.CopyTo(key);
            length = name.Length;
            return true;
        }

        var isValid = name.Length > 0;
        while (!name.IsEmpty)
        {
            var unit = (char)name[0];
            Rune.DecodeFromUtf8(name, out _, out var taken);
            var fits = char.IsAsciiLetter(unit) || unit == '_' || (char.IsAsciiDigit(unit) && length > 0);
            isValid &= fits;
            key[length++] = fits ? (byte)unit : (byte)'_';
            name = name[taken..];
        }

        if (length == 0) key[length++] = (byte)'_';
        return isValid || !dropsInvalid;
    }

    /// <summary>Takes white space off both ends.</summary>
    private void Trim(ref int start, ref int length)
    {
        var text = batch.Lines.Bytes.Slice(start, length);
        while (!text.IsEmpty && Rune.DecodeFromUtf8(text, out var rune, out var first) == default
            && Rune.IsWhiteSpace(rune))
        {
            text = text[first..];
            start += first;
        }

        while (!text.IsEmpty && Rune.DecodeLastFromUtf8(text, out var rune, out var last) == default
            && Rune.IsWhiteSpace(rune))
        {
            text = text[..^last];
        }

        length = text.Length;
    }
}
