using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>The result of a survey, which searches a path's folder for its current file and for unread rotated
/// files.</summary>
/// <param name="Named">The identity of the file at the path, or default if there is none.</param>
/// <param name="Found">The newly opened files of the path. The caller owns them.</param>
/// <param name="Error">The errno from opening the file at the path, or 0 if there was no error.</param>
/// <param name="Doubt">A fault about a file that may have unread lines but is not read. Null if there is no such
/// file.</param>
internal sealed record SurveyResult(FileIdentity Named, List<OpenedFile> Found, int Error, Fault? Doubt);

/// <summary>Searches for the file at a path, and for files that were rotated from it unnoticed.</summary>
/// <remarks>A rotation can happen between any two system calls. A survey is therefore valid only if the folder is
/// unchanged after all files have been opened.</remarks>
internal sealed class PathSurvey(
    TailedPath path, Generations files, PathFolder folder, StartPoint start, LongerCopies copies, MatchedCopy matched)
{
    private Fault? _doubt;
    private Excluded? _excluded;
    private Unopened? _unopened;

    /// <param name="emptied">A generation whose truncation had not been noticed. It must be handled first, or its copy
    /// would count as a new file.</param>
    /// <returns>Null if a file was truncated or renamed meanwhile, or if the search failed.</returns>
    public SurveyResult? TryTake(bool isFirst, out Generation? emptied)
    {
        (emptied, _doubt) = (null, null);
        _excluded = null;
        folder.BeginSearch();
        var siblings = folder.List();
        if (files.Newest is { IsGone: false } last
            && folder.TryFollowRename(siblings, last.Read, hasName: last.File.Peek().Links > 0))
            siblings = folder.List();
        if (folder.Failure is not null) return null;
        if (!files.HasHistory) start.BeginHistory(siblings);
        // In the first search, use the newest generation: files recovered at startup all count as rotated until then.
        if (!copies.TryFollow(siblings, isFirst ? files.Newest : files.Current, IsToOpen)) return null;
        foreach (var file in files)
            if (!file.IsBegun) file.NoteSurvey();
        var named = siblings.Find(file => file.Path == path.Name).Facts.Identity;
        if (named == default) matched.EndWait();
        DiscardOverwritten(named);
        var found = new List<OpenedFile>();
        SurveyResult? result = null;
        try
        {
            if (!TryOpenNew(siblings, found, out var error)) return null;
            emptied = FindEmptied();
            if (emptied is not null || !Siblings.AreSame(siblings, folder.List()) || folder.Failure is not null)
                return null;
            folder.EndSurvey();
            if (_excluded is { } excluded) ReportExcluded(excluded, isFirst);
            TrackUnopened(siblings, found, isUnopened: error != 0);
            result = new SurveyResult(named, found, error, _doubt);
            return result;
        }
        finally
        {
            if (result is null) found.ForEach(file => file.Dispose());
        }
    }

    /// <summary>The oldest generation whose file no longer has what was read.</summary>
    public Generation? FindEmptied()
    {
        if (path.IsArchive) return null;
        foreach (var file in files)
            if (file.IsBegun && !file.IsGone && !file.CheckIntact()) return file;
        return null;
    }

    /// <summary>Reports a possible loss if a file was truncated or overwritten while it waited for its first
    /// read.</summary>
    public void ReviewUnbegun(Generation file)
    {
        if (file.IsBegun || file.IsGone || file.File.IsCompressed) return;
        if (file.Seen is not { } seen || seen.IsIn(file.File)) return;
        var rest = folder.FindRest(seen, file.Read);
        if (folder.Failure is not null) return;
        path.Review(new(FileFate.Truncated, rest, HadUnread: true));
        file.Seen = null;
    }

    /// <summary>A file that existed before the rotation is probably another log. It is a likely generation only if the
    /// log was rotated while Weir was down, because the time of that rotation is then a guess.</summary>
    private void ReportExcluded(Excluded file, bool isFirst)
    {
        var wasRotatedWhileDown = isFirst && !files.IsOpen(file.Current);
        path.ReportExcluded(file.Path, wasRotatedWhileDown || file.Exclusion is { IsContemporary: false });
    }

    /// <summary>Remembers a file at the path that could not be opened, and reports a loss once it is rotated away.
    /// Otherwise its problem would end silently, with the lines unread.</summary>
    private void TrackUnopened(List<Sibling> siblings, List<OpenedFile> found, bool isUnopened)
    {
        var (last, now) = (_unopened, siblings.Find(file => file.Path == path.Name).Facts);
        _unopened = isUnopened && files.HasHistory ? new Unopened(now) : null;
        if (last is null || (last.Is(now) && now.Size >= last.Facts.Size)) return;
        var rotated = siblings.Find(file => file.Path != path.Name && last.Is(file.Facts));
        var rest = found.Exists(file => file.Identity != now.Identity) ? FileRest.Found : FileRest.None;
        var verdict = path.Review(new(FileFate.Unreadable, rest, HadUnread: last.Facts.Size + rotated.Facts.Size > 0));
        if (verdict == LossVerdict.Loss && rotated.Path is { } name)
            path.ReportDoubt(FileFaults.RotatedUnreadable.Create().With("rotated", name));
    }

    private void DiscardOverwritten(FileIdentity named)
    {
        if (path.IsArchive) return;
        foreach (var file in files)
        {
            var isShredded = !file.IsBegun && !file.IsGone && file.File.IsShredded(path.Setting.Format);
            ReviewUnbegun(file);
            if (file.Identity == named && IsOthersCopy(file)) file.Discard();
            if (file.Identity == named || folder.Failure is not null) continue;
            if (isShredded || (file.MayBeCopy() && files.HasOriginalOf(file.File))) file.Discard();
        }
    }

    /// <summary>Whether an opened but unread file has turned out to be a copy of another target. A copy starts out
    /// empty, so it may have been opened before it could be recognised.</summary>
    private bool IsOthersCopy(Generation file) => !file.IsBegun && !file.IsGone && file.Phase != ReadPhase.Reading
        && matched.Review(file.File.Refresh()) != CopyMatch.Separate;

    /// <returns>False if a listed name now refers to another file.</returns>
    private bool TryOpenNew(List<Sibling> siblings, List<OpenedFile> found, out int namedError)
    {
        namedError = 0;
        OpenedFile? named = null;
        if (siblings.Find(file => file.Path == path.Name) is { Path: not null } current && IsToOpen(current.Facts))
        {
            named = folder.TryOpen(current, out namedError);
            if (named is not null) found.Add(named);
            else if (namedError == 0) return false;
        }

        if (siblings.TrueForAll(file => file.Path == path.Name)) return true;
        // If this path is itself a rotation of another target, leave that target's other rotated files to its tail. For
        // example, the tail of app.log.1 must not read app.log.2.gz.
        var originals = path.Setting.Targets.Rotated.ListOriginals(path.Name);
        // Examine plain files first, so that an archive can be recognised as a duplicate of one of them.
        foreach (var evidence in folder.DescribeWithArchives(siblings).OrderBy(one => one.File.IsCompressed))
        {
            var (file, identity) = (evidence.File, evidence.File.Facts.Identity);
            if (identity == evidence.Current.Identity || files.IsOpen(identity) || folder.IsFinished(file)) continue;
            if (originals.Exists(log => IsRotationOf(log, file))) continue;
            switch (folder.Identify(evidence, one => Compare(one, named, found), out var opened))
            {
                case FileVerdict.NeedsContent: return false;
                case FileVerdict.Unseen: found.Add(opened!); break;
                case FileVerdict.Excluded when _excluded?.Exclusion is not { IsContemporary: false }:
                    _excluded = new Excluded(file.Path, evidence.Current.Identity, evidence.Exclusion);
                    break;
                case FileVerdict.Unreadable:
                    _doubt = FileFaults.RotatedUnreadable.Create().With("rotated", file.Path);
                    break;
                case FileVerdict.Doubtful when files.Find(evidence.Current.Identity) is not { IsBegun: true }:
                    _doubt = FileFaults.CopyUncertain.Create().With("rotated", file.Path);
                    break;
                default: break;
            }
        }

        return true;
    }

    private static bool IsRotationOf(string log, Sibling file) =>
        RotatedNames.Classify(Path.GetFileName(file.Path), Path.GetFileName(log)) == Kinship.Rotated;

    private bool IsToOpen(FileFacts named)
    {
        if (path.IsRetiring || files.IsOpen(named.Identity)) return false;
        if (path.IsArchive && !path.IsRestartAsked && files.Finished.PartsOf(named).Any(read => read.IsAllOf(named)))
            return false;
        if (path.Setting.Owners.FindRotatedFrom(named.Identity, path.Name, path.FileSystem) is null)
            return matched.Review(named) != CopyMatch.Pending;
        matched.EndWait();
        path.Setting.Owners.Await(named.Identity, files);
        return false;
    }

    private ContentMatch Compare(OpenedFile file, OpenedFile? named, List<OpenedFile> found)
    {
        using (var content = file.CreateView())
        {
            if (file.Measure(content) == 0)
                return content.Damage is null ? ContentMatch.Prefix : ContentMatch.Unreadable;
        }

        if (file.IsShredded(path.Setting.Format)) return ContentMatch.Shredded;
        var isKnown = files.HasOriginalOf(file) || found.Exists(other =>
            (other == named || (file.IsCompressed && !other.IsCompressed)) && file.IsCopyOf(other));
        return isKnown ? ContentMatch.Prefix : ContentMatch.Different;
    }

    /// <summary>A file that may have been rotated from the path, but that the configuration excludes. As a class, it
    /// takes no room in the many tails that have none.</summary>
    /// <param name="Current">The identity of the file at the path.</param>
    private sealed record Excluded(string Path, FileIdentity Current, ExclusionEvidence? Exclusion);

    /// <summary>The file at the path, as of the last survey that could not open it.</summary>
    private sealed record Unopened(FileFacts Facts)
    {
        public bool Is(in FileFacts other) => other.Identity == Facts.Identity && other.Born == Facts.Born;
    }
}
