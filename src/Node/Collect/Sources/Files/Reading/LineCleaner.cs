using System.Buffers;
using System.Text;
using System.Text.Unicode;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;

namespace Weir.Node.Collect.Sources.Files.Reading;

/// <summary>Removes NUL bytes from lines, and replaces invalid UTF-8. Few batches need this.</summary>
internal sealed class LineCleaner(FileCounters counters)
{
    // The maximum growth of a line, as a factor: one invalid byte becomes U+FFFD, which takes three bytes.
    private const int GrowthMax = 3;

    /// <param name="bytes">The buffer that contains the batch's lines. It is checked as a whole first, which is
    /// fast.</param>
    public void Clean(LogBatch batch, ReadOnlySpan<byte> bytes)
    {
        if (TextScan.IsPlainAscii(bytes) || (!bytes.Contains((byte)0) && Utf8.IsValid(bytes))) return;
        var kept = ArrayPool<int>.Shared.Rent(batch.Count);
        var count = 0;
        for (var i = 0; i < batch.Count; i++)
        {
            var line = batch.Line(batch[i]);
            if (line.Contains((byte)0) || !Utf8.IsValid(line))
            {
                Rewrite(batch, i, line);
                if (batch[i].LineLength == 0) continue; // drop a line that had only NUL bytes
            }

            kept[count++] = i;
        }

        if (count < batch.Count) batch.Keep(kept.AsSpan(0, count));
        ArrayPool<int>.Shared.Return(kept);
    }

    private void Rewrite(LogBatch batch, int index, ReadOnlySpan<byte> line)
    {
        var buffer = BufferPool.Rent(line.Length * GrowthMax);
        long zeros = 0, invalid = 0;
        var length = 0;
        while (!line.IsEmpty)
        {
            var status = Rune.DecodeFromUtf8(line, out var rune, out var consumed);
            if (rune.Value == 0) zeros++;
            else
            {
                if (status != OperationStatus.Done) invalid += consumed;
                length += rune.EncodeToUtf8(buffer.AsSpan(length));
            }

            line = line[consumed..];
        }

        ref var entry = ref batch[index];
        entry.LineLength = length;
        entry.LineStart = batch.Append(buffer.AsSpan(0, length));
        BufferPool.Return(buffer);
        counters.AddZeroBytes(zeros);
        counters.AddInvalidBytes(invalid);
    }
}
