using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>What to do with an entry whose time cannot be read.</summary>
public enum TimestampFailureAction
{
    /// <summary>The entry gets a timestamp one nanosecond after the previous entry of its stream. After a silence of
    /// the stream, the timestamp moves on with that silence.</summary>
    Fudge,

    /// <summary>The entry keeps the time at which it was read.</summary>
    Skip,
}

/// <summary>What to do with an entry that has the same time as an earlier one in its stream.</summary>
public enum TimestampDuplicateAction
{
    /// <summary>The entry gets a timestamp one nanosecond after the earlier entry, so that the destination keeps
    /// both.</summary>
    Fudge,

    /// <summary>The entry keeps the duplicate time.</summary>
    Keep,
}

/// <summary><c>stage.timestamp</c> sets the time of the entry from an extracted value.</summary>
[BlockName("stage.timestamp")]
public sealed record TimestampOptions : IStageOptions, IValidated
{
    /// <summary>Extracted value with the time.</summary>
    [Argument("source", Required = true)]
    public string Source { get; init; } = "";

    /// <summary>Name of a format, such as <c>RFC3339</c> or <c>UnixMs</c>, or Go's reference time in
    /// the wanted layout.</summary>
    [Argument("format", Required = true)]
    public string Format { get; init; } = "";

    /// <summary>Formats to try when the first one does not match.</summary>
    [Argument("fallback_formats")]
    public IReadOnlyList<string> FallbackFormats { get; init; } = [];

    /// <summary>Time zone for layouts without one: an IANA name, or <c>Local</c> for that of the host. When it is
    /// empty, UTC.</summary>
    [Argument("location")]
    public string Location { get; init; } = "";

    /// <summary>What happens when the time cannot be read.</summary>
    [EmptyIsDefault]
    [Argument("action_on_failure")]
    public TimestampFailureAction ActionOnFailure { get; init; }

    /// <summary>What happens when the entry has the same time as an earlier one in its stream.</summary>
    [EmptyIsDefault]
    [Argument("action_on_duplicate_timestamp")]
    public TimestampDuplicateAction ActionOnDuplicate { get; init; }

    public void Validate(OptionProblems problems)
    {
        if (Source.Length == 0) problems.Add("source", "is empty", "specify the extracted value that holds the time");
        if (Format.Length == 0) problems.Add("format", "is empty", "specify a name such as RFC3339, or a layout");
        if (!GoTimeLayout.TryCompile("RFC3339", Location, out _, out var error)) problems.Add("location", error);
        if (Format.Length > 0) CheckFormat("format", Format, problems);
        foreach (var format in FallbackFormats) CheckFormat("fallback_formats", format, problems);
    }

    public Stage Compile(StageCompiler compiler) => new TimestampStage(new TimestampPlan(
        compiler.Slots.Add(Source),
        Format is "RFC3339" or "RFC3339Nano",
        [.. FallbackFormats.Prepend(Format).Select(format => CompileLayout(format, compiler)).OfType<GoTimeLayout>()],
        ActionOnFailure == TimestampFailureAction.Fudge,
        ActionOnDuplicate == TimestampDuplicateAction.Fudge,
        compiler.Failed("timestamp", "no_source"),
        compiler.Failed("timestamp", "not_a_time"),
        age => compiler.ReportFault(ComponentFaults.TimestampFudged.Create(Source).With("age", age))));

    /// <summary>Warns about an invalid format. It is not an error, because Promtail and Alloy start with any
    /// format.</summary>
    private static void CheckFormat(string argument, string format, OptionProblems problems)
    {
        if (ForeignTimeFormats.Translate(format) is { } layout)
            problems.Warn(argument, $"\"{format}\" is not a Go layout, so it matches nothing", $"use \"{layout}\"");
        else if (!GoTimeLayout.TryCompile(format, "", out _, out var error))
            problems.Warn(argument, error);
    }

    /// <returns>Null if the format can match no timestamp.</returns>
    private GoTimeLayout? CompileLayout(string format, StageCompiler compiler)
    {
        if (!GoTimeLayout.TryCompile(format, Location, out var layout, out _)) return null;
        return Location == GoTimeLayout.Local ? layout.MoveTo(compiler.LocalZone) : layout;
    }
}

/// <param name="IsRfc3339">Whether the first layout is RFC 3339. It is then tried with a dedicated parser, which is
/// several times faster.</param>
/// <param name="ReportStale">Reports a stream whose times keep failing to parse, with the age of the fudged time that
/// its lines got.</param>
internal sealed record TimestampPlan(
    int Slot, bool IsRfc3339, GoTimeLayout[] Layouts, bool FudgesFailures, bool FudgesDuplicates,
    Metric Absent, Metric Unreadable, Action<TimeSpan> ReportStale);

/// <summary>Sets the timestamps of one source's entries. If times are fudged, it remembers the latest times of each
/// stream.</summary>
internal sealed class TimestampStage(TimestampPlan plan) : Stage
{
    /// <summary>The maximum number of remembered streams. One more clears them all, and their next entries keep their
    /// own times.</summary>
    public const int StreamsMax = 10_000;

    /// <summary>A fudged time older than this is reported as a fault, because such a line is missing from a search of
    /// the last minutes.</summary>
    private const long FudgedAgeMax = 120 * UnixNanoseconds.PerSecond;

