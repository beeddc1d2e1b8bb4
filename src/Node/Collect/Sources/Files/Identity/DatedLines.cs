using System.Text;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Collect.Sources.Files.Identity;

/// <summary>Decides whether equal lines in two files are the same events, or the output of a job that printed the same
/// report twice. A log puts the time of writing in its lines, so equal dated lines are the same events. Pure: no I/O,
/// no clock.</summary>
internal static class DatedLines
{
    private const int AscendingLinesMin = 20;

    /// <summary>Judges from their timestamps whether the lines that a new file shares with an old one are the same
    /// events, and so can be skipped.</summary>
    /// <param name="equal">A sample of the lines that both files are known to have, including the first and last
    /// ones.</param>
    /// <param name="following">The lines after those. The old file may have had some of them too, but it is unknown how
    /// many.</param>
    /// <param name="lastWrite">The modification time of the old file.</param>
    public static SkipEvidence FindEvidence(
        IEnumerable<string> equal, IEnumerable<string> following, DateTimeOffset lastWrite)
    {
        var entries = equal.Where(line => !IsContinuation(line)).ToList();
        var times = FindTimes(entries, lastWrite).ToList();
        if (times.Count == 0) return SkipEvidence.None;

        // Also consider later dates in the following lines. In a quiet log, the old content can go on for hours after
        // the last line that was verified by a checksum.
        var newest = times.MaxBy(time => time.Seconds);
        var ends = FindTimes(following, lastWrite).Where(time => time.Seconds > newest.Seconds).Prepend(newest);
        if (times.Count * 2 > entries.Count && ends.Any(time => time.IsNear(lastWrite))) return SkipEvidence.Dates;

        var isLog = times.Count >= AscendingLinesMin && IsMostlyAscending(times)
            && ends.Any(time => time.IsWithinDay(lastWrite)) && !BeginsWithError(entries, lastWrite);
        return isLog ? SkipEvidence.AscendingDates : SkipEvidence.None;
    }

    /// <summary>Whether the times ascend overall, with fewer than a third stepping back. Some steps back are normal,
    /// because Apache logs the time at which a request began. In a list sorted by something else, about half the lines
    /// step back.</summary>
    private static bool IsMostlyAscending(List<LineTime> times)
    {
        var stepsBack = times.Zip(times.Skip(1)).Count(pair => pair.Second.Seconds < pair.First.Seconds);
        return stepsBack * 3 < times.Count && times[0].Seconds <= times[^1].Seconds;
    }

    /// <summary>Whether an error line precedes the first dated line. That is typical of a failing job, which prints its
    /// error and then quotes a log or lists dated items.</summary>
    private static bool BeginsWithError(List<string> entries, DateTimeOffset near) => entries
        .TakeWhile(line => LineTime.Find(line, near) is null)
        .Any(line => LineLevels.OfText(Encoding.UTF8.GetBytes(line)) >= LineLevel.Error);

    private static IEnumerable<LineTime> FindTimes(IEnumerable<string> lines, DateTimeOffset near) =>
        lines.Select(line => LineTime.Find(line, near)).OfType<LineTime>();

    /// <summary>Whether a line is blank or a stack frame. Such lines have no date of their own, and can outnumber all
    /// others, so they are not counted.</summary>
    private static bool IsContinuation(string line)
    {
        var text = line.AsSpan().TrimStart();
        return text.IsEmpty || (text.Length < line.Length && text.StartsWith("at ", StringComparison.Ordinal));
    }
}
