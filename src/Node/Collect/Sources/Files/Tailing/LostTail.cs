using Weir.Node.Collect.Sources.Files.Identity;
using Weir.Node.Collect.Sources.Files.Reading;

namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Distinguishes a log that has lost its last lines, as in a power failure, from a file that was
/// rewritten.</summary>
/// <seealso href="docs/reference/files.md"/>
internal static class LostTail
{
    /// <summary>Finds where to resume in a file that no longer has all that was read from it.</summary>
    /// <param name="evidence">Why the lines before the offset count as read.</param>
    /// <returns>The offset, or 0 if the file should be read from its start.</returns>
    public static long FindResumeOffset(TailedPath path, OpenedFile file, in ReadPart read, out SkipEvidence evidence)
    {
        evidence = SkipEvidence.SameFile;
        if (file.IsCompressed) return 0;
        if (IsOnlyShorter(file, read, path.UnixNow)) return file.Facts.Size;

        var content = file.Content;
        var matching = ResumePoints.Find(path.Setting.Positions, read.Position)
            .TakeWhile(point => ResumePoint.Take(content, point.Offset) == point).LastOrDefault().Offset;
        if (matching == 0 || !read.Place.HasStart(content, matching)) return 0;
        var from = path.Setting.Format.For(content).LastLineStart(content, matching);
        // Exclude the bytes just before the old offset from the search for dates, because they have changed. A report
        // may end there with the time of its run, which is no evidence of a log.
        var equalMax = Math.Min(read.Offset, file.Facts.Size) - FilePlace.TailBytesMax;
        evidence = EqualBeginning.FindDates(content, from, equalMax, read.Place.Modified, path.Setting.Format);
        return evidence == SkipEvidence.None ? 0 : from;
    }

    /// <summary>Whether nothing was written since the last read, so that all remaining lines have been read.</summary>
    /// <param name="now">Unix nanoseconds. A position from the future cannot show that nothing was written.</param>
    public static bool IsOnlyShorter(OpenedFile file, in ReadPart read, long now)
    {
        var facts = file.Refresh();
        if (facts.Modified > read.Place.Modified || read.Place.Modified - FilePlace.TimesMargin > now) return false;
        // Check that the metadata is unchanged after the comparison. Otherwise the size and the bytes may come from
        // different contents of the file.
        return read.Place.BeginsAs(file.Content, facts.Size, read.Offset) && file.Refresh() == facts;
    }
}
