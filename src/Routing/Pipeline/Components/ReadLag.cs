using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Pipeline.Components;

/// <summary>The result of reviewing a source's progress.</summary>
/// <param name="Lag">How long ago the oldest unread data was first seen.</param>
/// <param name="UnreadBytes">The unread data of the readers that count in bytes.</param>
internal sealed record ProgressReview(
    TimeSpan Lag, long UnreadBytes, DateTimeOffset? LastContact, IReadOnlyList<Fault> Faults);

/// <summary>Decides which readers of a source lag: data seen a minute ago is still unread, and the unread amount has
/// not fallen. A quiet reader, a busy one and one that is catching up do not lag. Not thread-safe.</summary>
/// <remarks>A lagging source recovers only when no unread data is older than a minute. A shrinking backlog is not
/// enough, because it also shrinks between two bursts of an overload.</remarks>
internal sealed class ReadLag
{
    /// <summary>The interval between reviews. An idle node wakes this often anyway, to report its state.</summary>
    public static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(10);

    /// <summary>Data that is unread for this long counts as lag. It is a minute less the jitter of timers, so that six
    /// reviews are enough.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(59);

    /// <summary>The maximum number of observations per reader. Beyond it, older observations are thinned out and the
    /// lag is less exact.</summary>
    private const int ObservationsMax = 64;

    /// <summary>For each review of the last minute: the total unread amount of the readers that had not caught up since
    /// the previous review.</summary>
    private readonly List<(TimeSpan At, long Amount)> _backlogs = [];

    private Dictionary<string, List<Observation>> _readers = [];
    private bool _isLagging;

    /// <param name="now">On a monotonic clock.</param>
    public ProgressReview Review(SourceProgress progress, TimeSpan now)
    {
        Dictionary<string, List<Observation>> readers = [];
        List<Fault> lagging = [], behind = [];
        var (longest, bytes, backlog) = (TimeSpan.Zero, 0L, 0L);
        foreach (var unread in progress.Unread)
        {
            if (unread.Amount <= 0) continue;
            var seen = readers[unread.Subject] = _readers.GetValueOrDefault(unread.Subject) ?? [];
            Record(seen, new Observation(now, unread));
            var lag = now - seen[0].At;
            if (lag > longest) longest = lag;
            if (seen.Count > 1) backlog += unread.Amount;
            if (unread.Unit == UnreadUnit.Bytes) bytes += unread.Amount;
            if (seen.FindLast(one => now - one.At >= LagMax) is not { } earlier) continue;
            if (unread.Amount >= earlier.Data.Amount) lagging.Add(CreateFault(unread, lag));
            if (_isLagging) behind.Add(CreateFault(unread, lag));
        }

        _readers = readers;
        _backlogs.RemoveAll(one => now - one.At >= LagMax);
        _backlogs.Add((now, backlog));
        // Ignore lagging readers while the source's total backlog shrinks. Readers share memory and rate limits, so
        // some must wait while others catch up.
        if (backlog < _backlogs[0].Amount) lagging.Clear();
        if (lagging.Count == 0) lagging = behind;
        _isLagging = lagging.Count > 0;
        return new ProgressReview(longest, bytes, progress.LastContact, [.. progress.Faults, .. lagging]);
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
