using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Docker;

/// <summary>Tells a quiet container from a stalled connection to its log. While the connection is silent, a second
/// request checks whether the log has unread lines.</summary>
/// <param name="confirmed">Called when the log has proved to be quiet, or delivers again after a stall.</param>
internal sealed class StallGuard(LogProbe probe, TimeProvider time, Action confirmed)
{
    /// <summary>Checks follow 1, 2, 4, 8 and 16 periods of silence, and then every 16: eight minutes.</summary>
    private const int PeriodsBetweenChecksMax = 16;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    /// <summary>A line that was just written may take this long to arrive.</summary>
    private static readonly TimeSpan TransferTimeMax = TimeSpan.FromSeconds(10);

    private volatile Task _read = Task.CompletedTask;
    private volatile ContainerPlace _place = ContainerPlace.Start;
    private volatile IOException? _failure;
    private volatile bool _isStalled;

    /// <summary>Why the current connection was cancelled; null if it was not.</summary>
    public IOException? Failure => _failure;

    /// <summary>A connection has stalled, and no later one has proved to work.</summary>
    public bool IsStalled => _isStalled;

    /// <summary>The reader waits for data. Time that it spends waiting for its pipeline is not silence.</summary>
    public void NoteWaiting(Task read) => _read = read;

    public void NoteNewLines(ContainerPlace place)
    {
        _place = place;
        if (_isStalled) Confirm();
    }

    /// <summary>Runs until the connection is cancelled, and cancels it if it stalls.</summary>
    public async Task WatchAsync(ContainerPlace place, bool isTerminal, CancellationTokenSource connection)
    {
        (_place, _read, _failure) = (place, Task.CompletedTask, null);
        try
        {
            for (var periods = 0; _failure is null;)
            {
                var read = _read;
                await Task.Delay(CommonPeriod.Rest(Period, time), time, connection.Token);
                if (read.IsCompleted) periods = 0;
                else if (int.IsPow2(++periods) || periods % PeriodsBetweenChecksMax == 0)
                    await CheckAsync(read, isTerminal, connection.Token);
            }

            await connection.CancelAsync();
        }
        catch (OperationCanceledException) when (connection.IsCancellationRequested)
        {
            // The connection has ended.
        }
    }

    private async Task CheckAsync(Task read, bool isTerminal, CancellationToken cancel)
    {
        await Task.Delay(Period * Random.Shared.NextDouble(), time, cancel); // spreads the requests of many containers
        if (read.IsCompleted) return;
        var (reason, isStalled) = ("the log stream has stalled", true);
        try
        {
            if (!await probe.HasLinesAfterAsync(_place, isTerminal, cancel))
            {
                Confirm();
                return;
            }
        }
        catch (IOException failure)
        {
            // An error may concern only the check. The next connection shows whether the log can be read.
            (reason, isStalled) = ($"a check failed: {failure.Message}", failure.InnerException is TimeoutException);
        }

        await Task.Delay(TransferTimeMax, time, cancel);
        if (!read.IsCompleted) (_isStalled, _failure) = (isStalled, new IOException(reason));
    }

    private void Confirm()
    {
        _isStalled = false;
        confirmed();
    }
}
