using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Decides at which offset to start reading a file that has appeared at the path.</summary>
internal sealed class StartPoint(
    TailedPath path, Generations files, PathFolder folder, MatchedCopy matched, StartAt first)
{
    private StartAt _first = first;

    private bool IsKubeletLog => KubeletLog.FindPodUid(path.Name) is not null;

    /// <summary>Decides which rotated files are read for a path that has no stored positions. If the log is new, its
    /// rotated files are read too, as for a pod that started while Weir was down. If the log is old, its existing
    /// rotated files are ignored, unless an imported offset belongs to one of them.</summary>
    public void BeginHistory(List<Sibling> siblings)
    {
        var named = siblings.Find(file => file.Path == path.Name).Facts;
        if (named == default) return;
        var (since, now) = (Math.Max(_first.RotatedSince ?? long.MaxValue, _first.OldBefore), path.UnixNow);
        var rotated = siblings.FindAll(file => file.Kinship is Kinship.Rotated or Kinship.Backup);
        if ((_first.Offset ?? _first.RotatedOffset) is { } offset && _first.SavedAt is { } savedAt
            && IsCreatedAfter(named, savedAt))
        {
            files.BeginHistory(savedAt);
            // The file is newer than the imported offset, so apply the offset to a rotated file instead. If there is
            // none, drop it only for kubelet logs: elsewhere, the newer file may be a restored copy of the same lines.
            if (TryResumeRotated(rotated, offset, savedAt) || IsKubeletLog)
            {
                _first = default;
                return;
            }
        }

        var isNew = _first.Offset is null && !_first.IsAtEndOf(named) && named.Changed - FilePlace.TimesMargin <= now
            && rotated.Exists(file => file.Kinship == Kinship.Rotated && GetBirth(file) >= since)
            && !path.Setting.Targets.FindMoved(named, path.FileSystem).Any();
        files.BeginHistory(isNew ? since : rotated.Select(file => GetBirth(file) + 1).Append(named.Modified).Max());

        static long GetBirth(Sibling file) =>
            file.Facts.Born == 0 ? file.Facts.Modified : Math.Min(file.Facts.Born, file.Facts.Modified);
    }

    public void Set(Generation file)
    {
        var (first, cursor, facts) = (_first, file.Cursor, file.File.Facts);
        List<ReadPart> known =
            [.. files.Finished.PartsOf(facts), .. path.Setting.Targets.FindMoved(facts, path.FileSystem)];
        if (ReadPart.Of(files.TakeHandedOver()) is { } handedOver) known.Add(handedOver);
        if (known.OrderByDescending(read => read.Offset).Any(read => TryGoOn(file, read)))
        {
            // Reading resumes at a known position, but under a new key. If two positions refer to one file, the later
            // key describes its content.
        }
        else if (first.Offset is { } offset && Fits(file.File, offset)) cursor.Seek(offset);
        else if (first.IsAtEndOf(facts)) SetAtLineStart(file, first.MeasureHistory(facts));
        else if (matched.Review(facts) == CopyMatch.AlreadyRead) cursor.Seek(facts.Size);
        _first = default; // applies only to the first file at the path
        if (cursor.Offset > 0) file.BeginReading();
        if (path.IsArchive) file.File.Renew(); // free the decompression buffers until it is read
    }

    /// <summary>Moves to the end of the file, or to the start of an incomplete last line.</summary>
    public void SetAtEnd(Generation file) => SetAtLineStart(file, file.File.Facts.Size);

    /// <summary>Resumes in a file that lost its end, after the lines that are known to be read.</summary>
    /// <returns>False if the file did not just lose its end, or is a different file.</returns>
    public bool TryGoOnCut(Generation file, in ReadPart read)
    {
        var from = LostTail.FindResumeOffset(path, file.File, read, out var evidence);
        if (from == 0) return false;
        file.Cursor.Seek(from);
        file.BeginReading();
        path.ReportSkip(evidence, from);
        path.Counters.CutShort.Increment();
        path.Warn("a file was partially truncated; resuming after the lines that still match",
            new LogField("read_to", read.Offset), new LogField("size", file.File.Facts.Size),
            new LogField("from", from));
        return true;
    }

    /// <summary>Whether a file was created after the imported positions were saved. Allows for .NET truncating the
    /// positions file's time to 100 ns.</summary>
    private static bool IsCreatedAfter(in FileFacts file, long savedAt) =>
        file.Born >= savedAt + TimeSpan.NanosecondsPerTick;

    private void SetAtLineStart(Generation file, long size)
    {
        var content = file.File.Content;
        file.Cursor.Seek(path.Setting.Format.For(content).LastLineStart(content, content.Length(size)));
    }

    /// <summary>Applies an imported offset to the file that the path named when the offset was saved.</summary>
    /// <returns>False if that file is gone or compressed.</returns>
    private bool TryResumeRotated(List<Sibling> rotated, long offset, long savedAt)
    {
        // Find the files that existed when the offset was saved, and were renamed afterwards. A rename sets the ctime,
        // so a file with an earlier ctime had already been rotated.
        var candidates = rotated.FindAll(file => file.Kinship == Kinship.Rotated && !file.IsCompressed
            && !IsCreatedAfter(file.Facts, savedAt) && file.Facts.Changed >= savedAt);
        // Choose the most recently written candidate. An excluded file is the last choice, unless it has a rotated name
        // and was renamed after its last write.
        var excluded = ListingEvidence.FindExcluded(path, candidates);
        var former = candidates
            .OrderBy(file => !excluded.Contains(file.Path)
                || (file.ExtendsName && file.Facts.Changed > file.Facts.Modified))
            .ThenBy(file => file.ExtendsName || !excluded.Contains(file.Path))
            .ThenBy(file => file.Facts.Modified).LastOrDefault();
        if (former.Path is null || path.IsArchive || path.Setting.Targets.Contains(former.Path)) return false;
        if (excluded.Contains(former.Path) && !former.ExtendsName)
        {
            path.ReportExcluded(former.Path, isLikely: false);
            return false;
        }

        var opened = folder.TryOpen(former, out _);
        if (opened is null) return false;

        var generation = files.Create(opened);
        if (IsLineStart(opened, offset)) generation.Cursor.Seek(offset);
        generation.BeginReading();
        files.AddReplaced(generation);
        return true;
    }

    /// <summary>Whether an offset imported from Promtail or Alloy can belong to this file. Their positions files store
    /// nothing else that would identify it.</summary>
    private bool Fits(OpenedFile file, long offset)
    {
        if (offset > file.Content.Length(file.Facts.Size)) return false;
        if (_first.SavedAt is not { } savedAt || file.IsCompressed) return true;

        // If the file is newer than the offset, or has no creation time, it may be a different file after a rotation.
        // Accept the offset then only if a line starts there.
        var mayBeOtherFile = file.Facts.Born == 0 || IsCreatedAfter(file.Facts, savedAt);
        return !mayBeOtherFile || IsLineStart(file, offset);
    }

    private bool IsLineStart(OpenedFile file, long offset) => offset <= file.Facts.Size
        && path.Setting.Format.For(file.Content).LastLineStart(file.Content, offset) == offset;

    private bool TryGoOn(Generation file, in ReadPart read)
    {
        if (read.Offset == 0) return false;
        if (!file.Cursor.TrySeek(read) && !TryGoOnCut(file, read))
        {
            file.Rewind();
            return false;
        }

        file.Supersede(read.Position.Source);
        return true;
    }
}
