using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Time;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>How a file with a rotated name relates to the log that it is named after.</summary>
internal enum CopyMatch : byte
{
    /// <summary>No copy. It is read like any other file.</summary>
    Separate,

    /// <summary>The file is a copy whose lines the log's tail has already read. This happens if the log grows between
    /// the copy and the truncation.</summary>
    AlreadyRead,

    /// <summary>The file is a copy in which the log's own tail will continue once it finds the log truncated.</summary>
    Pending,
}

/// <summary>Keeps the tail of <c>app.log.1</c> from reading what copytruncate has copied from the target
/// <c>app.log</c>. The log's own tail finishes the copy, and then hands it over like a renamed file.</summary>
/// <seealso href="docs/decisions/0012-file-rotation.md"/>
internal sealed class MatchedCopy(TailedPath path, PathFolder folder)
{
    /// <summary>How long a tail leaves a possible copy to the original log's tail, before it reads the file from its
    /// start. A large copy takes minutes, and backpressure can delay the other tail.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(10);

    private readonly TargetPaths _targets = path.Setting.Targets;
    private (FileIdentity File, long Since)? _awaited;

    /// <summary>Whether this tail is leaving its file to the original log's tail for now. No event signals the end of
    /// that wait, so the tail must poll.</summary>
    public bool IsWaiting => _awaited is { } awaited && !path.IsOver(WaitMax, awaited.Since);

    /// <summary>Stops waiting for the original log's tail, because the file is gone or another tail will hand it
    /// over.</summary>
    public void EndWait() => _awaited = null;

    /// <param name="named">The file at the path, of which this tail has read nothing.</param>
    public CopyMatch Review(FileFacts named)
    {
        var since = _awaited?.File == named.Identity ? _awaited.Value.Since : path.Setting.Time.GetTimestamp();
        var state = Examine(named, since);
        _awaited = state == CopyMatch.Pending ? (named.Identity, since) : null;
        return state == CopyMatch.Pending && !IsWaiting ? CopyMatch.Separate : state;
    }

    private CopyMatch Examine(FileFacts named, long since)
    {
        if (path.IsArchive || named.Size == 0 || !HasChangedWithin(named, WaitMax)) return CopyMatch.Separate;
        var logs = _targets.Rotated.ListOriginals(path.Name);
        if (logs.Count == 0) return CopyMatch.Separate;
        using var copy = folder.TryOpen(new Sibling(path.Name, named), out _, claims: false);
        if (copy is null || HasPosition(copy)) return CopyMatch.Separate;
        var state = logs.Max(log => Compare(copy, log, since));
        // Check last whether another tail has the copy open, because the log's tail may have switched to it during the
        // comparison.
        var isTaken = path.Setting.Owners.FindRotatedFrom(named.Identity, path.Name, path.FileSystem) is not null;
        return isTaken ? CopyMatch.Pending : state;
    }

    private bool HasPosition(OpenedFile file) => !path.Setting.Owners.IsOpen(file.Identity, except: path.Name)
        && _targets.FindRead(path.Name, file.Facts).Concat(_targets.FindMoved(file.Facts, path.FileSystem))
            .Any(read => read.Offset > 0 && read.IsIn(file));

    private CopyMatch Compare(OpenedFile copy, string logPath, long since)
    {
        if (!path.FileSystem.TryStat(logPath, out var facts, out _) || facts.Identity == copy.Identity)
            return CopyMatch.Separate;
        using var log = folder.TryOpen(new Sibling(logPath, facts), out _, claims: false);
        if (log is null) return CopyMatch.Separate;
        var timings = path.Setting.Timings;
        var isFresh = HasChangedWithin(copy.Facts, timings.TruncationPatience);
        if (copy.IsCopyOf(log) && isFresh) return CopyMatch.Pending;

        var positions = _targets.FindRead(logPath, facts).ToList();
        log.Refresh();
        var truncated = positions.FindAll(read => read.Offset > 0 && (read.Place.IsDone || !read.IsIn(log)));
        if (truncated.Exists(read => !read.Place.IsDone && (read.IsIn(copy) || read.IsCopiedTo(copy))))
            return CopyMatch.Pending;
        // The copy counts as read only if it is no newer than the log's last read. An equal file that was written later
        // may come from the next run of a job.
        if (truncated.Exists(read => read.IsCopiedTo(copy) && copy.Facts.Modified <= read.Place.Modified))
            return CopyMatch.AlreadyRead;

        // Wait briefly if the log's position is still at offset 0. Its first lines may be on their way to the spool, so
        // that there are no checksums to compare with yet.
        var mayBeUnstored = isFresh && positions.Exists(read => read.Offset == 0 && !read.Place.IsDone);
        return mayBeUnstored && !path.IsOver(timings.PartialQuiet, since) ? CopyMatch.Pending : CopyMatch.Separate;
    }

    private bool HasChangedWithin(in FileFacts file, TimeSpan period) =>
        Math.Abs(path.UnixNow - file.Changed) < UnixNanoseconds.Of(period);
}
