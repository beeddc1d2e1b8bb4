using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.cri</c> reads lines as container runtimes write them: <c>time stream
/// P|F[:tags] content</c>.</summary>
[BlockName("stage.cri")]
public sealed record CriOptions : IStageOptions, IValidated
{
    /// <summary>Maximum number of streams that can each have an unfinished line waiting for its remaining parts. When
    /// it is exceeded, all waiting lines are sent unfinished.</summary>
    [Argument("max_partial_lines")]
    [Range(Min = "1"), Clamped]
    public int PartialLinesMax { get; init; } = 100;

    /// <summary>Maximum size of a joined line in bytes, if truncation is enabled.</summary>
    [Argument("max_partial_line_size")]
    public int PartialLineBytesMax { get; init; }

    /// <summary>Whether joined lines are truncated to <c>max_partial_line_size</c>.</summary>
    [Argument("max_partial_line_size_truncate")]
    public bool TruncatesPartialLines { get; init; }

    public void Validate(OptionProblems problems)
    {
        if (PartialLineBytesMax < 0) problems.Add("max_partial_line_size", "must not be negative");
        // Promtail also truncates to 0 bytes, so this is not an error.
        if (TruncatesPartialLines && PartialLineBytesMax == 0)
        {
            problems.Warn("max_partial_line_size_truncate",
                "empties every joined line, because max_partial_line_size is 0", "set max_partial_line_size");
        }
    }

    public Stage Compile(StageCompiler compiler) => new CriStage(new CriPlan(
        compiler.Slots.Add("time"), compiler.Slots.Add("stream"), compiler.Slots.Add("flags"),
        compiler.Slots.Add("content"), compiler.Transitions("stream"), PartialLinesMax,
        TruncatesPartialLines ? PartialLineBytesMax : int.MaxValue,
        compiler.Own(compiler.Metrics.CriPartialLinesFlushed), compiler.Own(compiler.Metrics.CriLinesTruncated),
        compiler.Failed("cri", "malformed")));
}

internal sealed record CriPlan(
    int Time, int Stream, int Flags, int Content, LabelTransitions Label, int PartialLinesMax, int LineBytesMax,
    Metric Flushed, Metric Truncated, Metric Failed);

/// <summary>Replaces each CRI line with its content. Partial lines (P) are joined with the following lines of the same
/// stream up to a full line (F), whose time the result gets. Lines in another format pass unchanged.</summary>
internal sealed class CriStage(CriPlan plan) : HoldingStage
{
    /// <summary>A joined line that reaches this size is flushed unfinished, because a fragment could not hold
    /// more.</summary>
    public const int JoinedBytesMax = 1024 * 1024;

    /// <summary>An unfinished line is flushed when its stream has been silent this long. A container's last output
    /// without a newline is a P record that no F record follows.</summary>
    public static readonly TimeSpan IdleTimeMax = TimeSpan.FromSeconds(30);

    private readonly Dictionary<LabelSet, HeldEntry> _partial = [];
    private readonly Stack<HeldEntry> _spare = [];
    private Rfc3339Reader _times;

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

    public override Stage Instantiate() => new CriStage(plan);

    public override void Apply(StageBatch batch)
    {
        var malformed = 0;
        batch.StartOutput();
        foreach (var entry in batch.Live)
        {
            var flag = Parse(batch, entry);
            if (flag == CriFlag.None) malformed++;
            if (flag == CriFlag.Partial) Hold(batch, entry);
            else
            {
                if (flag == CriFlag.Full && _partial.Count > 0) Join(batch, entry);
                batch.Emit(entry);
            }
        }

        if (batch.Ending) Flush(batch, StageBatch.OrderLast);
        else if (_partial.Count > 0) FlushOverdue(batch);
        batch.FinishOutput();
        if (malformed > 0) plan.Failed.Add(malformed);
    }

    public override void ListHeld(List<HeldEntry> entries) => entries.AddRange(_partial.Values);

    public override bool TryResume(HeldEntry entry, long silence)
    {
        entry.LastAt = silence;
        return _partial.TryAdd(entry.Labels, entry);
    }

    /// <summary>Parses a CRI line, and updates the entry's line, time, label and extracted values. An entry in another
    /// format is not changed.</summary>
    private CriFlag Parse(StageBatch batch, int entry)
    {
        ref var target = ref batch.Lines[entry];
        var line = batch.Lines.Line(target);
        if (!CriLine.TryParse(line, out var parsed)) return CriFlag.None;

        var isTimed = _times.TryParse(line[..parsed.TimeLength], out var time);
        // Without a valid time and without flags, the line is not in CRI format, but a sentence such as "Redirecting
        // stdout to a file".
        if (!isTimed && parsed.FlagsLength == 0) return CriFlag.None;
        var start = target.LineStart;
        batch.Set(entry, plan.Time, ExtractedValue.Text(start, parsed.TimeLength));
        batch.Set(entry, plan.Stream, ExtractedValue.Text(start + parsed.StreamStart, CriLine.StreamLength));
        var content = ExtractedValue.Text(start + parsed.ContentStart, line.Length - parsed.ContentStart);
        batch.Set(entry, plan.Content, content);
        if (isTimed) target.Timestamp = time;
        target.Labels = plan.Label.Apply(target.Labels, line.Slice(parsed.StreamStart, CriLine.StreamLength));
        target.LineStart = content.Start;
        target.LineLength = content.Length;
        batch.Set(entry, plan.Flags, parsed.FlagsLength > 0
            ? ExtractedValue.Text(start + parsed.FlagsStart, parsed.FlagsLength)
            : ExtractedValue.Text(batch.Lines.Append("F"u8), 1));
        return parsed.Flag;
    }

    private void Hold(StageBatch batch, int entry)
    {
        var labels = batch.Lines[entry].Labels;
        if (!_partial.TryGetValue(labels, out var held))
        {
            if (_partial.Count >= plan.PartialLinesMax)
            {
                plan.Flushed.Add(_partial.Count);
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
        if (held.LineLength > plan.LineBytesMax)
        {
            held.TruncateLine(plan.LineBytesMax);
            plan.Truncated.Increment();
        }

        if (held.LineLength >= JoinedBytesMax)
        {
            plan.Flushed.Increment();
            Release(batch, labels, held, batch.OrderOf(entry));
        }
    }

    /// <summary>Prepends the held partial lines of the entry's stream to its line.</summary>
    private void Join(StageBatch batch, int entry)
    {
        ref var target = ref batch.Lines[entry];
        if (!_partial.Remove(target.Labels, out var held)) return;
        held.AppendLine(batch.Lines.Line(target));
        if (held.LineLength > plan.LineBytesMax)
        {
            held.TruncateLine(plan.LineBytesMax);
            plan.Truncated.Increment();
        }

        target.LineStart = batch.Lines.Append(held.Line);
        target.LineLength = held.LineLength;
        target.Resume = held.Resume;
        held.Return();
        _spare.Push(held);
    }

    private void FlushOverdue(StageBatch batch)
    {
        foreach (var (labels, held) in _partial)
        {
            if (!held.IsOverdue(batch, UnixNanoseconds.Of(IdleTimeMax))) continue;
            plan.Flushed.Increment();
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
        batch.Emit(held.Restore(batch, order));
        _spare.Push(held);
    }
}
