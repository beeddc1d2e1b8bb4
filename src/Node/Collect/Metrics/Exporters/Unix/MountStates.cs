using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Weir.Node.Collect.Metrics.Exporters.Unix;

/// <summary>Queries the usage of file systems one after another, with a timeout for each. If a mount hangs, as a
/// network mount can, the remaining mounts are queried after its timeout. The hung mount is not queried again until it
/// has responded.</summary>
/// <param name="read">Queries one file system by its mount point, and returns 0 or the errno.</param>
/// <param name="timeout">The timeout for each file system.</param>
/// <param name="time">The clock for the timeout.</param>
internal sealed class MountStates(MountStates.Reader read, TimeSpan timeout, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, byte> _unanswered = new(StringComparer.Ordinal);

    public delegate int Reader(string path, out LinuxHost.FileSystemState state);

    /// <param name="paths">The mount points to query.</param>
    /// <param name="cancel">Cancels the wait.</param>
    /// <returns>One result for each path, in the same order.</returns>
    public async Task<MountAnswer[]> ReadAsync(IReadOnlyList<string> paths, CancellationToken cancel)
    {
        var answers = new MountAnswer[paths.Count];
        for (var next = 0; next < paths.Count;)
        {
            var turn = new Turn(paths, next, time);
            // Query the mounts on a dedicated thread, so that an unresponsive NFS server cannot block the thread pool.
            var work = Task.Factory.StartNew(
                () => Run(turn), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            next = await WaitAsync(turn, work, cancel);
            turn.Answers.AsSpan(turn.First, next - turn.First).CopyTo(answers.AsSpan(turn.First));
            if (next == paths.Count) break;
            answers[next++] = MountAnswer.TimedOut;
        }

        return answers;
    }

    /// <returns>The index of the first path without a result, or the number of paths if all have one.</returns>
    private async Task<int> WaitAsync(Turn turn, Task work, CancellationToken cancel)
    {
        for (var patience = timeout; ;)
        {
            try
            {
                await work.WaitAsync(patience, time, cancel);
                return turn.Paths.Count;
            }
            catch (TimeoutException)
            {
                // The timeout applies to each mount, so that many slow mounts do not add up to a failure.
                patience = timeout - time.GetElapsedTime(turn.Since);
                if (patience <= TimeSpan.Zero) return turn.Abandon();
            }
        }
    }

    private void Run(Turn turn)
    {
        for (var i = turn.First; i < turn.Paths.Count; i++)
        {
            var path = turn.Paths[i];
            if (!_unanswered.TryAdd(path, 0))
            {
                turn.Answers[i] = MountAnswer.TimedOut;
            }
            else
            {
                var error = read(path, out var state);
                _unanswered.TryRemove(path, out _);
                turn.Answers[i] = new MountAnswer(error == 0 ? "" : Marshal.GetPInvokeErrorMessage(error), state);
            }

            if (!turn.TryAdvance(i + 1)) return;
        }
    }

    /// <summary>The progress of one worker thread through the paths, until it finishes or is abandoned.</summary>
    private sealed class Turn(IReadOnlyList<string> paths, int first, TimeProvider time)
    {
        private const int Abandoned = -1;

        private int _next = first;
        private long _since = time.GetTimestamp();

        public IReadOnlyList<string> Paths { get; } = paths;

        public int First { get; } = first;

        /// <summary>The timestamp at which the current query started.</summary>
        public long Since => Volatile.Read(ref _since);

        public MountAnswer[] Answers { get; } = new MountAnswer[paths.Count];

        /// <returns>False if this worker has been abandoned.</returns>
        public bool TryAdvance(int next)
        {
            Volatile.Write(ref _since, time.GetTimestamp());
            return Interlocked.CompareExchange(ref _next, next, next - 1) == next - 1;
        }

        /// <returns>The index of the path whose query hangs.</returns>
        public int Abandon() => Interlocked.Exchange(ref _next, Abandoned);
    }
}

/// <summary>The result of querying one file system.</summary>
/// <param name="Problem">The error message, or "" on success.</param>
/// <param name="State">The file system's block and inode counts.</param>
internal readonly record struct MountAnswer(string Problem, LinuxHost.FileSystemState State)
{
    public static MountAnswer TimedOut => new("mountpoint timeout", default) { IsTimedOut = true };

    public bool IsTimedOut { get; private init; }
}
