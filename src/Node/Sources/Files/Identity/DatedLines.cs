namespace Weir.Node.Sources.Files.Identity;

/// <summary>Tells a log from a report that a job may print again. A log dates its lines as it writes them, so equal
/// lines are the same events. Pure: no I/O, no clock.</summary>
internal static class DatedLines
{
    /// <param name="equal">A sample of the lines that would be skipped, including the last ones.</param>
    /// <param name="following">The next lines, among which the old content ends at an unknown place.</param>
    /// <param name="lastWrite">Of the old content.</param>
    public static bool IsLog(IEnumerable<string> equal, IEnumerable<string> following, DateTimeOffset lastWrite)
    {
        var entries = equal.Where(line => !IsContinuation(line)).ToList();
        var times = FindTimes(entries, lastWrite).ToList();
        if (times.Count * 2 <= entries.Count) return false;
        var newest = times.MaxBy(time => time.Seconds);
        if (newest.IsNear(lastWrite)) return true;

        // In a quiet log, hours can lie between the last checksum and the last line that survived.
        return FindTimes(following, lastWrite).Any(time => time.Seconds > newest.Seconds && time.IsNear(lastWrite));
    }

    private static IEnumerable<LineTime> FindTimes(IEnumerable<string> lines, DateTimeOffset near) =>
        lines.Select(line => LineTime.Find(line, near)).OfType<LineTime>();

    /// <summary>Blank lines and stack frames belong to the line before them, and can outnumber all others.</summary>
    private static bool IsContinuation(string line)
    {
        var text = line.AsSpan().TrimStart();
        return text.IsEmpty || (text.Length < line.Length && text.StartsWith("at ", StringComparison.Ordinal));
    }
}
