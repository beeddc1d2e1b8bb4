using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Weir.Node.Collect.Sources;

/// <summary>Converts field values, which may contain any bytes, to valid UTF-8.</summary>
internal static class FieldText
{
    // The maximum growth of a value, as a factor: one invalid byte becomes U+FFFD, which takes three bytes.
    private const int GrowthMax = 3;

    /// <summary>Copies a value, and replaces invalid UTF-8 with U+FFFD.</summary>
    /// <returns>The number of bytes that were replaced.</returns>
    public static long Append(ReadOnlySpan<byte> value, IBufferWriter<byte> to)
    {
        if (Utf8.IsValid(value))
        {
            to.Write(value);
            return 0;
        }

        var invalid = Clean(value, to.GetSpan(value.Length * GrowthMax), out var length);
        to.Advance(length);
        return invalid;
    }

    /// <summary>Copies a value to a span, and replaces invalid UTF-8 with U+FFFD.</summary>
    /// <param name="to">Must be at least three times as long as the value.</param>
    /// <returns>The number of bytes that were replaced.</returns>
    public static long Clean(ReadOnlySpan<byte> value, Span<byte> to, out int length)
    {
        var invalid = 0L;
        length = 0;
        while (!value.IsEmpty)
        {
            if (Rune.DecodeFromUtf8(value, out var rune, out var consumed) != OperationStatus.Done) invalid += consumed;
            length += rune.EncodeToUtf8(to[length..]);
            value = value[consumed..];
        }

        return invalid;
    }
}
