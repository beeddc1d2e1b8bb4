using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Lists and opens the files in the folder of a path, and collects the evidence for
/// <see cref="IdentityRules"/>.</summary>
internal sealed class PathFolder(TailedPath path, TailWatch watch, Generations files)
{
    /// <summary>How often a search is retried when files are renamed during it. A rotation renames each file
    /// once.</summary>
    public const int AttemptsMax = 50;

    private readonly FileTailSetting _setting = path.Setting;
    private long? _failingSince;
    private bool _hasDeviceError; // whether an I/O error occurred since BeginSearch

    /// <summary>Why a listing or an open has failed since <see cref="BeginSearch"/>, for example for lack of
    /// descriptors. Such a search does not prove that a file is gone. Null if nothing has failed.</summary>
    public Fault? Failure { get; private set; }

    /// <summary>The folder below the log's own in which a rotated file of it was last found; null if there is none.
    /// Every listing includes it.</summary>
    public string? OldFolder { get; set; }

    public void BeginSearch()
    {
        Failure = null;
        _hasDeviceError = false;
    }

    /// <summary>Called after a search has examined all files of the path. If no I/O error occurred in it, the next I/O
    /// error starts a new waiting period.</summary>
    public void EndSurvey()
    {
        if (!_hasDeviceError) _failingSince = null;
    }

    /// <summary>The file at the path, and its possible rotations. With <c>decompression</c>, only the former.</summary>
    /// <param name="sought">An inode that is included under any name.</param>
    public List<Sibling> List(NameScope scope = NameScope.Related, FileIdentity? sought = null)
    {
        try
        {
            var target = SymbolicLink.FindTarget(path.Name);
            watch.WatchTarget(target);
            if (path.IsArchive) return ListCurrent();
            var siblings = Siblings.Of(_setting.Folders, path.Name, target, scope, NoteError, sought);
            if (OldFolder is null) return siblings;
            var listed = siblings.Select(file => file.Facts.Identity).ToHashSet();
            siblings.AddRange(OldFolders.ListRotated(_setting.Folders, OldFolder, target ?? path.Name, NoteError)
                .Where(file => listed.Add(file.Facts.Identity)));
            return siblings;
        }
        catch (IOException failed)
        {
            Failure = FileErrors.ToFault(failed);
            return [];
        }
    }

    /// <summary>Searches the folders below the log for the file of a position, or for a copy of it.</summary>
    /// <returns>True if <see cref="OldFolder"/> has changed.</returns>
    public bool TryFindOldFolder(ReadPart read)
    {
        if (path.IsArchive || Failure is not null) return false;
        try
        {
            var log = SymbolicLink.FindTarget(path.Name) ?? path.Name;
            var found = OldFolders.ListBelow(_setting.Folders, Path.GetDirectoryName(log) ?? "/", NoteError)
                .FirstOrDefault(folder => HasTraceIn(folder, log, read));
            if (found is null || found == OldFolder) return false;
            OldFolder = found;
            return true;
        }
        catch (IOException failed)
        {
            Failure = FileErrors.ToFault(failed);
            return false;
        }
    }

    /// <summary>Searches subfolders for a rotated file that is missing from the folder's listing. The file itself is
    /// still open, but newer rotated files may be in the same subfolder.</summary>
    /// <inheritdoc cref="TryFindOldFolder" path="/returns"/>
    public bool TryFollowRename(List<Sibling> siblings, ReadPart read, bool hasName) =>
        (hasName || siblings.Exists(file => file.Path == path.Name))
        && !siblings.Exists(file => read.IsFrom(file.Facts)
            || (file.Kinship == Kinship.Rotated && IsWrittenSince(file, read.Place.Modified)))
        && TryFindOldFolder(read);

    /// <summary>Searches for a copy of a file that was truncated or has vanished before any line was read from it. The
    /// copy is not kept open: <see cref="PathSurvey"/> opens it as an unread file.</summary>
    public FileRest FindRest(Sighting seen, ReadPart read)
    {
        // Accept a copy that is up to a second older, because some tools round the modification time down. Without a
        // checksum, do not allow that, because only the time distinguishes the copy from older files.
        var since = seen.Modified - (seen.Tail.Length > 0 ? IdentityRules.Rounding : 0);
        read = new ReadPart(read.Position, read.Place with { Modified = since });
        for (var attempts = 0; attempts < AttemptsMax; attempts++)
        {
            var siblings = List();
            if (siblings.Exists(IsCopy)) return FileRest.Found;
            if (!TryFindOldFolder(read) && Siblings.AreSame(siblings, List()) && attempts > 0) break;
        }

        return FileRest.None;

        bool IsCopy(Sibling file)
        {
            var isLongerCopy = file.Path == path.Name && !read.IsFrom(file.Facts)
                && seen.Tail.Length > 0 && file.Facts.Size > seen.Offset;
            var isCandidate = isLongerCopy || file.Kinship is Kinship.Backup or Kinship.Rotated;
            if (!isCandidate || !IsWrittenSince(file, since)) return false;
            using var opened = TryOpen(file, out _, claims: false);
            if (opened is null || !seen.IsIn(opened)) return false;
            return !isLongerCopy
                || EqualBeginning.FindEvidence(opened, seen.Offset, read.Place, _setting.Format) != SkipEvidence.None;
        }
    }

