using Weir.Node.Sources.Files.Identity;
using Weir.Node.Sources.Files.Reading;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.Files.Tailing;

/// <summary>Decides where a file that the path came to name is read from.</summary>
internal sealed class StartPoint(TailedPath path, Generations files, StartAt first)
{
    private StartAt _first = first;

    /// <summary>Decides which rotated files of a path without history are read: only those of a new log.</summary>
    public void BeginHistory(List<Sibling> siblings)
    {
        var named = siblings.Find(file => file.Path == path.Name).Facts;
        if (named == default) return;
        var (since, now) = (Math.Max(_first.RotatedSince ?? long.MaxValue, _first.OldBefore), path.UnixNow);
        var rotated = siblings.FindAll(file => file.Kinship is Kinship.Rotated or Kinship.Backup);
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
            // Under a key of its own all the same: of two in one file, the later key is what it holds.
        }
        else if (first.Offset is { } offset && offset <= file.File.Content.Length(facts.Size)) cursor.Seek(offset);
        else if (first.IsAtEndOf(facts)) SetAtEnd(file);
        _first = default; // only what was there at first
        if (cursor.Offset > 0) file.BeginReading();
        if (path.IsArchive) file.File.Renew(); // it takes no memory until its turn comes
    }

    /// <summary>Leaves out all but a last line that is not finished.</summary>
    public void SetAtEnd(Generation file)
    {
        var content = file.File.Content;
        file.Cursor.Seek(path.Setting.Format.For(content).LastLineStart(content, content.Length(file.File.Facts.Size)));
    }

    /// <summary>Resumes in a file that lost its end, after the lines that are known to be read.</summary>
    /// <returns>False: it did not lose its end, or is another file.</returns>
    public bool TryGoOnCut(Generation file, in ReadPart read)
    {
        var from = LostTail.FindResumeOffset(path, file.File, read);
        if (from == 0) return false;
        file.Cursor.Seek(from);
        file.BeginReading();
        path.Counters.CutShort.Increment();
        path.Warn("a file was partially truncated; resuming after the lines that still match",
            new LogField("read_to", read.Offset), new LogField("size", file.File.Facts.Size),
            new LogField("from", from));
        return true;
    }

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
