using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Pipeline.Components;

/// <summary>The result of reviewing a source's progress.</summary>
/// <param name="Lag">How long ago the oldest unread data was first seen.</param>
/// <param name="UnreadBytes">Of the readers that count bytes.</param>
internal sealed record ProgressReview(
    TimeSpan Lag, long UnreadBytes, DateTimeOffset? LastContact, IReadOnlyList<Fault> Faults);

/// <summary>Decides which readers of a source lag: data seen a minute ago is still unread, and the unread amount has
/// not fallen. A quiet reader, a busy one and one that is catching up do not lag. Not thread-safe.</summary>
internal sealed class ReadLag
{
    /// <summary>An idle node wakes at this period anyway, to describe itself.</summary>
    public static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(10);

    /// <summary>A minute, less the jitter of timers, so that six reviews are enough.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(59);

    /// <summary>Per reader. Beyond this, older observations are thinned out and the lag is less exact.</summary>
    private const int ObservationsMax = 64;

    private Dictionary<string, List<Observation>> _readers = [];

    /// <param name="now">On a monotonic clock.</param>
    public ProgressReview Review(SourceProgress progress, TimeSpan now)
    {
        Dictionary<string, List<Observation>> readers = [];
        List<Fault> faults = [.. progress.Faults];
        var (longest, bytes) = (TimeSpan.Zero, 0L);
        foreach (var unread in progress.Unread)
        {
            if (unread.Amount <= 0) continue;
            var seen = readers[unread.Subject] = _readers.GetValueOrDefault(unread.Subject) ?? [];
            Record(seen, new Observation(now, unread));
            var lag = now - seen[0].At;
            if (lag > longest) longest = lag;
            if (unread.Unit == UnreadUnit.Bytes) bytes += unread.Amount;
            if (seen.FindLast(one => now - one.At >= LagMax) is { } earlier && unread.Amount >= earlier.Data.Amount)
                faults.Add(CreateFault(unread, lag));
        }

        _readers = readers;
        return new ProgressReview(longest, bytes, progress.LastContact, faults);
    }

    /// <summary>Keeps only the observations whose data is still partly unread.</summary>
    private static void Record(List<Observation> seen, Observation latest)
    {
        var position = latest.Data.Position;
        seen.RemoveAll(one => position < one.Data.Position || position - one.Data.Position >= one.Data.Amount);
        seen.Add(latest);
        if (seen.Count <= ObservationsMax) return;
        seen.RemoveAt(Enumerable.Range(1, ObservationsMax * 3 / 4).MinBy(i => seen[i + 1].At - seen[i - 1].At));
    }

    private static Fault CreateFault(UnreadData unread, TimeSpan lag)
    {
        var fault = ComponentFaults.Lagging.Create(unread.Subject).With("lag", lag);
        return unread.Unit switch
        {
            UnreadUnit.Bytes => fault.With("bytes", unread.Amount),
            UnreadUnit.Entries => fault.With("entries", unread.Amount),
            _ => fault,
        };
    }

    private sealed record Observation(TimeSpan At, UnreadData Data);
}
