using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Protocol.Docker;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Kubernetes.Logs;

/// <summary>Reads the logs of one container's runs in order. A run lasts from a start of the container to its exit.
/// After a restart, this class finishes the previous run's log first, and reports the runs and rotated files that the
/// kubelet no longer has. Only the loop of the container's <see cref="PodTail"/> may use it.</summary>
/// <remarks>The pod's status shows a restart, but can lag behind the kubelet. So if the current log lacks the last line
/// that Weir read, the container may have restarted unnoticed, and the previous run's log is checked before reading
/// continues.</remarks>
internal sealed class PodRuns(PodContext context, ContainerProgress progress, LogOutput output)
{
    public static readonly LogTraits Traits = new(LogServer.Kubelet, IsTerminal: true) { Rotates = true };

    /// <summary>The previous run's log is abandoned after this many consecutive errors during which the current log was
    /// readable.</summary>
    private const int PreviousFailuresMax = 3;

    private readonly ContainerLines _lines = output.Lines;
    private readonly LogReader _current = new(context, progress, output);
    private readonly LogReader _previous = new(context with { IsPrevious = true }, progress, output);
    private LogGap? _unexplained;
    private long _explainedUntil;
    private int _previousFailures;

    /// <summary>The timestamp of the log position at which this node may have taken the container over from another
    /// Weir node, in Unix nanoseconds, or 0. The other node may have read the lines that follow, so a gap that starts
    /// at or before this time is no evidence of a loss.</summary>
    public long HandedOverAt { get; init; }

    /// <inheritdoc cref="LogReader.Error"/>
    public string Error => _current.Error;

    public bool HasSeenPod => _lines.Place.Run is not null;

    /// <summary>Whether the last line that was read belongs to the run that is being read.</summary>
    private bool IsInRun => _lines.Place.Latest > (_lines.Place.Run?.After ?? 0);

    /// <summary>Reads the log of the container's latest run over one connection. If the container has restarted, first
    /// reads the rest of the previous run's log.</summary>
    /// <param name="status">The container's status just before the read, or null if it is unknown.</param>
    /// <exception cref="IOException">A log cannot be read now.</exception>
    public async Task<LogReadOutcome> ReadAsync(ContainerStatus? status, CancellationToken cancel)
    {
        var run = _lines.Place.Run;
        if (status is not null && run is null) await BeginAsync(status, cancel);
        else if (status is not null && status.RestartCount > run!.Number) await CatchUpAsync(status, run, cancel);
        if (_unexplained is { } gap) await ExplainAsync(gap, cancel);
        // A kubelet before 1.29 falls silent at the end of a rotated file. If the last response ended normally, that
        // file was read completely.
        var wasReadToEnd = progress.Runs.State == RunState.Drained;
        return await _current.ReadAsync(Traits, gone => TryAccept(gone with { WasReadToEnd = wasReadToEnd }), cancel);
    }

    /// <summary>Returns when the previous run ended, plus one second because the status has only whole
    /// seconds.</summary>
    /// <returns>0 if no run has ended.</returns>
    private static long FindLastEnd(ContainerStatus status) => status.LastState?.Terminated?.FinishedAt is { } end
        ? UnixNanoseconds.Of(end) + UnixNanoseconds.PerSecond : 0;

    /// <summary>Whether there is a distinct previous run. While a container waits for its restart, the kubelet serves
    /// its last run as both the current and the previous one.</summary>
    private static bool HasPrevious(ContainerStatus status) =>
        status.RestartCount > 0 && status.State?.Waiting is null;

    private bool TryAccept(LogGap gap)
    {
        if (gap.To <= _explainedUntil) return true;
        _unexplained = gap;
        return false;
    }

    /// <summary>Determines the first run to read, for a container without a position or whose position names no
    /// run.</summary>
    private async Task BeginAsync(ContainerStatus status, CancellationToken cancel)
    {
        var latest = _lines.Place.Latest;
        var watched = latest > 0 ? latest : UnixNanoseconds.Of(context.WatchedSince);
        if (status.RestartCount == 0 || FindLastEnd(status) <= watched)
        {
            _lines.MoveTo(_lines.Place with { Run = new PodRun(status.RestartCount, After: 0) });
            return;
        }

        context.Logs.Open(progress.Id, progress.Name);
        var isRead = HasPrevious(status) && await TryReadPreviousAsync(hasPosition: false, cancel);
        if (status.RestartCount > (isRead ? 1 : 0)) Report(new LogGap(watched, FindLastEnd(status), GapCause.Removed));
        await EnterAsync(new PodRun(status.RestartCount, _lines.Place.Latest), cancel);
    }

