using Weir.Node.Platform.Linux;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>What a survey of a folder has found.</summary>
/// <param name="Named">The file that the path names; default: none.</param>
/// <param name="Found">Files of the path that were not open yet; the caller's.</param>
/// <param name="Error">Why what the path names cannot be opened; 0: it can, or is open.</param>
internal sealed record SurveyResult(FileIdentity Named, List<OpenedFile> Found, int Error);

/// <summary>Looks for files that the path names, or has named unseen.</summary>
/// <remarks>A rotation may happen between any two calls. So a survey counts only if the folder is the same after it,
/// with all descriptors taken, as before.</remarks>
internal sealed class PathSurvey(TailedPath path, Generations files, PathFolder folder)
{
    /// <param name="emptied">A file that was emptied unnoticed: its copy is no file of its own.</param>
    /// <returns>Null: a file was emptied or renamed meanwhile. Look again.</returns>
    public SurveyResult? TryTake(out Generation? emptied)
    {
        emptied = null;
        var siblings = folder.List();
        foreach (var file in files)
            if (!file.IsBegun) file.NoteSurvey();
        var named = siblings.Find(file => file.Path == path.Name).Facts.Identity;
        DiscardCopies(named);
        var found = new List<OpenedFile>();
        if (TryOpenNew(siblings, found, out var error))
        {
            emptied = FindEmptied();
            if (emptied is null && Siblings.AreSame(siblings, folder.List()))
                return new SurveyResult(named, found, error);
        }

        foreach (var file in found) file.Dispose();
        return null;
    }

    /// <summary>The oldest generation whose file no longer has what was read.</summary>
    public Generation? FindEmptied()
    {
        if (path.IsArchive) return null;
        foreach (var file in files)
            if (file.IsBegun && !file.IsGone && !file.Cursor.IsIntact()) return file;
        return null;
    }

    private void DiscardCopies(FileIdentity named)
    {
        if (path.IsArchive) return;
        foreach (var file in files)
            if (file.Identity != named && file.MayBeCopy() && files.HasOriginalOf(file.File)) file.Discard();
    }

    /// <returns>False when a name is another file's by now.</returns>
    private bool TryOpenNew(List<Sibling> siblings, List<OpenedFile> found, out int namedError)
    {
        namedError = 0;
        OpenedFile? named = null;
        foreach (var file in siblings)
        {
            var isNamed = file.Path == path.Name;
            if (isNamed ? !IsToOpen(file.Facts) : !IsNew(file, siblings)) continue;
            var opened = folder.TryOpen(file, out var error);
            if (opened is not null) found.Add(opened);
            else if (error is 0 or LibC.ErrorNotFound) return false;
            if (isNamed) (named, namedError) = (opened, error);
        }

        for (var i = found.Count - 1; i >= 0; i--)
        {
            var file = found[i];
            if (file == named || (file.Identity != named?.Identity && !IsCopy(file, named))) continue;
            found.RemoveAt(i); // of what is being read: it is emptied next
            file.Dispose();
        }

        return true;
    }

    private bool IsToOpen(FileFacts named)
    {
        if (path.IsRetiring || files.IsOpen(named.Identity)) return false;
        if (path.IsArchive && !path.IsRestartAsked && files.Finished.PartsOf(named).Any(read => read.IsAllOf(named)))
            return false;
        if (path.Setting.Owners.FindRotatedFrom(named.Identity, path.Name) is null) return true;
        path.Setting.Owners.Await(named.Identity, files);
        return false;
    }

    /// <summary>Whether a file is of this path, and was never seen.</summary>
    private bool IsNew(Sibling file, List<Sibling> siblings) =>
        file.Facts.Size > 0 && files.IsRecent(file.Facts) && folder.IsRotated(file, siblings)
        && !files.IsOpen(file.Facts.Identity) && !path.Setting.Targets.Contains(file.Path) && !folder.IsFinished(file);

    private bool IsCopy(OpenedFile file, OpenedFile? named) =>
        (named is not null && file.IsCopyOf(named)) || files.HasOriginalOf(file);
}