    /// <summary>A line without a time that follows within this time belongs to the previous line.</summary>
    private const long SilenceMin = 5 * UnixNanoseconds.PerSecond;

    private readonly LabelSetCache<StreamClock> _clocks = new(StreamsMax);
    private readonly bool _remembers = plan.FudgesFailures || plan.FudgesDuplicates
        || Array.Exists(plan.Layouts, layout => layout.ImpliedZone is not null);

    private Rfc3339Reader _times;
    private long? _plainHour; // an hour in which no local time occurs twice, to save lookups in the zone

    public override Stage Instantiate() => new TimestampStage(plan);

    public override void Apply(StageBatch batch)
    {
        var absent = 0;
        var unreadable = 0;
        var fudgedAge = 0L;
        var live = batch.Live;
        for (var i = 0; i < live.Length; i++)
        {
            var isAbsent = !batch.TryInput(live[i], plan.Slot, out var input);
            var time = 0L;
            var isTime = !isAbsent && TryParse(batch, live[i], input, out time);
            if (isAbsent) absent++;
            else if (!isTime) unreadable++;

            ref var target = ref batch.Lines[live[i]];
            if (!_remembers)
            {
                if (isTime) target.Timestamp = time;
                continue;
            }

            var clock = ClockOf(target.Labels);
            if (isTime)
            {
                clock.Lead = batch.Activity.IsBacklog ? 0 : time - target.Timestamp;
                target.Timestamp = clock.Assign(time, plan.FudgesDuplicates);
            }
            else if (plan.FudgesFailures && clock.IsSet)
            {
                var isAfterSilence = batch.Activity.Waited - clock.Waited > SilenceMin;
                target.Timestamp = isAfterSilence ? FudgeAfterSilence(batch, live[i..], clock) : clock.AssignNext();
                if (clock.CountFailure(batch.Now)) fudgedAge = Math.Max(fudgedAge, batch.Now - target.Timestamp);
            }

            clock.Waited = batch.Activity.Waited;
        }

        if (fudgedAge > FudgedAgeMax) plan.ReportStale(TimeSpan.FromSeconds(fudgedAge / UnixNanoseconds.PerSecond));
        if (absent > 0) plan.Absent.Add(absent);
        if (unreadable > 0) plan.Unreadable.Add(unreadable);
    }

    /// <summary>Dates an entry without a time by the stream's own clock, which has run on during the silence.</summary>
    /// <param name="rest">The entry, and the entries of the batch after it.</param>
    private long FudgeAfterSilence(StageBatch batch, ReadOnlySpan<int> rest, StreamClock clock)
    {
        var last = clock.Last.GetValueOrDefault();
        var time = batch.Lines[rest[0]].Timestamp + clock.Lead;
        // A source that was delayed elsewhere looks silent too. The stream's next time shows whether it was, and must
        // not be overtaken: Loki rejects lines that are far behind the newest of their stream.
        if (FindNextTime(batch, rest) is long next)
        {
            if (next <= last + SilenceMin) return clock.AssignNext();
            time = Math.Min(time, next - UnixNanoseconds.PerMillisecond);
        }

        return time > last ? clock.AssignLater(time) : clock.AssignNext();
    }

    /// <returns>The first readable time in the stream of the first entry; null if there is none.</returns>
    private long? FindNextTime(StageBatch batch, ReadOnlySpan<int> entries)
    {
        var stream = batch.Lines[entries[0]].Labels;
        foreach (var entry in entries[1..])
        {
            if (!stream.Equals(batch.Lines[entry].Labels)) continue;
            if (batch.TryInput(entry, plan.Slot, out var input) && TryParse(batch, entry, input, out var time))
                return time;
        }

        return null;
    }

    private bool TryParse(StageBatch batch, int entry, ExtractedValue input, out long time)
    {
        var text = batch.Text(input);
        if (plan.IsRfc3339 && _times.TryParse(text, out time)) return true;
        foreach (var layout in plan.Layouts)
        {
            if (!layout.TryParse(text, batch.Now, out time)) continue;
            if (layout.ImpliedZone is TimeZoneInfo zone) time = ResolveLocalTime(batch, entry, zone, time);
            return true;
        }

        time = 0;
        return false;
    }

    private long ResolveLocalTime(StageBatch batch, int entry, TimeZoneInfo zone, long time)
    {
        var hour = time / RepeatedTimes.Hour;
        if (hour == _plainHour) return time;
        if (!RepeatedTimes.IsNearChange(zone, time))
        {
            _plainHour = hour;
            return time;
        }

        // Container engines and the journal record when they got a line, which is exact even in a backlog.
        ref var line = ref batch.Lines[entry];
        var isRecorded = line.Timestamp < batch.Now - RepeatedTimes.NearMax;
        var readAt = isRecorded ? line.Timestamp : batch.Now;
        var isBacklog = batch.Activity.IsBacklog && !isRecorded;
        return RepeatedTimes.Resolve(zone, time, new TimeEvidence(readAt, isBacklog, ClockOf(line.Labels).Last));
    }

    private StreamClock ClockOf(LabelSet labels) => _clocks.Find(labels) ?? _clocks.Add(labels, new StreamClock());
}
