using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Weir.Protocol.Batches;

/// <summary>Replaces invalid Unicode with U+FFFD, so that one bad character does not cost a whole request.</summary>
internal static class TextRepair
{
    private const int EscapeBytes = 6; // the length of a JSON escape such as \ud83d

    /// <returns>A valid copy, or null if the text is valid UTF-8.</returns>
    public static byte[]? RepairUtf8(ReadOnlySpan<byte> text) =>
        Utf8.IsValid(text) ? null : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(text));

    /// <summary>Replaces invalid UTF-8 in JSON, and also escapes of unpaired surrogates, which JavaScript writes when
    /// it has truncated a string inside an emoji.</summary>
    /// <returns>A valid copy, or null if nothing needs repair.</returns>
    public static byte[]? RepairJson(ReadOnlySpan<byte> json)
    {
        var repaired = RepairUtf8(json);
        var text = repaired is null ? json : repaired;
        if (text.IndexOf("\\ud"u8) < 0 && text.IndexOf("\\uD"u8) < 0) return repaired;
        for (var at = 0; at < text.Length && text[at..].IndexOf((byte)'\\') is >= 0 and var next;)
        {
            at += next;
            var unit = UnitAt(text, at);
            if (char.IsSurrogatePair(unit, UnitAt(text, at + EscapeBytes))) at += EscapeBytes;
            else if (char.IsSurrogate(unit)) "\\ufffd"u8.CopyTo((repaired ??= text.ToArray()).AsSpan(at));
            at += 2; // skips the escaped character, which may be a backslash
        }

        return repaired;
    }

    /// <returns>The code unit of a <c>\uXXXX</c> escape, or U+0000 if there is none.</returns>
    private static char UnitAt(ReadOnlySpan<byte> text, int at) =>
        at + EscapeBytes <= text.Length && text[at..].StartsWith("\\u"u8) && ushort.TryParse(
            text.Slice(at + 2, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit : '\0';
}
