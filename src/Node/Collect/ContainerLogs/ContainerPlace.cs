using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.ContainerLogs;

/// <summary>The read position in one stream (stdout or stderr) of a container.</summary>
/// <param name="Timestamp">The timestamp of the last line that was read, in Unix nanoseconds, or 0 if none was
/// read.</param>
/// <param name="Lines">How many consecutive lines with that timestamp have been read.</param>
/// <param name="Latest">The greatest timestamp that was read. It exceeds <paramref name="Timestamp"/> if the clock was
/// set back.</param>
public readonly record struct StreamPlace(long Timestamp, int Lines, long Latest)
{
    /// <summary>Returns the position after one more line.</summary>
    public StreamPlace After(long timestamp) => timestamp == Timestamp
        ? this with { Lines = Lines + 1 }
        : new StreamPlace(timestamp, 1, Math.Max(Latest, timestamp));

    /// <summary>Rewinds the position, if necessary, so that only lines older than <paramref name="timestamp"/> count as
    /// read.</summary>
    public StreamPlace HeldBackTo(long timestamp) =>
        Timestamp < timestamp ? this : new StreamPlace(timestamp, 0, timestamp);
}

/// <summary>The first part of a line whose newline has not arrived yet.</summary>
/// <param name="Length">The length in bytes, or 0 if there is no such line.</param>
internal readonly record struct UnfinishedLine(long Timestamp, int Length);

/// <summary>The run of a pod's container that is being read. Each run has a log of its own.</summary>
/// <param name="Number">The container's restart count.</param>
/// <param name="After">Lines up to this timestamp belong to earlier runs.</param>
internal sealed record PodRun(int Number, long After);

/// <summary>The read position in a container's log. It is stored in the context of a <see cref="SourcePosition"/>,
/// whose offset is <see cref="Resume"/>.</summary>
/// <remarks>The engine timestamps each stream separately before it stores a line. Timestamps rise within a stream, but
/// may be out of order between the two. So each stream has its own position, and a request starts
/// <see cref="Disorder"/> earlier. Lines that were already read are recognised by timestamp and count, and
/// skipped.</remarks>
/// <param name="Resume">The timestamp of the last line read, or of an unfinished line if that is earlier, in Unix
/// nanoseconds.</param>
/// <param name="Finished">The end time of the container's last run that was read completely, or 0 if there is
/// none.</param>
public sealed record ContainerPlace(long Resume, StreamPlace Stdout, StreamPlace Stderr, long Finished)
{
    /// <summary>How far the timestamps of stdout and stderr may be out of order in a log. The value is generous: the
    /// engine writes both streams under one lock, so they get even one second out of order only if the whole engine
    /// pauses.</summary>
    public static readonly TimeSpan Disorder = TimeSpan.FromSeconds(10);

    /// <summary>How far before the position the log of a container with a TTY is read again. Lines with equal
    /// timestamps are delivered one nanosecond apart, so the lines just before the position are needed to continue that
    /// sequence.</summary>
    public static readonly TimeSpan TerminalOverlap = TimeSpan.FromMilliseconds(1);

    /// <summary>Timestamps that are out of order by more than this mean that a clock was set back.</summary>
    private const long StepMin = UnixNanoseconds.PerSecond;

    private const int Fields = 8;
    private const int FieldsWithFlushed = 10;
    private const int FieldsWithRun = 12;

    /// <summary>The position before any line has been read.</summary>
    public static ContainerPlace Start { get; } = new(0, default, default, 0);

    /// <summary>The part of the next, unfinished line that has already been delivered.</summary>
    internal UnfinishedLine Flushed { get; init; }

    /// <summary>Null for Docker, and until the status of a pod is known.</summary>
    internal PodRun? Run { get; init; }

    /// <summary>The latest timestamp that was read; 0 if none was.</summary>
    internal long Latest => Math.Max(Resume, Math.Max(Stdout.Latest, Stderr.Latest));

    /// <summary>Whether this position refers to an actual line of the log. One from <see cref="OfSeconds"/> is only a
    /// point in time.</summary>
    internal bool IsAtLine => Stdout.Lines > 0 || Stderr.Lines > 0 || Resume % UnixNanoseconds.PerSecond != 0;

    /// <summary>Whether the line with this timestamp is known to precede all unread lines in the log.</summary>
    internal bool IsAfter(long timestamp, bool isStderr)
    {
        var stream = isStderr ? Stderr : Stdout;
        // The position must be at the last line read. If it is before a held or unfinished line, the order between
        // stdout and stderr is unknown there.
        var isAtLastLine = (Stdout.Timestamp == Resume && Stdout.Lines > 0)
            || (Stderr.Timestamp == Resume && Stderr.Lines > 0);
        return isAtLastLine && timestamp <= Resume
            && (timestamp < stream.Timestamp || (timestamp == stream.Timestamp && stream.Lines == 1));
    }

