using Weir.Protocol.Collections;
using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>The escapes of the text formats: <c>\\</c>, <c>\n</c> and <c>\"</c>. Any other backslash stays.</summary>
internal static class PageEscapes
{
    /// <summary>Unescapes a text and writes it as a protobuf field.</summary>
    /// <param name="hasQuotes">Whether <c>\"</c> is an escape. In a HELP line of Prometheus' text format, it is
    /// not.</param>
    public static void Write(FieldBuffer message, int field, ReadOnlySpan<byte> escaped, bool hasQuotes = true)
    {
        if (!escaped.Contains((byte)'\\'))
        {
            message.Bytes(field, escaped);
            return;
        }

        var plain = BufferPool.Rent(escaped.Length);
        message.Bytes(field, plain.AsSpan(0, Remove(escaped, plain, hasQuotes)));
        BufferPool.Return(plain);
    }

    /// <returns>Bytes written.</returns>
    public static int Remove(ReadOnlySpan<byte> escaped, Span<byte> plain, bool hasQuotes)
    {
        var written = 0;
        for (var i = 0; i < escaped.Length; i++)
        {
            var next = i + 1 < escaped.Length ? escaped[i + 1] : default;
            var isEscape = escaped[i] == (byte)'\\'
                && (next is (byte)'\\' or (byte)'n' || (hasQuotes && next == (byte)'"'));
            plain[written++] = !isEscape ? escaped[i] : next == (byte)'n' ? (byte)'\n' : next;
            if (isEscape) i++;
        }

        return written;
    }
}
