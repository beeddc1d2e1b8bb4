using System.Runtime.CompilerServices;
using Weir.Routing.Expressions.Json;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Turns values of a JSON text in the arena into extracted values.</summary>
internal static class JsonValues
{
    /// <summary>Whether the text is <c>null</c>, which Go accepts as an object without keys.</summary>
    public static bool IsNull(ReadOnlySpan<byte> json) => json.Trim(" \t\r\n"u8).SequenceEqual("null"u8);

    /// <summary>Converts a JSON token to an extracted value. Its bytes are used in place if Go would print the value
    /// the same way. Otherwise the converted text is added to the arena.</summary>
    /// <param name="start">Where the JSON text begins in the arena.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ExtractedValue Take(StageBatch batch, int start, in JsonToken token) =>
        token is { Kind: JsonTokenKind.String, IsEscaped: false }
            ? ExtractedValue.Text(start + token.Start, token.Length) : TakeOther(batch, start, token);

    private static ExtractedValue TakeOther(StageBatch batch, int start, in JsonToken token)
    {
        var at = start + token.Start;
        return token.Kind switch
        {
            JsonTokenKind.True or JsonTokenKind.False => new ExtractedValue(ExtractedKind.Bool, at, token.Length),
            JsonTokenKind.String => Unescaped(batch, at, token.Length),
            JsonTokenKind.Number => Number(batch, at, token.Length),
            JsonTokenKind.Container => Container(batch, at, token.Length),
            _ => ExtractedValue.Nil,
        };
    }

    private static ExtractedValue Unescaped(StageBatch batch, int start, int length)
    {
        // Reserve before taking the source span, because the arena may move.
        var to = batch.Lines.Reserve(length).Span;
        var written = JsonLiteral.Unescape(batch.Lines.Bytes.Slice(start, length), to);
        return ExtractedValue.Text(batch.Lines.Advance(written), written);
    }

    private static ExtractedValue Number(StageBatch batch, int start, int length)
    {
        if (JsonLiteral.IsCanonicalNumber(batch.Lines.Bytes.Slice(start, length)))
            return new ExtractedValue(ExtractedKind.Number, start, length);
        var to = batch.Lines.Reserve(JsonLiteral.NumberBytesMax).Span;
        var written = JsonLiteral.FormatNumber(batch.Lines.Bytes.Slice(start, length), to);
        return written == 0
            ? ExtractedValue.Nil
            : new ExtractedValue(ExtractedKind.Number, batch.Lines.Advance(written), written);
    }

    /// <summary>Converts a valid object or array in the arena to a value with its canonical JSON text.</summary>
    public static ExtractedValue Container(StageBatch batch, int start, int length)
    {
        var json = batch.Lines.Bytes.Slice(start, length);
        using var canonical = new CanonicalJson(json);
        return ExtractedValue.Text(
            canonical.Bytes.SequenceEqual(json) ? start : batch.Lines.Append(canonical.Bytes), canonical.Bytes.Length);
    }
}
