using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Weir.Node.Metrics.Exporters.Unix;

/// <summary>Asks file systems how full they are. One whose server is gone may never answer: the others do not wait for
/// it, and it is not asked again until it has answered.</summary>
/// <param name="read">Asks one, by the path of its mount point; 0 or the kernel's error.</param>
/// <param name="timeout">How long one may take.</param>
/// <param name="time">Measures it.</param>
internal sealed class MountStates(MountStates.Reader read, TimeSpan timeout, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, byte> _unanswered = new(StringComparer.Ordinal);

    public delegate int Reader(string path, out LinuxHost.FileSystemState state);

    /// <param name="paths">Of mount points.</param>
    /// <param name="cancel">Gives up waiting.</param>
    /// <returns>In the order of the paths.</returns>
    public async Task<MountAnswer[]> ReadAsync(IReadOnlyList<string> paths, CancellationToken cancel)
    {
        var answers = new MountAnswer[paths.Count];
        for (var next = 0; next < paths.Count;)
        {
            var turn = new Turn(paths, next, time);
            // A thread of its own: the pool's must not end up waiting for a dead server.
            var work = Task.Factory.StartNew(
                () => Run(turn), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            next = await WaitAsync(turn, work, cancel);
            turn.Answers.AsSpan(turn.First, next - turn.First).CopyTo(answers.AsSpan(turn.First));
            if (next == paths.Count) break;
            answers[next++] = MountAnswer.TimedOut;
        }

        return answers;
    }

    /// <returns>The first path that has no answer yet; their count when all have.</returns>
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
                // Many that are slow but answer are no reason to give up.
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

    /// <summary>The paths that one thread asks about, until it is given up.</summary>
    private sealed class Turn(IReadOnlyList<string> paths, int first, TimeProvider time)
    {
        private const int Abandoned = -1;

        private int _next = first;
        private long _since = time.GetTimestamp();

        public IReadOnlyList<string> Paths { get; } = paths;

        public int First { get; } = first;

        /// <summary>Since when, as a timestamp.</summary>
        public long Since => Volatile.Read(ref _since);

        public MountAnswer[] Answers { get; } = new MountAnswer[paths.Count];

        /// <returns>False when nobody waits for the rest.</returns>
        public bool TryAdvance(int next)
        {
            Volatile.Write(ref _since, time.GetTimestamp());
            return Interlocked.CompareExchange(ref _next, next, next - 1) == next - 1;
        }

        /// <returns>The path that it hangs at.</returns>
        public int Abandon() => Interlocked.Exchange(ref _next, Abandoned);
    }
}

/// <summary>What a file system said.</summary>
/// <param name="Problem">Why there is no state; "" when there is one.</param>
/// <param name="State">Its sizes.</param>
internal readonly record struct MountAnswer(string Problem, LinuxHost.FileSystemState State)
{
    public static MountAnswer TimedOut => new("mountpoint timeout", default) { IsTimedOut = true };

    public bool IsTimedOut { get; private init; }
}