    /// <summary>Derives where a file's unread lines are, if anywhere, from the verdicts of
    /// <see cref="Explain"/>.</summary>
    public FileRest FindRest(ILookup<FileVerdict, Sibling> verdicts)
    {
        var copies = verdicts[FileVerdict.Duplicate];
        if (copies.Any(IsReadByOwnTail)) return FileRest.Found;
        if (copies.Any(copy => copy.IsCompressed)) return FileRest.Unchanged;
        if (copies.Any()) return FileRest.ShortCopy;
        return verdicts.Contains(FileVerdict.Repeated) ? FileRest.Repeated : FileRest.None;
    }

    public List<Sibling> ListCurrent() =>
        TryStat(path.Name, out var facts) && facts.Kind == FileKind.Regular
            ? [new Sibling(path.Name, facts, Kinship.Self)] : [];

    /// <summary>Opens a listed file, and adds an inotify watch for it.</summary>
    /// <param name="error">The errno. It is 0 if the name no longer exists, or now refers to another file.</param>
    /// <param name="claims">False if the file is opened only for a comparison, so that its own tail does not wait for
    /// it.</param>
    public OpenedFile? TryOpen(Sibling file, out int error, bool claims = true)
    {
        if (_setting.FileSystem.TryOpen(file.Path, isRotation: files.Count > 0, out error) is not { } handle)
        {
            if (error is LibC.ErrorNotFound or LibC.ErrorNotDirectory) error = 0;
            NoteError(error);
            return null;
        }

        var facts = path.FileSystem.Stat(handle);
        if (facts.Kind != FileKind.Regular || (facts.Identity, facts.Born) != (file.Facts.Identity, file.Facts.Born))
        {
            handle.Dispose();
            return null;
        }

        var claim = claims ? _setting.Owners.Claim(facts.Identity, path.Name) : null;
        var growth = new GrowthProbe(handle, path.FileSystem);
        var changes = _setting.Watches.TryWatch(handle, change =>
        {
            var isWoken = watch.OnChange(change);
            if (!isWoken) growth.Look();
            return isWoken;
        });
        var format = _setting.Decompression?.Format ?? file.Format;
        return new OpenedFile(handle, facts, one => _setting.FileSystem.CreateContent(one, format), claim, changes)
        {
            Listed = file.Facts,
            Growth = growth,
            FileSystem = path.FileSystem,
        };
    }

    /// <inheritdoc cref="ListingEvidence.Describe"/>
    public List<FileEvidence> Describe(List<Sibling> siblings) => ListingEvidence.Describe(path, files, siblings, []);

    /// <summary>Like <see cref="Describe"/>, but also learns the naming scheme of rotated files from the compressed
    /// copy of a deleted file that is still open. Compression creates a new inode, so nothing else would show that a
    /// name like <c>app.1.log.gz</c> belongs to a rotated file.</summary>
    public List<FileEvidence> DescribeWithArchives(List<Sibling> siblings)
    {
        var all = Describe(siblings);
        var hasExcluded = all.Exists(one => one.Exclusion is not null);
        var archives = all
            .Where(one => hasExcluded || (!one.IsKnownScheme && one.File.Kinship is Kinship.Numbered or Kinship.Backup))
            .Select(one => one.File).Where(IsArchiveOfDeletedFile).ToList();
        return archives.Count == 0 ? all : ListingEvidence.Describe(path, files, siblings, archives);
    }

