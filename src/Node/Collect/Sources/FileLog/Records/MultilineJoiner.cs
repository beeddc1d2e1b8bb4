using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>Joins lines into blocks, such as a stack trace.</summary>
/// <param name="pattern">Matches the first line of a block, or its last.</param>
/// <param name="omits">Whether the matched text is removed.</param>
/// <param name="quiet">The idle time after which an incomplete block is flushed. Null disables flushing.</param>
internal sealed class MultilineJoiner(GoRegex pattern, bool marksStart, bool omits, TimeSpan? quiet) : LineJoiner
{
    public override int FindEnd(LogBatch lines, int seen)
    {
        for (var i = lines.Count - 1; i >= seen; i--)
            if (pattern.IsMatch(lines.Line(lines[i]))) return marksStart ? i : i + 1;
        return 0;
    }

    public override bool IsDue(TimeSpan sinceFirst, TimeSpan sinceLast) => sinceLast >= quiet;

    public override void Join(LogBatch lines, int count, RecordMaker records)
    {
        Span<int> match = stackalloc int[2];
        // Each block is assembled at the end of the batch's buffer.
        var (first, start) = (0, lines.BytesUsed);
        for (var i = 0; i < count; i++)
        {
            var isMarked = pattern.TryMatch(lines.Line(lines[i]), match);
            if (isMarked && marksStart) EndBefore(i);
            if (i > first) lines.Append("\n"u8);
            if (isMarked && omits)
            {
                lines.Append(lines.Line(lines[i])[..match[0]]);
                lines.Append(lines.Line(lines[i])[match[1]..]);
            }
            else lines.Append(lines.Line(lines[i]));

            if (isMarked && !marksStart) EndBefore(i + 1);
        }

        EndBefore(count);

        void EndBefore(int next)
        {
            if (next > first) records.AddText(lines.Bytes[start..], lines[first].Timestamp);
            (first, start) = (next, lines.BytesUsed);
        }
    }
}
