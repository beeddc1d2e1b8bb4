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
        compiler.Slots.Add("content"), compiler.Transitions("stream"),
        new PartialLineRules(
            PartialLinesMax, TruncatesPartialLines ? PartialLineBytesMax : int.MaxValue,
            compiler.Own(compiler.Metrics.CriPartialLinesFlushed), compiler.Own(compiler.Metrics.CriLinesTruncated)),
        compiler.Failed("cri", "malformed")));
}

internal sealed record CriPlan(
    int Time, int Stream, int Flags, int Content, LabelTransitions Label, PartialLineRules Rules, Metric Failed);

/// <summary>Replaces each CRI line with its content. Partial lines (P) are joined with the following lines of the same
/// stream up to a full line (F), whose time the result gets. Lines in another format pass unchanged.</summary>
internal sealed class CriStage(CriPlan plan) : PartialLineStage(plan.Rules)
{
    private Rfc3339Reader _times;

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
                if (flag == CriFlag.Full && HoldsLines) Join(batch, entry);
                batch.Emit(entry);
            }
        }

        FinishOutput(batch);
        if (malformed > 0) plan.Failed.Add(malformed);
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
}