    private async Task CatchUpAsync(ContainerStatus status, PodRun run, CancellationToken cancel)
    {
        var from = _lines.Place.Latest;
        var wasReadToEnd = progress.Runs.State == RunState.Drained;
        var runsBetween = status.RestartCount - run.Number - 1;
        context.Logs.Open(progress.Id, progress.Name);
        var isRead = HasPrevious(status) && await TryReadPreviousAsync(runsBetween == 0 && IsInRun, cancel);
        var cause = runsBetween > (isRead ? 1 : 0) ? GapCause.RunSkipped : GapCause.Removed;
        if (!isRead || runsBetween > 0)
        {
            var last = status.LastState?.Terminated;
            var to = isRead || !HasPrevious(status) ? last?.StartedAt : last?.FinishedAt;
            var gap = new LogGap(from, UnixNanoseconds.Of(to ?? context.Host.Time.GetUtcNow()), cause);
            Report(gap with { WasReadToEnd = wasReadToEnd });
        }

        await EnterAsync(new PodRun(status.RestartCount, _lines.Place.Latest), cancel);
    }

    /// <summary>Resolves a gap at the start of the log. Either the container has restarted, or the kubelet has rotated
    /// the log.</summary>
    private async Task ExplainAsync(LogGap gap, CancellationToken cancel)
    {
        var since = _lines.Place.Latest + (IsInRun ? 0 : 1);
        var probe = new LogProbe(context with { IsPrevious = true }, progress.Id, Traits);
        var first = 0L;
        await TryAsync(async () => (first = await probe.FindFirstAsync(since, cancel)) > 0, cancel);
        if (first > 0 && first < gap.To && await TryReadPreviousAsync(IsInRun, cancel))
        {
            // Keep the old run number for now. It is corrected once the pod's status shows the restart.
            await EnterAsync(_lines.Place.Run is { } run ? run with { After = _lines.Place.Latest } : null, cancel);
        }
        else if (IsInRun) Report(gap);
        _explainedUntil = gap.To;
        _unexplained = null;
    }

    /// <param name="hasPosition">Whether the last line that was read belongs to the previous run.</param>
    /// <returns>False if the kubelet does not have the previous run's log.</returns>
    private Task<bool> TryReadPreviousAsync(bool hasPosition, CancellationToken cancel) => TryAsync(async () =>
    {
        var ending = await _previous.ReadAsync(Traits with { Rotates = false }, gap =>
        {
            if (hasPosition) Report(gap);
            return true;
        }, cancel);
        if (ending is LogReadOutcome.Gone or LogReadOutcome.Failed) return false;
        await output.EndAsync(LogEnd.RunEnded, cancel);
        return true;
    }, cancel);

    /// <summary>Runs a request for the log of the container's previous run, and returns its result. A failure is
    /// rethrown so that the tail retries. After <see cref="PreviousFailuresMax"/> failures in a row, returns false
    /// instead, so that an unreadable previous log does not block the current one.</summary>
    private async Task<bool> TryAsync(Func<Task<bool>> askPreviousAsync, CancellationToken cancel)
    {
        try
        {
            var isFound = await askPreviousAsync();
            _previousFailures = 0;
            return isFound;
        }
        catch (IOException)
        {
            // Probe the current log. If that throws too, the server is at fault, and the failure does not count against
            // the previous run.
            await new LogProbe(context, progress.Id, Traits).FindEndAsync(since: 0, cancel);
            if (++_previousFailures < PreviousFailuresMax) throw;
            _previousFailures = 0;
            return false;
        }
    }

    private Task EnterAsync(PodRun? run, CancellationToken cancel)
    {
        _lines.MoveTo(_lines.Place with { Run = run });
        progress.Runs.NoteUnread();
        return output.StoreAsync(cancel);
    }

    private void Report(LogGap gap) => context.Logs.ReportGap(
        progress.Id, gap with { WasHandedOver = HandedOverAt > 0 && gap.From <= HandedOverAt });
}
