using System.Text;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Sources.Files.Identity;

/// <summary>Distinguishes a log from a report that a job may print again. A log dates its lines as it writes them, so
/// equal lines are the same events. Pure: no I/O, no clock.</summary>
internal static class DatedLines
{
    private const int AscendingLinesMin = 20;

    /// <param name="equal">A sample of the lines that would be skipped, including the first and last ones.</param>
    /// <param name="following">The next lines, among which the old content ends at an unknown place.</param>
    /// <param name="lastWrite">The modification time of the old content.</param>
    public static SkipEvidence FindEvidence(
        IEnumerable<string> equal, IEnumerable<string> following, DateTimeOffset lastWrite)
    {
        var entries = equal.Where(line => !IsContinuation(line)).ToList();
        var times = FindTimes(entries, lastWrite).ToList();
        if (times.Count == 0) return SkipEvidence.None;

        // In a quiet log, hours can lie between the last checksum and the last line that survived.
        var newest = times.MaxBy(time => time.Seconds);
        var ends = FindTimes(following, lastWrite).Where(time => time.Seconds > newest.Seconds).Prepend(newest);
        if (times.Count * 2 > entries.Count && ends.Any(time => time.IsNear(lastWrite))) return SkipEvidence.Dates;

        var isLog = times.Count >= AscendingLinesMin && IsMostlyAscending(times)
            && ends.Any(time => time.IsWithinDay(lastWrite)) && !BeginsWithError(entries, lastWrite);
        return isLog ? SkipEvidence.AscendingDates : SkipEvidence.None;
    }

    /// <summary>Tolerates some steps back, because Apache logs the time at which a request began. In a list sorted by
    /// something else, about half the lines step back.</summary>
    private static bool IsMostlyAscending(List<LineTime> times)
    {
        var stepsBack = times.Zip(times.Skip(1)).Count(pair => pair.Second.Seconds < pair.First.Seconds);
        return stepsBack * 3 < times.Count && times[0].Seconds <= times[^1].Seconds;
    }

    /// <summary>A failing job prints its error, and then quotes a log or lists dated items.</summary>
    private static bool BeginsWithError(List<string> entries, DateTimeOffset near) => entries
        .TakeWhile(line => LineTime.Find(line, near) is null)
        .Any(line => LineLevels.OfText(Encoding.UTF8.GetBytes(line)) >= LineLevel.Error);

    private static IEnumerable<LineTime> FindTimes(IEnumerable<string> lines, DateTimeOffset near) =>
        lines.Select(line => LineTime.Find(line, near)).OfType<LineTime>();

    /// <summary>Blank lines and stack frames belong to the line before them, and can outnumber all others.</summary>
    private static bool IsContinuation(string line)
    {
        var text = line.AsSpan().TrimStart();
        return text.IsEmpty || (text.Length < line.Length && text.StartsWith("at ", StringComparison.Ordinal));
    }
}
