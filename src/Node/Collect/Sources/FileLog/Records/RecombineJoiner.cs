using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.FileLog.Records;

/// <summary>Holds the lines of the records that <c>recombine</c> has not finished.</summary>
/// <remarks>Its conditions see the results of earlier operators, so new lines go through the operators in a trial run.
/// The lines before the oldest unfinished group then give the same records in the real run, and after a restart.
/// </remarks>
/// <param name="inner">Makes the records that the operators get.</param>
internal sealed class RecombineJoiner(LineJoiner inner, RecordPlan plan) : LineJoiner
{
    private const int ScratchBytes = 4096;
    private const int ScratchLines = 16;

    private RecordMaker? _trial;
    private long _seen; // the number of lines so far
    private int _waiting; // how many of the last lines belong to an unfinished record of the inner joiner

    public override int FindEnd(LogBatch lines, int seen)
    {
        var first = _seen - seen;
        var end = first;
        using var scratch = new LogBatch(ScratchBytes, ScratchLines);
        for (var i = seen - _waiting; i < lines.Count; i++)
        {
            var entry = lines[i];
            scratch.Add(entry.Timestamp, entry.Labels, lines.Line(entry), entry.Resume);
            if (i < seen) continue;
            _seen++;
            var complete = inner.FindEnd(scratch, scratch.Count - 1);
            if (complete == 0) continue;

            _trial ??= new RecordMaker(
                plan, RecordOrigin.Create(entry.Labels, plan.Attributes), writer: null, events: null);
            _trial.NextStart = _seen - scratch.Count;
            inner.Join(scratch, complete, _trial);
            scratch.Keep([.. Enumerable.Range(complete, scratch.Count - complete)]);
            end = _trial.OldestGroup is { } group ? group.Start ?? end : _seen - scratch.Count;
        }

        _waiting = scratch.Count;
        return (int)(end - first);
    }

    public override bool IsDue(TimeSpan sinceFirst, TimeSpan sinceLast)
    {
        if (_waiting > 0 && !inner.IsDue(sinceFirst, sinceLast)) return false;
        return _trial?.OldestGroup is not { } group || sinceFirst >= group.Rule.WaitMax;
    }

    public override void Join(LogBatch lines, int count, RecordMaker records) => inner.Join(lines, count, records);
}