    /// <summary>Decides what a file is, and compares its bytes if the rules ask for that.</summary>
    /// <param name="opened">The file, if the verdict is to read it. The caller owns it.</param>
    /// <returns><see cref="FileVerdict.NeedsContent"/> if the file was renamed before it could be opened.</returns>
    public FileVerdict Identify(
        in FileEvidence evidence, Func<OpenedFile, ContentMatch> compare, out OpenedFile? opened)
    {
        opened = null;
        var verdict = IdentityRules.Decide(evidence);
        if (verdict != FileVerdict.NeedsContent) return verdict;
        var unreadable = evidence with { Content = ContentMatch.Unreadable };
        if (evidence.File is { IsCompressed: true, Format: null }) return IdentityRules.Decide(unreadable);
        if (TryOpen(evidence.File, out var error, !evidence.IsOtherTarget || evidence.IsKnownInode) is not { } file)
            return error == 0 ? verdict : IdentityRules.Decide(unreadable);
        try
        {
            verdict = IdentityRules.Decide(evidence with { Content = compare(file) });
            if (verdict is FileVerdict.Same or FileVerdict.CutShort or FileVerdict.Copy or FileVerdict.Unseen)
                opened = file;
            return verdict;
        }
        finally
        {
            if (opened is null) file.Dispose();
        }
    }

    /// <summary>Decides how a file relates to a stored position.</summary>
    public FileVerdict Identify(in FileEvidence evidence, ReadPart read, out OpenedFile? opened)
    {
        var isReplacement = evidence.File.Path == path.Name && !read.IsFrom(evidence.File.Facts);
        return Identify(evidence with { Sought = read.Place }, file => Compare(file, read, isReplacement), out opened);
    }

    /// <param name="file">A new file at the path that starts with all that was read.</param>
    public SkipEvidence FindSkipEvidence(OpenedFile file, in ReadPart read) =>
        EqualBeginning.FindEvidence(file, read.Offset, read.Place, _setting.Format);

    /// <summary>Whether a file was read to its end, and has not been written anew since.</summary>
    public bool IsFinished(Sibling file) => files.Finished.PartsOf(file.Facts).Any(read => StillHas(file, read));

    /// <summary>Whether a file still contains the part that was read from it. Also true if it cannot be
    /// opened.</summary>
    public bool StillHas(Sibling file, in ReadPart read)
    {
        if (read.IsAllOf(file.Facts) && (file.IsCompressed || file.Facts.Size == read.Offset)) return true;
        using var opened = read.Offset == 0 ? null : TryOpen(file, out _);
        return read.Offset > 0 && (opened is null || read.IsIn(opened));
    }

    /// <summary>Finds a copy of what was read, among the files that belong to no generation yet.</summary>
    /// <param name="isTaken">Excludes further files.</param>
    public OpenedFile? TryOpenCopy(List<Sibling> siblings, in ReadPart read, Predicate<Sibling>? isTaken = null)
    {
        OpenedFile? best = null;
        siblings.Sort((a, b) => Siblings.CompareAge(a.Facts, b.Facts));
        foreach (var evidence in Describe(siblings).OrderBy(one => one.File.Kinship == Kinship.None))
        {
            // Try unrelated names only if no copy was found so far, because a folder may have thousands of them.
            if (best is not null && evidence.File.Kinship == Kinship.None) break;
            if (evidence.IsOtherTarget && IsReadByOwnTail(evidence.File)) continue;
            if (FindCandidate(evidence.File, read) is not { } file) continue;
            if (isTaken?.Invoke(file) == true) continue;
            // Prefer the earliest copy, unless a later one extends it, which means that the file was copied twice.
            var candidate = evidence with { File = file, IsOtherTarget = false };
            if (Identify(candidate, read, out var opened) is FileVerdict.Copy or FileVerdict.Same
                && (best is null || best.IsCopyOf(opened!))) (best, opened) = (opened, best);
            opened?.Dispose();
        }

        if (best is not null) files.Find(best.Identity)?.Discard();
        return best;
    }

    /// <summary>Continues a truncated file's generation in a copy of its old content.</summary>
    /// <returns>False if no copy was found.</returns>
    public bool TryMoveToCopy(Generation emptied, in ReadPart read) =>
        TryMoveToListedCopy(emptied, read) || (TryFindOldFolder(read) && TryMoveToListedCopy(emptied, read));

    /// <summary>The verdicts on all files, to explain why reading could not resume at a position.</summary>
    public ILookup<FileVerdict, Sibling> Explain(List<Sibling> siblings, ReadPart read) => Describe(siblings).ToLookup(
        evidence =>
        {
            var verdict = Identify(evidence, read, out var opened);
            opened?.Dispose();
            return verdict;
        },
        evidence => evidence.File);

    private static bool IsWrittenSince(Sibling file, long modified) =>
        file.Facts.Modified >= modified || IdentityRules.IsSameTime(file.Facts.Modified, modified);

    /// <summary>Whether a file is left to its own tail because it is a target too. A target named like a rotation of
    /// this log counts only once its tail has begun to read it. See <see cref="MatchedCopy"/>.</summary>
    private bool IsReadByOwnTail(Sibling file)
    {
        var targets = _setting.Targets;
        if (!targets.Contains(file.Path)) return false;
        if (file.IsCompressed || !targets.Rotated.IsRotation(file.Path, path.Name)) return true;
        using var opened = TryOpen(file, out _, claims: false);
        return opened is not null
            && targets.FindRead(file.Path, file.Facts).Any(read => read.Offset > 0 && read.IsIn(opened));
    }

