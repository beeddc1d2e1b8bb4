using Weir.Node.Platform.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Finds the files of known positions again after a restart.</summary>
internal sealed class FileRecovery(TailedPath path, Generations files, PathFolder folder)
{
    private readonly TargetPaths _targets = path.Setting.Targets;
    private readonly List<Known> _known = [];
    private readonly List<(Known Known, OpenedFile File)> _found = []; // with all that was read
    private readonly List<Known> _lost = [];

    /// <summary>Opens what the positions were taken in, oldest first.</summary>
    public void Run(IReadOnlyList<SourcePosition> positions)
    {
        foreach (var position in positions)
        {
            if (ReadPart.Of(position) is not { } read
                || !FileKeys.TryParse(position.Source.Key, out _, out _, out var sequence)) continue;
            _known.Add(new Known(read, sequence));
            files.AddRecovered(read.Place, sequence);
        }

        _known.Sort((a, b) => a.Sequence.CompareTo(b.Sequence));
        FindAll();
        for (var attempts = 1; attempts < PathFolder.AttemptsMax && IsOvertaken(); attempts++)
        {
            files.Dispose();
            files.Finished.Clear();
            _found.Clear();
            _lost.Clear();
            FindAll();
        }

        foreach (var one in _lost) ReportLost(one);
    }

    private void FindAll()
    {
        List<Sibling>? siblings = null;
        foreach (var one in _known)
        {
            // Emptied since, if a later one is in the same file.
            var isLatest = _known.FindLast(other => other.IsInSameFile(one)) == one;
            if (one.Read.Place.IsDone) files.Finished.Add(one.Read, one.Sequence, isGone: !isLatest);
            else if (one.Read.Offset == 0 && (!isLatest || files.IsOpen(one.Read.Place.Identity)))
                files.Finished.Add(one.Read, one.Sequence, isGone: true);
            else if (!TryFind(one, isLatest, ref siblings) && !(isLatest && TryFindCut(one, siblings)))
            {
                files.Finished.Add(one.Read, one.Sequence, isGone: true);
                _lost.Add(one);
            }
        }
    }

    /// <summary>Whether a file was written over after it was found: it may be the copy of a later one by now.</summary>
    private bool IsOvertaken() => !path.IsArchive && _found.Exists(one =>
    {
        one.File.Refresh();
        return !one.Known.Read.IsIn(one.File);
    });

    /// <summary>Tries what the path names, then any name, then copies; again as long as files are renamed
    /// meanwhile.</summary>
    private bool TryFind(Known known, bool isLatest, ref List<Sibling>? siblings)
    {
        if (isLatest && FileFacts.TryRead(path.Name, out var now, out _) && known.Read.IsFrom(now)
            && TryGoOn(new Sibling(path.Name, now), known)) return true;
        if (path.IsArchive) return false;
        for (var attempts = 0; attempts < PathFolder.AttemptsMax; attempts++)
        {
            siblings ??= folder.List(anyName: true);
            if (isLatest && siblings.Exists(file => known.Read.IsFrom(file.Facts) && TryGoOn(file, known))) return true;
            if (folder.TryOpenCopy(siblings, known.Read, file => IsAnothers(file, known)) is { } copy)
            {
                GoOn(copy, known);
                _found.Add((known, copy));
                return true;
            }

            var again = folder.List(anyName: true);
            if (Siblings.AreSame(again, siblings)) return false;
            siblings = again;
        }

        return false;
    }

    /// <summary>Whether a file is that of a position whose turn has not come.</summary>
    private bool IsAnothers(Sibling file, Known known) =>
        _known.FindLast(other => other.Read.IsFrom(file.Facts)) is { } last
        && (file.Path == path.Name || (last.Sequence > known.Sequence && last.Read.Offset > 0
            && folder.StillHas(file, last.Read)));

    /// <returns>False when the file does not have what was read, or its name is another's by now.</returns>
    private bool TryGoOn(Sibling file, Known known)
    {
        if (file.Path != path.Name && _targets.Contains(file.Path) && _targets.Knows(file.Path, file.Facts))
        {
            files.Finished.Add(known.Read, known.Sequence, isGone: false); // that target goes on with it
            return true;
        }

        if (folder.TryOpen(file, out _) is not { } opened) return false;
        if (known.Read.IsIn(opened))
        {
            GoOn(opened, known);
            _found.Add((known, opened));
            return true;
        }

        opened.Dispose();
        return false;
    }

    /// <summary>Finds a file that lost its end, under whatever name; where it goes on is decided when it is
    /// read.</summary>
    private bool TryFindCut(Known known, List<Sibling>? siblings)
    {
        foreach (var file in siblings ?? [])
        {
            if (!known.Read.IsFrom(file.Facts) || (file.Path != path.Name && _targets.Contains(file.Path))) continue;
            if (folder.TryOpen(file, out _) is not { } opened) continue;
            if (known.Read.FindCut(opened, path.Setting.Format) > 0)
            {
                GoOn(opened, known);
                return true;
            }

            opened.Dispose();
        }

        return false;
    }

    private void GoOn(OpenedFile opened, Known known)
    {
        var file = files.Create(opened);
        file.Recover(known.Read, known.Sequence);
        files.Add(file);
    }

    private void ReportLost(Known known)
    {
        if (FileFacts.TryRead(path.Name, out var now, out _) && known.Read.IsFrom(now))
        {
            path.Counters.Truncations.Increment(); // emptied by who did not want it
            return;
        }

        path.Counters.FilesLost.Increment();
        path.Warn("a file that was read before is gone; what was written to it after that is not read",
            new LogField("read_to", known.Read.Offset));
    }

    /// <summary>A position from before this start.</summary>
    private sealed record Known(ReadPart Read, long Sequence)
    {
        public bool IsInSameFile(Known other) =>
            other.Read.Place.Identity == Read.Place.Identity && other.Read.Place.Born == Read.Place.Born;
    }
}
