using System.Globalization;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Tracks which files a cursor covers while only part of its journal is readable. The cursor has skipped the
/// entries of all other files. Times are in microseconds since the Unix epoch. Does no I/O.</summary>
/// <param name="since">Where the cursor stood when the first file became unreadable.</param>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class JournalCoverage(long since)
{
    /// <summary>Maximum number of remembered files that are currently unreadable or gone. journald keeps 100 files by
    /// default. A forgotten file that returns is read again.</summary>
    public const int AbsentFilesMax = 1024;

    private const string Version = "1";
    private const long Followed = long.MaxValue;

    private readonly Dictionary<string, long> _readTo = [];

    /// <summary>The files whose skipped entries are being read. They share a position, so the set must not change
    /// until they are done.</summary>
    private string[] _late = [];

    /// <summary>The unreadable files that have skipped entries.</summary>
    private string[] _denied = [];

    /// <returns>Null if there is no record, or it has another version.</returns>
    public static JournalCoverage? Parse(SourcePosition? record)
    {
        if (record?.Context.Split(' ') is not [Version, var late, var denied, .. var files]) return null;
        var coverage = new JournalCoverage(record.Offset)
        {
            _late = late.Split(',', StringSplitOptions.RemoveEmptyEntries),
            _denied = denied.Split(',', StringSplitOptions.RemoveEmptyEntries),
        };
        foreach (var file in files)
        {
            if (file.Split(':') is not [var id, var text]
                || !long.TryParse(text, CultureInfo.InvariantCulture, out var readTo)) return null;
            coverage._readTo[id] = readTo;
        }

        return coverage;
    }

    public SourcePosition ToRecord(SourceKey key)
    {
        var files = _readTo.OrderBy(file => file.Key, StringComparer.Ordinal)
            .Select(file => string.Create(CultureInfo.InvariantCulture, $" {file.Key}:{file.Value}"));
        var context = $"{Version} {string.Join(',', _late)} {string.Join(',', _denied)}{string.Concat(files)}";
        return new SourcePosition(key, since, context);
    }

    /// <summary>Returns the time up to which a file's entries were read. The cursor has skipped any later
    /// ones.</summary>
    public long GetReadTo(string file) => _readTo.GetValueOrDefault(file, since);

    /// <summary>Records that from the time <paramref name="cursor"/> on, the cursor reads these files and skips all
    /// others.</summary>
    public void Follow(IEnumerable<string> files, long cursor)
    {
        foreach (var (id, readTo) in _readTo.ToList()) _readTo[id] = Math.Min(readTo, cursor);
        foreach (var id in files) _readTo[id] = Followed;
        var absent = _readTo.Where(file => file.Value != Followed).OrderByDescending(file => file.Value);
        foreach (var (id, _) in absent.Skip(AbsentFilesMax).ToList()) _readTo.Remove(id);
    }

    /// <param name="unreadable">The last write time of each unreadable file, by its id.</param>
    /// <returns>If a file was removed before its skipped entries could be read, the time from which they are missing.
    /// </returns>
    public long? TrackDenied(IReadOnlyDictionary<string, long> unreadable, IEnumerable<string> readable)
    {
        var missingFrom = _denied.Except(unreadable.Keys).Except(readable).Min(id => (long?)GetReadTo(id));
        _denied = [.. unreadable.Keys.Where(id => unreadable[id] > GetReadTo(id)).Order(StringComparer.Ordinal)];
        return missingFrom;
    }

    /// <summary>Chooses the files whose skipped entries are read next. If an earlier catch-up is unfinished, returns
    /// its files again. Otherwise returns the readable files that are furthest behind the cursor.</summary>
    /// <returns>Empty if no readable file is behind the cursor.</returns>
    public string[] BeginCatchUp(IReadOnlyCollection<string> readable, long cursor)
    {
        if (_late.Any(readable.Contains)) return _late;
        var behind = readable.GroupBy(GetReadTo).Where(files => files.Key < cursor).MinBy(files => files.Key);
        _late = behind?.ToArray() ?? [];
        return _late;
    }

    public void EndCatchUp(IEnumerable<string> files, long cursor)
    {
        foreach (var id in files) _readTo[id] = cursor;
        _late = [];
    }
}
