using Weir.Node.OperatingSystem;

namespace Weir.Node.Collect.Kubernetes.Api;

/// <summary>Ends the connection to a container's log when it is silent for longer than usual.</summary>
/// <remarks>A kubelet before 1.29 keeps following the old file after it rotates a log, so the connection stays open
/// without data. Only a new connection finds the new file. Each one makes the kubelet scan that file, so a quiet
/// container is reconnected less and less often.</remarks>
internal sealed class LogSilence(TimeProvider time)
{
    /// <summary>A log is reconnected when its silence is this many times as long as its earlier pauses.</summary>
    private const int Factor = 3;

    /// <summary>The factor by which the remembered longest pause decays with each shorter pause.</summary>
    private const double Memory = 0.875;

    private static readonly TimeSpan LimitMin = TimeSpan.FromSeconds(5);

    /// <summary>The longest timeout right after a new line, however rare lines are.</summary>
    private static readonly TimeSpan UsualLimitMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan LimitMax = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private long _heardAt = time.GetTimestamp();
    private TimeSpan _pause;
    private CancellationTokenSource? _waiting;
    private long? _sendingSince;
    private bool _hasEnded;

    /// <summary>The current timeout of a read. It grows with the log's usual pauses and with the present
    /// silence.</summary>
    public TimeSpan Limit
    {
        get
        {
            var usual = Math.Clamp(Factor * _pause.Ticks, LimitMin.Ticks, UsualLimitMax.Ticks);
            return new TimeSpan(Math.Clamp(Factor * time.GetElapsedTime(_heardAt).Ticks, usual, LimitMax.Ticks));
        }
    }

    /// <summary>Records that new lines have arrived. Do not call it for the duplicates that every connection
    /// repeats.</summary>
    public void NoteLines()
    {
        lock (_gate)
        {
            var pause = time.GetElapsedTime(_heardAt);
            _pause = pause > _pause * Memory ? pause : _pause * Memory;
            _heardAt = time.GetTimestamp();
            RestartTimer();
        }
    }

    /// <summary>Suspends the timeout while the reader waits for its pipeline to accept lines, even if a read is
    /// pending. The reader could not reconnect in that time. If the pod were deleted meanwhile, ending this connection
    /// would lose its last lines.</summary>
    public void NoteSending(bool isSending)
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            _heardAt += now - (_sendingSince ?? now); // time blocked by the pipeline is not silence
            _sendingSince = isSending ? now : null;
            RestartTimer();
        }
    }

    /// <summary>Returns whether the last connection was ended for silence, and resets that flag.</summary>
    public bool TakeEnd() => Interlocked.Exchange(ref _hasEnded, false);

    /// <summary>Wraps a log stream so that it ends when a read waits for longer than <see cref="Limit"/>.</summary>
    public Stream Guard(Stream log) => new Guarded(this, log, new(Timeout.InfiniteTimeSpan, time));

    /// <summary>Starts the timeout of a pending read, or stops it if <paramref name="waiting"/> is null.</summary>
    private void Time(CancellationTokenSource? waiting)
    {
        lock (_gate)
        {
            _waiting?.CancelAfter(Timeout.InfiniteTimeSpan);
            _waiting = waiting;
            RestartTimer();
        }
    }

    private void RestartTimer() => _waiting?.CancelAfter(_sendingSince is null ? Limit : Timeout.InfiniteTimeSpan);

    private sealed class Guarded(LogSilence silence, Stream log, CancellationTokenSource silent) : SequentialStream
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel = default)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, silent.Token);
            silence.Time(silent);
            try
            {
                either.Token.ThrowIfCancellationRequested();
                return await log.ReadAsync(buffer, either.Token);
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                Volatile.Write(ref silence._hasEnded, true);
                return 0;
            }
            finally
            {
                silence.Time(null);
            }
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                silence.Time(null);
                log.Dispose();
                silent.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
