using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <param name="StreamsMax">The most streams that can have an unfinished line.</param>
/// <param name="LineBytesMax">Joined lines are truncated to this size.</param>
/// <param name="Flushed">Counts lines that are sent unfinished.</param>
internal sealed record PartialLineRules(
    int StreamsMax, int LineBytesMax = int.MaxValue, Metric? Flushed = null, Metric? Truncated = null);

/// <summary>A stage that joins the parts in which a container runtime has stored a long line. The result gets the time
/// and the extracted values of its last part.</summary>
internal abstract class PartialLineStage(PartialLineRules rules) : HoldingStage
{
    /// <summary>A joined line that reaches this size is flushed unfinished, because a fragment could not hold
    /// more.</summary>
    public const int JoinedBytesMax = 1024 * 1024;

    /// <summary>An unfinished line is flushed when its stream has been silent this long. A container's last output
    /// without a newline is a part that no other follows.</summary>
    public static readonly TimeSpan IdleTimeMax = TimeSpan.FromSeconds(30);

    private readonly Dictionary<LabelSet, HeldEntry> _partial = [];
    private readonly Stack<HeldEntry> _spare = [];

    public override bool HoldsLines => _partial.Count > 0;

    public override long EarliestHeld
    {
        get
        {
            var earliest = long.MaxValue;
            foreach (var held in _partial.Values) earliest = Math.Min(earliest, held.Resume);
            return earliest;
        }
    }

    public override void ListHeld(List<HeldEntry> entries) => entries.AddRange(_partial.Values);

    public override bool TryResume(HeldEntry entry, long silence)
    {
        entry.LastAt = silence;
        return _partial.TryAdd(entry.Labels, entry);
    }

    /// <summary>Called for each entry whose line consists of held parts, before the entry is emitted.</summary>
    protected virtual void OnJoined(StageBatch batch, int entry)
    {
        // Most formats need nothing but the line.
    }

    /// <summary>Releases the lines whose wait is over, and finishes the batch's output.</summary>
    protected void FinishOutput(StageBatch batch)
    {
        if (batch.Ending) Flush(batch, StageBatch.OrderLast);
        else if (_partial.Count > 0) FlushOverdue(batch);
        batch.FinishOutput();
    }

    /// <summary>Releases the held parts of the entry's stream, if they would exceed a size together with the
    /// entry.</summary>
    protected void ReleaseIfLonger(StageBatch batch, int entry, int bytesMax)
    {
        var labels = batch.Lines[entry].Labels;
        if (_partial.TryGetValue(labels, out var held) && held.LineLength + batch.Lines[entry].LineLength > bytesMax)
            Release(batch, labels, held, batch.OrderOf(entry));
    }

    /// <summary>Adds the entry's line to the unfinished line of its stream.</summary>
    protected void Hold(StageBatch batch, int entry)
    {
        var labels = batch.Lines[entry].Labels;
        if (!_partial.TryGetValue(labels, out var held))
        {
            if (_partial.Count >= rules.StreamsMax)
            {
                rules.Flushed?.Add(_partial.Count);
                Flush(batch, batch.OrderOf(entry));
            }

            held = _spare.Count > 0 ? _spare.Pop() : new HeldEntry();
            _partial.Add(labels, held);
            held.Take(batch, entry);
        }
        else
        {
            // The entry gets the time and values of the latest part, but keeps the resume position of the first.
            var (resume, length) = (held.Resume, held.LineLength);
            held.Take(batch, entry);
            held.ResumeAt(resume);
            held.TruncateLine(length);
        }

        held.LastAt = batch.Silence;
        held.AppendLine(batch.Lines.Line(batch.Lines[entry]));
        if (held.LineLength > rules.LineBytesMax)
        {
            held.TruncateLine(rules.LineBytesMax);
            rules.Truncated?.Increment();
        }

        if (held.LineLength >= JoinedBytesMax)
        {
            rules.Flushed?.Increment();
            Release(batch, labels, held, batch.OrderOf(entry));
        }
    }

    /// <summary>Prepends the held partial lines of the entry's stream to its line.</summary>
    protected void Join(StageBatch batch, int entry)
    {
        ref var target = ref batch.Lines[entry];
        if (!_partial.Remove(target.Labels, out var held)) return;
        held.AppendLine(batch.Lines.Line(target));
        if (held.LineLength > rules.LineBytesMax)
        {
            held.TruncateLine(rules.LineBytesMax);
            rules.Truncated?.Increment();
        }

        target.LineStart = batch.Lines.Append(held.Line);
        target.LineLength = held.LineLength;
        target.Resume = held.Resume;
        held.Return();
        _spare.Push(held);
        OnJoined(batch, entry);
    }

    private void FlushOverdue(StageBatch batch)
    {
        foreach (var (labels, held) in _partial)
        {
            if (!held.IsOverdue(batch, UnixNanoseconds.Of(IdleTimeMax))) continue;
            rules.Flushed?.Increment();
            Release(batch, labels, held, StageBatch.OrderLast);
        }
    }

    private void Flush(StageBatch batch, int order)
    {
        foreach (var (labels, held) in _partial) Release(batch, labels, held, order);
    }

    private void Release(StageBatch batch, LabelSet labels, HeldEntry held, int order)
    {
        _partial.Remove(labels);
        var entry = held.Restore(batch, order);
        OnJoined(batch, entry);
        batch.Emit(entry);
        _spare.Push(held);
    }
}
