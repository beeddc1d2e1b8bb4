using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>Splits text in an encoding other than UTF-8 into lines, and adds them as UTF-8. It removes NUL characters
/// and counts invalid bytes, as <see cref="LineCleaner"/> does for UTF-8.</summary>
internal sealed class LineDecoder(FileCounters counters)
{
    private const char Replacement = '\ufffd';

    private Encoding? _skipping;

    /// <summary>Adds the complete lines to the batch. Stops before a line that is too long.</summary>
    /// <returns>Bytes up to and including the last line feed.</returns>
    public int Split(
        LogBatch batch, ReadOnlySpan<byte> bytes, TextFormat format, LabelSet labels, long timestamp, long offset,
        int linesMax)
    {
        var from = 0;
        for (;;)
        {
            var end = format.IndexOfLineFeed(bytes[from..]);
            if (end < 0 || batch.Count == linesMax) return from;
            var line = format.TrimCarriageReturn(bytes.Slice(from, end));
            if (format.IsTooLong(line)) return from;
            Add(batch, format, line, labels, timestamp + batch.Count, offset + from);
            from += end + format.UnitBytes;
        }
    }

    /// <summary>Adds a line, unless it consists of NUL characters.</summary>
    public void Add(
        LogBatch batch, TextFormat format, ReadOnlySpan<byte> line, LabelSet labels, long timestamp, long offset)
    {
        var buffer = ArrayPool<char>.Shared.Rent(format.Encoding!.GetMaxCharCount(line.Length));
        var text = buffer.AsSpan(0, format.Encoding.GetChars(line, buffer));
        var decoded = text.Length;
        if (text.ContainsAny('\0', Replacement)) text = Clean(text, line, format);
        if (!text.IsEmpty || decoded == 0)
        {
            var length = Encoding.UTF8.GetByteCount(text);
            Encoding.UTF8.GetBytes(text, batch.Reserve(length).Span);
            batch.Add(timestamp, labels, batch.Advance(length), length, offset);
        }

        ArrayPool<char>.Shared.Return(buffer);
    }

    private Span<char> Clean(Span<char> text, ReadOnlySpan<byte> line, TextFormat format)
    {
        if (text.Contains(Replacement))
        {
            // Count the invalid bytes by decoding again without replacements, and comparing the lengths. Counting
            // U+FFFD would be wrong, because the file itself may contain that character.
            if (_skipping?.CodePage != format.Encoding!.CodePage)
            {
                _skipping = (Encoding)format.Encoding.Clone();
                _skipping.DecoderFallback = new DecoderReplacementFallback("");
            }

            counters.AddInvalidBytes((text.Length - _skipping.GetCharCount(line)) * format.UnitBytes);
        }

        var length = 0;
        foreach (var character in text)
            if (character != '\0') text[length++] = character;
        counters.AddZeroBytes((text.Length - length) * format.UnitBytes);
        return text[..length];
    }
}