    /// <summary>Returns the time from which to request lines from the engine, in Unix nanoseconds.</summary>
    /// <param name="isTerminal">Whether the log has a single stream. Its lines are in order, so
    /// <see cref="TerminalOverlap"/> is enough.</param>
    /// <param name="now">The current time. If the position is later, the clock was set back, and the whole log is
    /// requested because new lines may have earlier timestamps than old ones. This goes unnoticed if the clock passes
    /// the position again while the log is not being read.</param>
    public long Since(bool isTerminal, long now) =>
        Resume > now || IsClockSetBack(now) ? 0
        : Math.Max(0, Resume - UnixNanoseconds.Of(isTerminal ? TerminalOverlap : Disorder));

    /// <summary>Whether unread lines may have earlier timestamps than lines that were read.</summary>
    internal bool IsClockSetBack(long now) => Math.Max(Stdout.Latest, Stderr.Latest) - StepMin > Math.Min(now, Resume);

    public SourcePosition ToPosition(SourceKey source) => new(source, Resume, string.Create(
        CultureInfo.InvariantCulture,
        $"{(Run is null ? 1 : 2)} {Resume} {Stdout.Timestamp} {Stdout.Lines} {Stdout.Latest} "
        + $"{Stderr.Timestamp} {Stderr.Lines} {Stderr.Latest} {Finished}{FormatOptional()}"));

    /// <summary>Parses a stored position.</summary>
    /// <remarks>If a stage held lines back, the position's offset is earlier than the resume time in its context. Both
    /// stdout and stderr are then read again from the offset, because it is unknown which of them has the held
    /// line.</remarks>
    public static ContainerPlace Of(SourcePosition position)
    {
        if (!TryParse(position.Context, out var place))
            place = new ContainerPlace(position.Offset, At(position.Offset), At(position.Offset), 0);
        if (place.Resume == position.Offset) return place;
        var next = position.Offset + 1;
        return new ContainerPlace(
            Math.Min(place.Resume, next), place.Stdout.HeldBackTo(next), place.Stderr.HeldBackTo(next), 0)
        {
            Run = place.Run,
        };

        static StreamPlace At(long offset) => new(offset + 1, 0, offset + 1);
    }

    /// <summary>Whether a stage held lines when this position was stored.</summary>
    internal static bool IsHeldBack(SourcePosition position) =>
        TryParse(position.Context, out var place) && position.Offset < place.Resume;

    /// <summary>Converts a position from Promtail or Alloy.</summary>
    /// <param name="seconds">The time of the last delivered line, in Unix seconds. The lines of that second are read
    /// again with their original timestamps, so that Loki deduplicates them.</param>
    /// <returns>Null if the text is not a valid container position.</returns>
    public static ContainerPlace? OfSeconds(string seconds)
    {
        if (!long.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            || number is 0 or > long.MaxValue / 1_000_000_000) return null;
        var first = number * 1_000_000_000;
        return new ContainerPlace(first, new StreamPlace(first, 0, first), new StreamPlace(first, 0, first), 0);
    }

    private string FormatOptional()
    {
        if (Run is null && Flushed.Length == 0) return "";
        var flushed = string.Create(CultureInfo.InvariantCulture, $" {Flushed.Timestamp} {Flushed.Length}");
        return Run is null
            ? flushed : string.Create(CultureInfo.InvariantCulture, $"{flushed} {Run.Number} {Run.After}");
    }

    private static bool TryParse(string context, out ContainerPlace place)
    {
        place = Start;
        var parts = context.Split(' ');
        if ((parts[0], parts.Length - 1) is not (("1", Fields or FieldsWithFlushed) or ("2", FieldsWithRun)))
            return false;
        Span<long> numbers = stackalloc long[FieldsWithRun];
        numbers.Clear();
        for (var i = 0; i < parts.Length - 1; i++)
        {
            if (!long.TryParse(parts[i + 1], NumberStyles.None, CultureInfo.InvariantCulture, out numbers[i]))
                return false;
        }

        if ((numbers[2] | numbers[5] | numbers[9] | numbers[10]) > int.MaxValue) return false;
        place = new ContainerPlace(
            numbers[0],
            new StreamPlace(numbers[1], (int)numbers[2], numbers[3]),
            new StreamPlace(numbers[4], (int)numbers[5], numbers[6]),
            numbers[7])
        {
            Flushed = new UnfinishedLine(numbers[8], (int)numbers[9]),
            Run = parts[0] == "2" ? new PodRun((int)numbers[10], numbers[11]) : null,
        };
        return true;
    }
}