    private bool IsArchiveOfDeletedFile(Sibling archive)
    {
        if (!archive.IsCompressed || archive.Format is null) return false;
        foreach (var file in files)
        {
            if (file.IsGone || file.File.Peek().Links > 0 || !IsWrittenSince(archive, file.Read.Place.Modified))
                continue;
            using var opened = TryOpen(archive, out _, claims: false);
            if (opened?.IsCopyOf(file.File) == true) return true;
        }

        return false;
    }

    private bool TryStat(string name, out FileFacts facts)
    {
        var exists = path.FileSystem.TryStat(name, out facts, out var error);
        NoteError(error);
        return exists;
    }

    /// <summary>Fails the current search after a resource shortage or an I/O error. I/O errors are ignored once they
    /// persist, so that a broken rotated file does not block the log.</summary>
    private void NoteError(int error)
    {
        if (FileErrors.IsShortage(error)) Failure = FileErrors.ToFault(error);
        if (!FileErrors.IsDeviceError(error)) return;
        _hasDeviceError = true;
        _failingSince ??= _setting.Time.GetTimestamp();
        if (!path.IsOver(_setting.Timings.UnreadablePatience, _failingSince.Value)) Failure = FileErrors.ToFault(error);
    }

    private bool TryMoveToListedCopy(Generation emptied, in ReadPart read)
    {
        List<Sibling>? before = null;
        for (var attempts = 0; attempts < AttemptsMax; attempts++)
        {
            var siblings = List(emptied.HasBacklog && attempts > 0 ? NameScope.All : NameScope.SameStem);
            if (TryOpenCopy(siblings, read) is { } copy)
            {
                if (emptied.Cursor.TryMoveTo(copy, read)) return true;
                copy.Dispose();
            }

            if (before is not null && Siblings.AreSame(before, siblings)) return false;
            before = siblings;
        }

        return false;
    }

    /// <summary>Whether a folder has the position's file or a copy. Retries while the listing changes, because
    /// logrotate can compress and delete a copy before it is compared.</summary>
    private bool HasTraceIn(string folder, string log, ReadPart read)
    {
        List<Sibling> before = [];
        for (var attempts = 0; attempts < AttemptsMax; attempts++)
        {
            var rotated = OldFolders.ListRotated(_setting.Folders, folder, log, NoteError);
            if (attempts > 0 && Siblings.AreSame(before, rotated)) return false;
            if (HasTraceOf(rotated, read)) return true;
            before = rotated;
        }

        return false;
    }

    /// <summary>Whether any of the files belongs to the position. A position at offset 0 has no checksums, so only
    /// names and times are compared for it.</summary>
    private bool HasTraceOf(List<Sibling> rotated, ReadPart read)
    {
        if (rotated.Count == 0) return false;
        if (read.Offset == 0)
            return rotated.Exists(file => file.Kinship == Kinship.Rotated && IsWrittenSince(file, read.Place.Modified));
        return Explain([.. rotated, .. ListCurrent()], read)
            .Where(alike => alike.Key is FileVerdict.Same or FileVerdict.Copy or FileVerdict.Duplicate)
            .Any(alike => alike.Any(file => file.Path != path.Name));
    }

    private ContentMatch Compare(OpenedFile file, in ReadPart read, bool isReplacement)
    {
        if (read.IsIn(file))
        {
            var isRepeated = isReplacement && !file.IsCompressed && FindSkipEvidence(file, read) == SkipEvidence.None;
            return isRepeated ? ContentMatch.Repeated : ContentMatch.Complete;
        }

        var isPrefix = read.IsFrom(file.Facts)
            ? LostTail.FindResumeOffset(path, file, read, out _) > 0 : !file.IsCompressed && read.IsCopiedTo(file);
        return isPrefix ? ContentMatch.Prefix : ContentMatch.Different;
    }

    /// <returns>The file with its present size and times; null if it is too short or belongs to a generation.</returns>
    private Sibling? FindCandidate(Sibling file, in ReadPart read)
    {
        if (read.Offset == 0) return null;
        if (!TryStat(file.Path, out var facts) || facts.Identity != file.Facts.Identity) return null;
        if (!file.IsCompressed && facts.Size < read.Offset) return null;
        file = file with { Facts = facts };
        var isFree = files.Find(facts.Identity) is { } open
            ? file.Path != path.Name && open.MayBeCopy() : !IsFinished(file);
        return isFree ? file : null;
    }
}
