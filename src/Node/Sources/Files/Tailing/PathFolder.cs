using Microsoft.Win32.SafeHandles;
using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files.Reading;
using Weir.Protocol.Time;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>The files in the folder of a path: lists and opens them, and finds copies by their bytes.</summary>
internal sealed class PathFolder(TailedPath path, TailWatch watch, Generations files)
{
    /// <summary>Renames that overtake a search; a rotation renames each file once.</summary>
    public const int AttemptsMax = 50;

    /// <summary>Nanoseconds. A copy that keeps the original's time may keep it in whole seconds.</summary>
    private const long TimesRounding = UnixNanoseconds.PerSecond;

    private readonly FileTailSetting _setting = path.Setting;

    /// <summary>What the path names, and what may have come of it; compressed files are looked for nowhere
    /// else.</summary>
    /// <param name="anyName">Also files whose names have nothing in common with it.</param>
    public List<Sibling> List(bool anyName = false)
    {
        var target = SymbolicLink.FindTarget(path.Name);
        watch.WatchTarget(target);
        if (!path.IsArchive) return Siblings.Of(_setting.Folders, path.Name, target, anyName);
        return FileFacts.TryRead(path.Name, out var facts, out _) && facts.Kind == FileKind.Regular
            ? [new Sibling(path.Name, facts)] : [];
    }

    /// <summary>Opens a file under whatever name, watched.</summary>
    /// <param name="error">0: the name is another file's by now.</param>
    public OpenedFile? TryOpen(Sibling file, out int error)
    {
        var handle = NativeFile.TryOpen(file.Path, out error);
        if (handle is null) return null;
        var facts = FileFacts.Of(handle);
        if (facts.Kind != FileKind.Regular || facts.Identity != file.Facts.Identity)
        {
            handle.Dispose();
            return null;
        }

        var claim = _setting.Owners.Claim(facts.Identity, path.Name);
        var changes = _setting.Watches.TryWatch(handle, watch.OnChange);
        return new OpenedFile(handle, facts, Read, claim, changes) { Listed = file.Facts };
    }

    /// <summary>Whether its name says that a file came of the path. A number in the stem says so only where a known
    /// file got one: else it is the log of another worker.</summary>
    public bool IsRotated(Sibling file, List<Sibling> siblings) =>
        file.Kinship == Kinship.Rotated || (file.Kinship == Kinship.Numbered
            && siblings.Exists(other => other.Kinship == Kinship.Numbered && files.HasHeld(other.Facts)));

    /// <summary>Whether a file was read to its end, and has not been written anew since.</summary>
    public bool IsFinished(Sibling file) => files.Finished.PartsOf(file.Facts).Any(read => StillHas(file, read));

    /// <summary>Whether the file that something was read from has it still, or cannot be asked.</summary>
    public bool StillHas(Sibling file, in ReadPart read)
    {
        if (read.IsAllOf(file.Facts) && file.Facts.Size == read.Offset) return true;
        using var opened = read.Offset == 0 ? null : TryOpen(file, out _);
        return read.Offset > 0 && (opened is null || read.IsIn(opened));
    }

    /// <summary>Finds what was read by its bytes, in a file that was written no earlier and is nobody's yet.</summary>
    /// <param name="isTaken">Tells further files that are somebody's.</param>
    public OpenedFile? TryOpenCopy(List<Sibling> siblings, in ReadPart read, Predicate<Sibling>? isTaken = null)
    {
        OpenedFile? best = null;
        siblings.Sort((a, b) => Siblings.CompareAge(a.Facts, b.Facts));
        foreach (var file in siblings)
        {
            if (!IsNamedAsCopy(file, siblings, read) || !MayHold(file, read) || isTaken?.Invoke(file) == true) continue;
            if (TryOpen(file, out _) is not { } opened) continue;
            // The earliest, unless a later one goes on where it ends: then it was copied twice.
            if (read.IsIn(opened) && (best is null || best.IsCopyOf(opened))) (best, opened) = (opened, best);
            opened?.Dispose();
        }

        if (best is not null) files.Find(best.Identity)?.Discard();
        return best;
    }

    /// <summary>Reads an emptied file on from a copy of what it held.</summary>
    /// <returns>False: there is none.</returns>
    public bool TryMoveToCopy(Generation emptied, in ReadPart read)
    {
        List<Sibling>? before = null;
        for (var attempts = 0; attempts < AttemptsMax; attempts++)
        {
            var siblings = List();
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

    /// <remarks>Equal bytes prove little: two logs of one program begin alike. Where the name leaves a doubt, the file
    /// must be younger than the last line that was read, as a copy is and a log that ran alongside is not.</remarks>
    private bool IsNamedAsCopy(Sibling file, List<Sibling> siblings, in ReadPart read) =>
        file.Path == path.Name || IsRotated(file, siblings)
        || (file.Kinship != Kinship.None && (file.Facts.Born > read.Place.Modified || files.HasHeld(file.Facts)));

    private bool MayHold(Sibling file, in ReadPart read)
    {
        if (read.Offset == 0 || (file.Path != path.Name && _setting.Targets.Contains(file.Path))) return false;
        // What was listed may have grown since.
        if (!FileFacts.TryRead(file.Path, out var facts, out _) || facts.Identity != file.Facts.Identity) return false;
        if (facts.Size < read.Offset || facts.Modified <= read.Place.Modified - TimesRounding) return false;
        return files.Find(facts.Identity) is { } open
            ? file.Path != path.Name && open.MayBeCopy() : !IsFinished(file with { Facts = facts });
    }

    private IFileContent Read(SafeFileHandle handle) => _setting.Decompression is { } compressed
        ? new CompressedContent(handle, compressed.Format)
        : new PlainContent(handle);
}
