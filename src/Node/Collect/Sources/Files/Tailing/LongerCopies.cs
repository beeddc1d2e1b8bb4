using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Continues a deleted file in a longer copy of it. rsync renames such a copy over the log at every fetch.
/// After a rotation at the origin, the copy has a rotated name, and arrives later than the new log.</summary>
/// <seealso href="docs/decisions/0012-file-rotation.md"/>
internal sealed class LongerCopies(
    TailedPath path, TailWatch watch, Generations files, PathFolder folder, CopiedOriginal original)
{
    /// <summary>How long after a deletion the folder is polled for a copy under a rotated name. Polling is needed
    /// because the inotify watch covers only the path's own name.</summary>
    private static readonly TimeSpan ArrivalTimeMax = TimeSpan.FromMinutes(10);

    private static readonly Backoff Polls = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));

    private readonly TimeProvider _time = path.Setting.Time;
    private Deleted? _deleted;

    /// <summary>The time until the next poll for a rotated copy; null if none is expected.</summary>
    public TimeSpan? PollDelay => _deleted is null || path.IsOver(ArrivalTimeMax, _deleted.At)
        ? null : _deleted.Pause - _time.GetElapsedTime(_deleted.PolledAt);

    /// <summary>Rotated files that were written after this time may still arrive. In Unix nanoseconds.</summary>
    public long CompleteUntil => PollDelay is null ? long.MaxValue : _deleted!.File.Read.Place.Modified;

    /// <returns>True if it is time to search the folder for a copy again.</returns>
    public bool TryBeginPoll()
    {
        var isDue = PollDelay <= TimeSpan.Zero;
        if (!isDue) return false;
        _deleted!.PolledAt = _time.GetTimestamp();
        _deleted.Pause = Polls.Delay(++_deleted.Polls);
        return true;
    }

    /// <summary>Continues reading a deleted file in a longer copy, if there is one. Must be called before
    /// <see cref="PathSurvey"/> opens the listed files as new ones.</summary>
    /// <param name="current">The generation that the path named before.</param>
    /// <param name="mayOpen">Whether this tail may read the file at the path.</param>
    /// <returns>False if the listing is out of date, or the search has failed.</returns>
    public bool TryFollow(List<Sibling> siblings, Generation? current, Predicate<FileFacts> mayOpen)
    {
        if (path.IsArchive) return true;
        var named = siblings.Find(file => file.Path == path.Name).Facts;
        var deleted = _deleted;
        if (current is not null && current.Identity != named.Identity && current != deleted?.File && IsDeleted(current))
            deleted = new Deleted(current, _time.GetTimestamp());
        if (deleted is not null && deleted.File == files.Newest && named != default && mayOpen(named)
            && !TrySearch(deleted, siblings, atPath: true)) return false;

        // Keep waiting for a copy of the deleted file unless reading has just continued at the path. If rsync merely
        // replaced the current log with a longer copy, an earlier deleted file is still awaited.
        if (deleted is not null && deleted.File != files.Find(named.Identity)) _deleted = deleted;
        else if (deleted == _deleted) _deleted = null;
        return _deleted is null || TrySearch(_deleted, siblings, atPath: false);
    }

    private static bool IsDeleted(Generation file) =>
        !file.IsGone && !file.File.IsCompressed && file.File.Peek().Links == 0 && file.CheckIntact();

    private bool TrySearch(Deleted deleted, List<Sibling> siblings, bool atPath)
    {
        var file = deleted.File;
        var isOpen = files.Contains(file);
        if (isOpen ? !IsDeleted(file) : file.IsGone) return true;
        var whole = isOpen ? DescribeWhole(file) : file.Read;
        var skip = SkipEvidence.None;
        deleted.Rejected.IntersectWith(siblings.Select(sibling => sibling.Facts));
        foreach (var evidence in folder.Describe(siblings).OrderBy(evidence => evidence.File.IsCompressed))
        {
            var sibling = evidence.File;
            if ((sibling.Path == path.Name) != atPath || deleted.Rejected.Contains(sibling.Facts)) continue;
            if ((evidence.IsKnownInode && !atPath) || evidence.IsOtherTarget) continue;
            // Skip an archive with the deleted file's modification time. Compressors preserve that time, so it has no
            // new lines.
            if (sibling.IsCompressed && IdentityRules.IsSameTime(sibling.Facts.Modified, whole.Place.Modified))
                continue;
            var verdict = folder.Identify(evidence with { Sought = whole.Place }, Examine, out var opened);
            if (verdict == FileVerdict.Copy)
            {
                Continue(deleted, opened!, whole);
                path.ReportSkip(skip, whole.Offset);
                return true;
            }

            opened?.Dispose();
            if (verdict == FileVerdict.NeedsContent || folder.Failure is not null) return false;
            if (verdict != FileVerdict.Unreadable) deleted.Rejected.Add(sibling.Facts);
            else if (!atPath && PollDelay is not null && sibling.Facts.Modified > whole.Place.Modified)
                path.ReportDoubt(FileFaults.RotatedUnreadable.Create().With("rotated", sibling.Path));
        }

        return true;

        // Compares a candidate with the deleted file. Under a rotated name, equal bytes prove a copy. At the path
        // itself, more evidence is needed, because a job may have written the same report again.
        ContentMatch Examine(OpenedFile copy)
        {
            var match = Compare(copy, file, whole, atPath);
            if (match != ContentMatch.Complete || !atPath) return match;
            skip = folder.FindSkipEvidence(copy, whole);
            return skip == SkipEvidence.None ? ContentMatch.Repeated : match;
        }
    }

    /// <summary>Describes the whole file, including unread bytes. The copy must contain those too, because they are
    /// read from it.</summary>
    private static ReadPart DescribeWhole(Generation file)
    {
        var end = new FileCursor(file.File);
        end.Seek(file.File.Facts.Size);
        return new ReadPart(file.Position with { Offset = end.Offset }, end.GetPlace(file.Started, isDone: false));
    }

    private ContentMatch Compare(OpenedFile copy, Generation file, in ReadPart whole, bool atPath)
    {
        // A copy must be longer than the deleted file, unless the file was moved to another disk. A move keeps the
        // modification time, which an equal report from a later run would not have.
        var isMoved = atPath && copy.Facts.Modified == whole.Place.Modified && copy.Facts.Born != copy.Facts.Modified;
        var hasAll = whole.Place.EndsAt(copy.Content, copy.Facts.Size, whole.Offset)
            && (isMoved || copy.Content.Read(stackalloc byte[1], whole.Offset) > 0);
        if (!hasAll || (files.Contains(file) && !copy.StartsWith(file.File, whole.Offset)))
            return ContentMatch.Different;
        // Reject the file if it matches a later generation. A job's next output may repeat the deleted file's lines,
        // and the candidate is then a copy of that output.
        foreach (var later in files)
        {
            if (later.Sequence > file.Sequence && later.Read.Offset >= whole.Offset && later.Read.IsIn(copy))
                return ContentMatch.Different;
        }

        return ContentMatch.Complete;
    }

    private void Continue(Deleted deleted, OpenedFile copy, in ReadPart whole)
    {
        var file = deleted.File;
        var isOpen = files.Contains(file);
        try
        {
            copy.Renew(); // free an archive's decompression buffers until it is read
            if (isOpen) original.Watch(file.File, whole.Offset);
            else deleted.File = files.Reopen(copy, whole, file.Sequence);
        }
        catch (IOException)
        {
            copy.Dispose();
            throw;
        }

        if (isOpen) file.ContinueIn(copy);
        path.Counters.CopiesFound.Increment();
        watch.Pulse();
    }

    /// <summary>The last generation that was deleted under the path's own name. It may be closed by now.</summary>
    private sealed class Deleted(Generation file, long at)
    {
        public Generation File { get; set; } = file;

        public long At { get; } = at;

        public long PolledAt { get; set; } = at;

        public int Polls { get; set; }

        public TimeSpan Pause { get; set; } = LongerCopies.Polls.Delay(1);

        /// <summary>Files that were found not to be copies. They are compared again only if their metadata
        /// changes.</summary>
        public HashSet<FileFacts> Rejected { get; } = [];
    }
}
