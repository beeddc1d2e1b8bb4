using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>Groups the lines of one file into records. By default, each line is one record.</summary>
internal class LineJoiner
{
    /// <summary>Finds the last boundary between records. Reading can only resume at such a boundary.</summary>
    /// <param name="seen">The number of leading lines that the previous call has already examined.</param>
    /// <returns>The number of lines before the boundary.</returns>
    public virtual int FindEnd(LogBatch lines, int seen) => lines.Count;

    /// <summary>Whether the held lines have waited long enough for the end of their record, and should be
    /// flushed.</summary>
    /// <param name="sinceFirst">Time since the first held line arrived.</param>
    /// <param name="sinceLast">Time since the last held line arrived.</param>
    public virtual bool IsDue(TimeSpan sinceFirst, TimeSpan sinceLast) => true;

    /// <summary>Turns the first <paramref name="count"/> lines into records, including an incomplete record. May modify
    /// the lines.</summary>
    public virtual void Join(LogBatch lines, int count, RecordMaker records)
    {
        foreach (ref var entry in lines.Entries[..count]) records.AddText(lines.Line(entry), entry.Timestamp);
    }
}
