using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Reports a note when a log of the component disappeared while Weir could not read it, so that lines may have
/// been missed. If there is evidence of unread lines, the source counts a loss instead of calling this class. The note
/// lasts an hour, also across restarts. Thread-safe.</summary>
/// <seealso href="docs/formats/positions.md"/>
internal sealed class SourceGaps(string component, ISourcePositions positions, TimeProvider time)
{
    private const string Version = "1";

    private readonly Lock _gate = new();
    private readonly SourceKey _key = new("source gaps", component);
    private Gap? _gap;

    /// <summary>Gaps that are less than an hour apart become one note, which names the last subject.</summary>
    /// <param name="subject">The path, container or pod.</param>
    /// <param name="from">The start of the gap: the last time at which Weir knew that it had read everything.</param>
    /// <param name="to">The end of the gap: the time by which the log had disappeared.</param>
    public void Add(string subject, DateTimeOffset from, DateTimeOffset to)
    {
        lock (_gate)
        {
            var gap = new Gap(time.GetUtcNow(), 1, from.ToUnixTimeSeconds(), to.ToUnixTimeSeconds(), subject);
            if (FindRecent() is { } known)
            {
                gap = gap with
                {
                    Count = known.Count + 1,
                    From = Math.Min(known.From, gap.From),
                    To = Math.Max(known.To, gap.To),
                };
            }

            _gap = gap;
            var context = string.Create(
                CultureInfo.InvariantCulture, $"{Version} {gap.Count} {gap.From} {gap.To} {gap.Subject}");
            positions.Begin(new SourcePosition(_key, UnixNanoseconds.Of(gap.At), context)).Release();
        }
    }

    /// <summary>Returns the note about recent gaps, if any, for <see cref="SourceProgress.Faults"/>. Does no
    /// I/O.</summary>
    public IReadOnlyList<Fault> FindFaults()
    {
        lock (_gate)
        {
            if (FindRecent() is not { } gap) return [];
            var fault = LossFaults.Gap.Create(gap.Subject).With("from", Format(gap.From)).With("to", Format(gap.To));
            return [fault with { More = gap.Count - 1, Since = gap.At }];
        }
    }

    private static string Format(long seconds) =>
        DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static Gap? Parse(SourcePosition? position)
    {
        if (position?.Context.Split(' ', 5) is not [Version, var countText, var fromText, var toText, var subject]
            || !int.TryParse(countText, CultureInfo.InvariantCulture, out var count)
            || !uint.TryParse(fromText, CultureInfo.InvariantCulture, out var from)
            || !uint.TryParse(toText, CultureInfo.InvariantCulture, out var to)) return null;
        return new Gap(UnixNanoseconds.ToTime(position.Offset), count, from, to, subject);
    }

    /// <summary>Returns the gap if it was noted within the last hour. A time far in the future does not count, so that
    /// a clock that was set back by days does not keep the note for days.</summary>
    private Gap? FindRecent()
    {
        _gap ??= Parse(positions.Find(_key));
        return _gap is not null && (time.GetUtcNow() - _gap.At).Duration() < SpoolLosses.ShownFor ? _gap : null;
    }

    /// <param name="At">When the last gap was noted.</param>
    /// <param name="From">The start of the gap in Unix seconds. <paramref name="To"/> has the same unit.</param>
    private sealed record Gap(DateTimeOffset At, int Count, long From, long To, string Subject);
}
