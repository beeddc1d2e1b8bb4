using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Tracks the rotated and deleted files of a path that still have unread lines. They get more of a nearly full
/// spool, and a stop waits for the deleted ones, because closing them loses their lines.</summary>
/// <remarks>The tail's loop calls <see cref="Update"/>. The other members are for any thread.</remarks>
internal sealed class PerishableFiles(ISourcePositions positions)
{
    /// <summary>The longest that a stop waits. It is half of Docker's grace period.</summary>
    private static readonly TimeSpan FinishMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan FinishPoll = TimeSpan.FromMilliseconds(20);

    private volatile (SourceKey Key, long End)[] _deleted = [];
    private volatile Urgency _urgency;
    private volatile bool _isStopping;
    private volatile bool _isOutdated;

    /// <summary>For <see cref="Checkpoint.ReadUrgency"/>.</summary>
    public Func<Urgency> ReadUrgency => field ??= () => _urgency;

    /// <summary>Whether the tail can be stopped without a loss.</summary>
    public bool IsFinished =>
        !_isOutdated && Array.TrueForAll(_deleted, file => positions.Find(file.Key)?.Offset >= file.End);

    /// <summary>Cancels each tail as soon as its deleted files are in the spool, or when the time is up.</summary>
    public static async Task FinishAsync(List<FileTail> tails)
    {
        var time = TimeProvider.System; // the grace period of a stop is real time
        var startedAt = time.GetTimestamp();
        foreach (var tail in tails) tail.BeginStop();
        var running = tails.ToList();
        while (true)
        {
            var isLate = time.GetElapsedTime(startedAt) >= FinishMax;
            var ending = running.Where(tail => isLate || tail.MayStop).ToHashSet();
            foreach (var tail in ending) tail.Cancel();
            running.RemoveAll(ending.Contains);
            if (running.Count == 0) return;
            await Task.Delay(FinishPoll, time);
        }
    }

    /// <param name="isBehind">The tail has unread lines, and may not have noticed yet that their file is
    /// deleted.</param>
    /// <returns>Whether the tail has to be woken.</returns>
    public bool BeginStop(bool isBehind)
    {
        _isStopping = true;
        _isOutdated = isBehind || !IsFinished;
        return _isOutdated;
    }

    /// <param name="sending">The generation whose batch is on its way to the pipeline, if any.</param>
    public void Update(Generations files, Generation? sending)
    {
        var isStopping = _isStopping;
        var urgency = Urgency.CanWait;
        List<(SourceKey, long)>? deleted = null;
        foreach (var file in files)
        {
            // A file that inotify does not watch may be on a mount that hangs, which must not delay the stop.
            var isSuspect = file.IsReplaced || (isStopping && file.File.IsWatched);
            if (file.IsGone || !isSuspect) continue;
            var facts = file.File.Peek();
            var end = file.MeasureEnd(facts.Size);
            var isDeleted = facts.Links == 0;
            if (isDeleted && end > 0) (deleted ??= []).Add((file.Key, end));

            var hasUnsent = file == sending || end > file.Cursor.Offset;
            if (!hasUnsent || urgency == Urgency.LastChance) continue;
            if (isDeleted && isStopping) urgency = Urgency.LastChance;
            else if (file.IsReplaced) urgency = Urgency.Perishable;
        }

        _deleted = deleted is null ? [] : [.. deleted];
        _urgency = urgency;
        if (isStopping) _isOutdated = false;
    }
}
