using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Reports the entries of one <see cref="JournalSequence"/> that libsystemd skips without an error, because
/// their file is damaged or was removed.</summary>
/// <remarks>A jump in the sequence numbers does not prove a loss. Denied files, entries of other machines, and a write
/// that journald repeats after a rotation also cause jumps, so the headers of the files have to confirm the
/// loss.</remarks>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class SkippedEntries(JournalSetting setting, IJournal whole, bool isJournald)
{
    /// <summary>The pause after a check for skipped entries that found no loss. A check reads whole files, and some
    /// journals have harmless jumps in their sequence numbers in every batch.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(30);

    private const int DamagedFilesMax = 1024;

    private readonly TimeProvider _time = setting.Host.Time;
    private readonly bool _isFiltered = JournalMatches.Split(setting.Options.Matches).Length > 0;
    private readonly Dictionary<(FileIdentity, long First), long> _reported = [];
    private JournalPlace? _origin;
    private JournalPlace? _checked;
    private long? _harmlessAt;
    private bool _isPostponed;

    /// <summary>The time from which removed entries count as lost, in microseconds. Files with older entries may have
    /// been removed before the first start.</summary>
    public long FollowedSince { get; set; }

    /// <summary>Checks whether entries were skipped since the last call. It does no I/O unless the sequence numbers
    /// have jumped.</summary>
    public void Review(JournalLines lines)
    {
        if (_isFiltered) return;
        if (!ReferenceEquals(_origin, lines.Origin)) _checked = _origin = lines.Origin;
        var from = _checked;
        var to = lines.Place;
        if (from is null || to is null || ReferenceEquals(from, to)) return;
        // Compare the increase of the sequence number with the number of entries read. journald numbers the entries of
        // all its files together, even if their sequence ids differ.
        var missing = to.Number - from.Number - (to.Index - from.Index);
        if (missing != 0)
        {
            if (_harmlessAt is { } at && _time.GetElapsedTime(at) < CheckInterval)
            {
                _isPostponed = true;
                return;
            }

            var isLoss = setting.Hangs.Watch(() => TryReport(from, to, missing));
            if (!isLoss) _harmlessAt = _time.GetTimestamp();
        }

        _checked = to;
        _isPostponed = false;
    }

    private static bool Overlaps(JournalHeader file, JournalPlace from, JournalPlace to)
    {
        var endsLater = file.SequenceId == from.SequenceId ? file.Last > from.Number : file.LastAt > from.StoredAt;
        var beginsEarlier = file.SequenceId == to.SequenceId ? file.First <= to.Number : file.FirstAt <= to.StoredAt;
        return endsLater && beginsEarlier;
    }

    /// <summary>Counts the sequence numbers between <paramref name="from"/> and <paramref name="to"/> that lie outside
    /// every file's range from its first to its last entry.</summary>
    private static long CountUncovered(List<JournalHeader> files, long from, long to)
    {
        var uncovered = 0L;
        foreach (var file in files.Where(file => file.First <= to).OrderBy(file => file.First))
        {
            uncovered += Math.Max(0, file.First - from - 1);
            from = Math.Max(from, file.Last);
        }

        return uncovered;
    }

    private bool TryReport(JournalPlace from, JournalPlace to, long missing)
    {
        var headers = whole.ListHeaders();
        var files = SelectOwn([.. headers.OfType<JournalHeader>()], from, to).FindAll(file => Overlaps(file, from, to));
        // After a power cut, journald begins another sequence, and only the headers tell how many entries are missing.
        var isNumbered = from.SequenceId == to.SequenceId;
        if (!isNumbered) files.RemoveAll(file => file.IsDestroyed);
        var damaged = ReportDamaged(files, from, to, max: isNumbered ? missing : long.MaxValue);
        var isLoss = damaged > 0;
        var left = missing - damaged;

        // Count the rest of the gap as removed entries only if the remaining files prove it. They do not after a
        // postponed check, because files that were already read may have been removed meanwhile too. A gap of a single
        // sequence number is no loss: it comes from a write that journald has repeated.
        var hasAllFiles = !headers.Contains(null) && (!isJournald || JournalAccess.IsOfHost(setting.Options.Path));
        if (!isNumbered || left <= 1 || !hasAllFiles || _isPostponed || from.StoredAt < FollowedSince) return isLoss;
        // The gap is no loss if it comes from a flush, which copies the volatile journal under new numbers and then
        // removes it.
        if (files.Exists(file => file.First > from.Number && file.FirstAt < from.StoredAt)) return isLoss;
        var removed = Math.Min(left, CountUncovered(files, from.Number, to.Number));
        if (removed > 0) setting.Losses.ReportRemoved(from.Cursor, removed);
        return isLoss || removed > 0;
    }

    private List<JournalHeader> SelectOwn(List<JournalHeader> files, JournalPlace from, JournalPlace to)
    {
        var own = files.FindAll(file => file.SequenceId == from.SequenceId || file.SequenceId == to.SequenceId);
        var folders = own.Select(file => Path.GetDirectoryName(file.Path)).ToHashSet();
        var related = files.Where(file => folders.Contains(Path.GetDirectoryName(file.Path))
            && (isJournald ? JournalFolder.IsOfJournald(file.Path) : file.IsDestroyed));
        return [.. own.Union(related)];
    }

    /// <returns>The number of entries that were reported.</returns>
    private long ReportDamaged(List<JournalHeader> files, JournalPlace from, JournalPlace to, long max)
    {
        var damaged = new List<(JournalHeader File, ReadableEntries Readable)>();
        // Count the readable entries in the range that were not read. libsystemd drops a whole file if a seek hits its
        // damage, so it can skip readable entries too.
        var skipped = from.Index - to.Index;
        foreach (var file in files)
        {
            if (whole.CountReadable(file, from.StoredAt, to.StoredAt) is not { } readable) continue;
            skipped += readable.Between;
            if (readable.All < file.Entries) damaged.Add((file, readable));
        }

        var total = 0L;
        if (_reported.Count >= DamagedFilesMax) _reported.Clear();
        foreach (var (file, readable) in damaged)
        {
            var reported = _reported.GetValueOrDefault((file.Identity, file.First));
            var unreadable = file.Entries - readable.All - reported;
            // Count only unreadable entries after the last position. Damage to entries that were already read is no
            // loss.
            if (file.SequenceId == from.SequenceId)
                unreadable = Math.Min(unreadable, file.Last - from.Number - readable.Later);
            var dropped = Math.Clamp(skipped, 0, readable.Between);
            var lost = Math.Min(max - total, Math.Max(0, unreadable) + dropped);
            if (lost <= 0) continue;
            skipped -= dropped;
            total += lost;
            _reported[(file.Identity, file.First)] = reported + Math.Max(0, lost - dropped);
            setting.Losses.ReportDamaged(file.Path, lost);
        }

        return total;
    }
}
