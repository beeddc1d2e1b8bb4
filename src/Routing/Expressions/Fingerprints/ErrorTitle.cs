using System.Text;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>Builds the title of an error: one line, without control characters or runs of spaces.</summary>
internal sealed class ErrorTitle
{
    private readonly StringBuilder _text = new();

    /// <param name="separator">Inserted before the part, unless the title or the part is empty.</param>
    /// <param name="lengthMax">The part is shortened to this many characters.</param>
    public void Add(string separator, ReadOnlySpan<byte> part, int lengthMax = ErrorFingerprint.TitleLengthMax)
    {
        const int bytesPerCharacterMax = 4;
        var text = Encoding.UTF8.GetString(part[..Math.Min(part.Length, lengthMax * bytesPerCharacterMax)]);
        text = string.Concat(text.Select(unit => char.IsControl(unit) ? ' ' : unit));
        text = string.Join(' ', text.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        if (text.Length == 0) return;
        if (_text.Length > 0) _text.Append(separator == ": " && _text[^1] == ':' ? " " : separator);
        _text.Append(Shorten(text, lengthMax));
    }

    public void Clear() => _text.Clear();

    public bool Contains(ReadOnlySpan<byte> text) =>
        ToString().Contains(Encoding.UTF8.GetString(text), StringComparison.Ordinal);

    public override string ToString() =>
        _text.Length == 0 ? "(no message)" : Shorten(_text.ToString(), ErrorFingerprint.TitleLengthMax);

    private static string Shorten(string text, int lengthMax)
    {
        if (text.Length <= lengthMax) return text;
        var length = char.IsHighSurrogate(text[lengthMax - 2]) ? lengthMax - 2 : lengthMax - 1;
        return $"{text[..length]}…";
    }
}
