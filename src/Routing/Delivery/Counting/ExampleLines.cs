using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Makes an alert's example from a matching line and, if a stack trace belongs to it, the line that names the
/// exception. For one thread at a time.</summary>
internal sealed class ExampleLines
{
    /// <summary>The longest distance between two consecutive lines of an entry in a batch, in lines. Lines of other
    /// streams can lie between them.</summary>
    private const int GapMax = 50;

    private readonly ArrayBufferWriter<byte> _entry = new();

    /// <param name="index">The index of the matching line. The rest of its entry is searched for in the same
    /// batch.</param>
    /// <param name="targetOf">The target of each line. Lines of other targets belong to other tenants, and are
    /// skipped.</param>
    /// <param name="text">The line's text after the rule's stages.</param>
    public string Create(LogBatch batch, int index, ReadOnlySpan<int> targetOf, ReadOnlySpan<byte> text)
    {
        // If the rule's stages have rewritten the line, show that text without adding an exception.
        if (!text.SequenceEqual(batch.Line(batch[index]))) return Cut(text, CountLimits.ExampleBytesMax);
        using var plain = PlainText.StripColours(Join(batch, index, targetOf));
        var entry = plain.Bytes;
        var exception = Encoding.UTF8.GetBytes(StackSummary.FindException(entry)).AsSpan();
        var start = text[..Math.Min(text.Length, CountLimits.ExampleBytesMax)];
        if (exception.IsEmpty || start.IndexOf(exception) >= 0) return Cut(text, CountLimits.ExampleBytesMax);

        var first = entry[..entry.IndexOf((byte)'\n')].TrimEnd((byte)'\r');
        if (first.IndexOf(exception) >= 0) return Cut(text, CountLimits.ExampleBytesMax);
        var reserved = Math.Min(exception.Length, CountLimits.ExampleBytesMax / 2);
        var firstBytes = Math.Min(first.Length, CountLimits.ExampleBytesMax - 1 - reserved);
        return $"{Cut(first, firstBytes)}\n{Cut(exception, CountLimits.ExampleBytesMax - 1 - firstBytes)}";
    }

    private static string Cut(ReadOnlySpan<byte> line, int bytesMax)
    {
        using var plain = PlainText.StripColours(line[..Math.Min(line.Length, bytesMax)]);
        return Encoding.UTF8.GetString(plain.Bytes);
    }

    /// <returns>The lines of the entry, joined. The span is valid until the next call.</returns>
    private ReadOnlySpan<byte> Join(LogBatch batch, int index, ReadOnlySpan<int> targetOf)
    {
        ref var first = ref batch[index];
        var joiner = default(EntryJoiner);
        joiner.Add(batch.Line(first), first.Timestamp);
        _entry.ResetWrittenCount();
        for (int i = index + 1, last = index; i < batch.Count && i - last <= GapMax && joiner.IsOpen; i++)
        {
            ref var next = ref batch[i];
            if (targetOf[i] != targetOf[index] || !next.Labels.Equals(first.Labels)) continue;
            if (!joiner.Add(batch.Line(next), next.Timestamp)) break;
            if (last == index) _entry.Write(batch.Line(first));
            _entry.Write("\n"u8);
            _entry.Write(batch.Line(next));
            last = i;
        }

        return _entry.WrittenCount > 0 ? _entry.WrittenSpan : batch.Line(first);
    }
}
