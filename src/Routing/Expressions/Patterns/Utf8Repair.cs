using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>Holds a copy of a text in which each byte that is not valid UTF-8 is replaced with U+FFFD. Go's regular
/// expressions read invalid bytes in the same way.</summary>
internal sealed class Utf8Repair
{
    private byte[] _clean = [];

    public ReadOnlyMemory<byte> Clean { get; private set; }

    public void Take(ReadOnlySpan<byte> text)
    {
        if (_clean.Length < text.Length * 3) _clean = new byte[text.Length * 3];
        var length = 0;
        while (text.Length > 0)
        {
            var consumed = Step(text, out var rune);
            length += rune.EncodeToUtf8(_clean.AsSpan(length));
            text = text[consumed..];
        }

        Clean = _clean.AsMemory(0, length);
    }

    /// <summary>Converts an offset in the repaired copy to an offset in the original text, starting from a pair of
    /// offsets that are known to correspond.</summary>
    public static int TextOffset(ReadOnlySpan<byte> text, int textFrom, int cleanFrom, int clean)
    {
        while (cleanFrom < clean)
        {
            textFrom += Step(text[textFrom..], out var rune);
            cleanFrom += rune.Utf8SequenceLength;
        }

        return textFrom;
    }

    private static int Step(ReadOnlySpan<byte> text, out Rune rune) =>
        Rune.DecodeFromUtf8(text, out rune, out var consumed) == OperationStatus.Done ? consumed : 1;
}
