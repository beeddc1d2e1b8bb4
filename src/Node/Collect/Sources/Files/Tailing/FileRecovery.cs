using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Finds the files of known positions again after a restart.</summary>
/// <param name="stored">The previous run's record of unread data, if any.</param>
internal sealed class FileRecovery(
    TailedPath path, Generations files, PathFolder folder, IReadOnlyList<SourcePosition> positions, PathRecord? stored)
{
    private readonly TargetPaths _targets = path.Setting.Targets;
    private readonly long _startedAt = path.Setting.Time.GetTimestamp();
    private readonly List<Known> _known = [.. Parse(positions).OrderBy(known => known.Sequence)];
    // The stored positions whose file was found and still contains all the bytes that were read from it.
    private readonly List<(Known Known, OpenedFile File)> _found = [];
    private readonly List<Missing> _missing = [];
    private bool _awaitsPath; // True if the last search found neither the file at the path nor a rotated one.

    /// <summary>Opens the files of the positions, oldest first.</summary>
    /// <returns>False if a file cannot be examined yet. The path then reports the reason, and its positions are
    /// unchanged.</returns>
    public bool TryRun()
    {
        try
        {
            return TrySearch();
        }
        catch (IOException failed)
        {
            // Report the error and let the tail retry later. The first attempt runs on the component's loop, where an
            // exception for one file would stop all others.
            Reset();
            path.ReportObstacle(FileErrors.ToFault(failed));
            return false;
        }
    }

    private bool TrySearch()
    {
        if (_awaitsPath && folder.ListCurrent().Count == 0) return false;
        foreach (var one in _known) files.AddRecovered(one.Read.Place, one.Sequence);
        var obstacle = _known.Count > 0 && !path.FileSystem.TryStat(path.Name, out _, out var error)
            && error is not (LibC.ErrorNotFound or LibC.ErrorNotDirectory) ? FileErrors.ToFault(error) : null;
        for (var attempts = 0; obstacle is null && attempts < PathFolder.AttemptsMax; attempts++)
        {
            Reset();
            FindAll();
            obstacle = folder.Failure ?? _missing.Select(FindObstacle).FirstOrDefault(fault => fault is not null);
            if (!IsOvertaken()) break;
        }

        path.ReportObstacle(obstacle);
        if (obstacle is not null) Reset();
        foreach (var one in _missing) Report(one);
        return obstacle is null;
    }

    /// <summary>Gives up the recovery because the path is no longer a target. If the path does not exist either,
    /// reports the files that were not found as possibly lost.</summary>
    public void Abandon()
    {
        if (!path.FileSystem.IsMissing(path.Name)) return;
        var hasNeighbours = HasNeighbours();
        foreach (var one in _known.Where(known => !known.Read.Place.IsDone))
        {
            var fate = hasNeighbours || IsMounted(one.Read) ? FileFate.Removed : FileFate.Unmounted;
            path.Review(Describe(one, fate), one.Read);
            // Mark the position as done only if the folder has other files. An empty folder may be an unmounted volume,
            // and the file may return.
            if (hasNeighbours) one.Read.MarkDone(path.Setting.Positions);
        }
    }

    private static IEnumerable<Known> Parse(IReadOnlyList<SourcePosition> positions)
    {
        foreach (var position in positions)
        {
            if (ReadPart.Of(position) is { } read
                && FileKeys.TryParse(position.Source.Key, out _, out _, out var sequence))
                yield return new Known(read, sequence);
        }
    }

    private void Reset()
    {
        files.Dispose();
        files.Finished.Clear();
        folder.BeginSearch();
        _found.Clear();
        _missing.Clear();
    }

    private void FindAll()
    {
        foreach (var one in _known)
        {
            // If a later position is in the same inode, the file has been truncated since.
            var isLatest = _known.FindLast(other => other.IsInSameFile(one)) == one;
            if (one.Read.Place.IsDone) files.Finished.Add(one.Read, one.Sequence, isGone: !isLatest);
            else if (one.Read.Offset == 0 && (!isLatest || files.IsOpen(one.Read.Place.Identity)))
                files.Finished.Add(one.Read, one.Sequence, isGone: true);
            else if (!TryFind(one, isLatest, out var siblings))
            {
                if (folder.Failure is not null) return;
                var verdicts = folder.Explain(siblings, one.Read);
                files.Finished.Add(one.Read, one.Sequence, !isLatest || verdicts.Contains(FileVerdict.Rewritten));
                _missing.Add(new Missing(one, siblings, verdicts, Describe(one, siblings, verdicts)));
            }
        }
    }

    /// <summary>Whether a file was overwritten after this search found it. The search must then be repeated, because
    /// the file may now be the copy of a later generation.</summary>
    private bool IsOvertaken() => _found.Exists(one =>
    {
        one.File.Refresh();
        return !one.File.IsCompressed && !one.Known.Read.IsIn(one.File);
    });

    /// <summary>Searches for the file of a stored position: at the path, then by its inode under any name, then as a
    /// copy, and last as a file that lost its end. Repeats the search while files are being renamed.</summary>
    private bool TryFind(Known known, bool isLatest, out List<Sibling> siblings)
    {
        siblings = folder.ListCurrent();
        if (isLatest && TryResume(siblings, known, FileVerdict.Same)) return true;
        if (path.IsArchive) return false;
        // Search the names that look like rotations of the log first. That nearly always suffices, and the folder may
        // have thousands of other files.
        var inode = known.Read.Place.Identity;
        if (TryResumeAmong(folder.List(NameScope.Related, inode), known, isLatest)) return true;
        siblings = folder.List(NameScope.All, inode);
        for (var attempts = 0; attempts < PathFolder.AttemptsMax && folder.Failure is null; attempts++)
        {
            if (TryResumeAmong(siblings, known, isLatest)) return true;
            var before = siblings;
            siblings = folder.List(NameScope.All, inode);
            if (Siblings.AreSame(before, siblings)) break;
        }

        if (folder.TryFindOldFolder(known.Read))
        {
            siblings = folder.List(NameScope.All, inode);
            if (TryResumeAmong(siblings, known, isLatest)) return true;
        }

        if (!isLatest) return false;
        return TryResume(siblings, known, FileVerdict.CutShort)
            || TryResume(OtherReleases.List(path.Name, path.FileSystem), known, FileVerdict.Same);
    }

    /// <summary>Resumes in the position's inode, or else in a copy.</summary>
    private bool TryResumeAmong(List<Sibling> siblings, Known known, bool isLatest)
    {
        if (isLatest && TryResume(siblings, known, FileVerdict.Same)) return true;
        if (folder.TryOpenCopy(siblings, known.Read, file => IsAnothers(file, known)) is not { } copy) return false;
        Resume(copy, known);
        _found.Add((known, copy));
        if (siblings.Exists(file => file.Path == path.Name && file.Facts.Identity == copy.Identity))
            path.ReportSkip(folder.FindSkipEvidence(copy, known.Read), known.Read.Offset);
        return true;
    }

    /// <summary>Whether a file belongs to another position, which is recovered later.</summary>
    private bool IsAnothers(Sibling file, Known known) =>
        _known.FindLast(other => other.Read.IsFrom(file.Facts)) is { } last
        && (file.Path == path.Name || (last.Sequence > known.Sequence && last.Read.Offset > 0
            && folder.StillHas(file, last.Read)));

    /// <summary>Resumes in the position's inode, if it gets the wanted verdict.</summary>
    private bool TryResume(List<Sibling> siblings, Known known, FileVerdict wanted)
    {
        foreach (var evidence in folder.Describe(siblings.FindAll(file => known.Read.IsFrom(file.Facts))))
        {
            if (evidence.IsOtherTarget && wanted == FileVerdict.CutShort) continue;
            if (evidence.IsOtherTarget && (path.IsRetiring || _targets.Knows(evidence.File.Path, evidence.File.Facts)))
            {
                // The file is now another target, whose tail continues reading it.
                files.Finished.Add(known.Read, known.Sequence, isGone: false);
                return true;
            }

            if (folder.Identify(evidence, known.Read, out var opened) == wanted)
            {
                var resumed = Resume(opened!, known);
                if (wanted == FileVerdict.Same) _found.Add((known, opened!));
                else
                {
                    resumed.Cursor.NoteCut(known.Read.Place);
                    if (GetEnd(known) > known.Read.Offset) resumed.NoteRead(isAtEnd: false);
                }

                return true;
            }

            opened?.Dispose();
        }

        return false;
    }

    private Generation Resume(OpenedFile opened, Known known)
    {
        var file = files.Create(opened);
        files.Add(file); // add it first, so that it is closed if Recover throws
        file.Recover(known.Read, known.Sequence);
        file.Seen = FindSighting(known);
        if (known.Read.Offset == 0 && !known.Read.IsAllOf(opened.Facts)) folder.TryFindOldFolder(known.Read);
        return file;
    }

    /// <returns>The reason to keep waiting for the position's file, or null to give the file up.</returns>
    private Fault? FindObstacle(Missing missing)
    {
        // If neither the log nor a rotated file exists, keep waiting, because the volume may not be mounted yet.
        _awaitsPath = files.Count == 0 && missing.Siblings.TrueForAll(file => file.Kinship < Kinship.Rotated);
        if (_awaitsPath) return FileErrors.ToFault(LibC.ErrorNotFound);
        // Wait only for a limited time for an unreadable rotated file, because it blocks reading of the current one.
        var isPatient = !path.IsOver(path.Setting.Timings.UnreadablePatience, _startedAt)
            && LossRules.Decide(missing.Evidence) != LossVerdict.None;
        foreach (var file in missing.Verdicts[FileVerdict.Unreadable])
        {
            if (file.Path != path.Name && (!isPatient || file is { IsCompressed: true, Format: null })) continue;
            using var opened = folder.TryOpen(file, out var error);
            var reason = FileErrors.ToFault(error == 0 ? LibC.ErrorAccess : error);
            return file.Path == path.Name ? reason : reason.With("rotated", file.Path);
        }

        return null;
    }

    private long GetEnd(Known known) => stored?.Ends.GetValueOrDefault(known.Sequence) ?? 0;

    private Sighting? FindSighting(Known known)
    {
        if (known.Read.Offset > 0 || GetEnd(known) <= 0 || path.IsArchive) return null;
        return stored!.GetSighting(known.Sequence) with { Modified = known.Read.Place.Modified };
    }

    private LossEvidence Describe(Known known, FileFate fate) => new(fate, WasStopped: true)
    {
        // For Weir's own pods, tolerate a small unread rest. A rollout stops them together with the agent, and the
        // kubelet deletes their last lines.
        HadUnread = GetEnd(known) - known.Read.Offset
            > (KubeletLog.IsOfWeir(path.Name) ? KubeletLog.StopLogBytesMax : 0),
        IsOfWeir = KubeletLog.IsOfWeir(path.Name),
        HasBegunSuccessor = _known.Exists(later => later.Sequence > known.Sequence && later.Read.Offset > 0),
    };

    private LossEvidence Describe(Known known, List<Sibling> siblings, ILookup<FileVerdict, Sibling> verdicts)
    {
        var read = known.Read;
        var rotated = siblings.FindAll(file => file.Kinship == Kinship.Rotated && !files.HasHeld(file.Facts));
        var rest = siblings.Exists(file => read.IsAllOf(file.Facts) && file.Facts.Size == read.Offset)
            ? FileRest.Unchanged : folder.FindRest(verdicts);
        if (FindSighting(known) is { } seen) rest = folder.FindRest(seen, read);
        // A position at offset 0 has no checksums to match an archive by. Assume that an archive with a fitting time
        // has the lines: the search for rotated files will read it from its start.
        else if (read.Offset == 0 && rotated.Exists(file => file.IsCompressed
            && (IdentityRules.IsSameTime(file.Facts.Modified, read.Place.Modified)
                || (file.Format is not null && file.Facts.Modified > read.Place.Modified)))) rest = FileRest.Found;
        var fate = path.IsRetiring ? FileFate.Removed : FileFate.Replaced;
        if (siblings.Exists(file => file.Path == path.Name && read.IsFrom(file.Facts))) fate = FileFate.Truncated;
        return Describe(known, fate) with
        {
            Rest = rest,
            HasNewerRotation = rotated.Exists(file => file.Facts.Modified > read.Place.Modified),
        };
    }

    private void Report(Missing missing)
    {
        var evidence = missing.Evidence;
        if (evidence.Fate == FileFate.Truncated) path.Counters.Truncations.Increment();
        var verdict = path.Review(evidence, missing.Known.Read);
        if (verdict == LossVerdict.None) return;
        if (verdict != LossVerdict.Doubt) missing.Known.Read.MarkDone(path.Setting.Positions);
        foreach (var file in missing.Verdicts[FileVerdict.Doubtful].Take(1))
            path.ReportDoubt(FileFaults.CopyUncertain.Create().With("rotated", file.Path));
    }

    private bool HasNeighbours()
    {
        try
        {
            return path.Setting.Folders.List(Path.GetDirectoryName(path.Name) ?? "/", "").Any();
        }
        catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Whether the nearest folder that exists is on the file system that the file was on.</summary>
    private bool IsMounted(in ReadPart read)
    {
        for (var above = Path.GetDirectoryName(path.Name); above is not null; above = Path.GetDirectoryName(above))
        {
            if (path.FileSystem.TryStat(above, out var facts, out _))
                return facts.Identity.Device == read.Place.Identity.Device;
        }

        return false;
    }

    /// <summary>A position at which reading cannot resume, with the files that were considered.</summary>
    private sealed record Missing(
        Known Known, List<Sibling> Siblings, ILookup<FileVerdict, Sibling> Verdicts, LossEvidence Evidence);

    /// <summary>A stored position from before this start, with the sequence number of its generation.</summary>
    private sealed record Known(ReadPart Read, long Sequence)
    {
        public bool IsInSameFile(Known other) =>
            other.Read.Place.Identity == Read.Place.Identity && other.Read.Place.Born == Read.Place.Born;
    }
}
