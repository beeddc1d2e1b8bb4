using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;

namespace Weir.Protocol.Batches;

/// <summary>Escapes JSON strings in log lines: only quotes, backslashes, control characters and line
/// separators.</summary>
/// <remarks>Even the relaxed encoder of .NET escapes emoji, rare CJK characters and no-break spaces, so a line filter
/// would not find them.</remarks>
internal sealed class LineJsonEncoder : JavaScriptEncoder
{
    public static readonly LineJsonEncoder Instance = new();

    private static JavaScriptEncoder Relaxed => UnsafeRelaxedJsonEscaping;

    public override int MaxOutputCharactersPerInputCharacter => Relaxed.MaxOutputCharactersPerInputCharacter;

    public override bool WillEncode(int unicodeScalar) =>
        unicodeScalar is < ' ' or '"' or '\\' or (>= 0x7F and <= 0x9F) or 0x2028 or 0x2029;

    // The relaxed encoder escapes more characters than this one, so its vectorized search misses none. WillEncode then
    // decides about each remaining character.
    public override int FindFirstCharacterToEncodeUtf8(ReadOnlySpan<byte> utf8Text) =>
        Relaxed.FindFirstCharacterToEncodeUtf8(utf8Text);

    public override unsafe int FindFirstCharacterToEncode(char* text, int textLength) =>
        Relaxed.FindFirstCharacterToEncode(text, textLength);

    public override unsafe bool TryEncodeUnicodeScalar(
        int unicodeScalar, char* buffer, int bufferLength, out int numberOfCharactersWritten) =>
        Relaxed.TryEncodeUnicodeScalar(unicodeScalar, buffer, bufferLength, out numberOfCharactersWritten);

    // For speed, ASCII text goes to the relaxed encoder, which gives the same result. The base class makes a virtual
    // call for each character.
    public override OperationStatus EncodeUtf8(
        ReadOnlySpan<byte> utf8Source, Span<byte> utf8Destination, out int bytesConsumed, out int bytesWritten,
        bool isFinalBlock = true) => Ascii.IsValid(utf8Source)
        ? Relaxed.EncodeUtf8(utf8Source, utf8Destination, out bytesConsumed, out bytesWritten, isFinalBlock)
        : base.EncodeUtf8(utf8Source, utf8Destination, out bytesConsumed, out bytesWritten, isFinalBlock);
}
