using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Stores the lines that stages hold, as part of the positions of their sources.</summary>
/// <remarks>
/// These lines have not passed the later stages, which may redact them, so they must be erased when they are released.
/// SQLite keeps old content in free pages and in its log. The bytes are therefore in a file of their own, and the index
/// has only their places. A commit calls <see cref="Write"/>, <see cref="WriteRows"/> in the transaction, and then
/// <see cref="Committed"/>. Use it from one thread at a time.
/// </remarks>
/// <seealso href="docs/formats/held-lines.md"/>
internal sealed class HeldFile : IDisposable
{
    public const string FileName = "held";

    private static readonly byte[] Zeros = new byte[64 * 1024];

    private readonly string _path;
    private readonly SpoolEvents _events;
    private readonly SqliteStatement _insert;
    private readonly SqliteStatement _delete;

    // Records are keyed by array reference, so that an unchanged record is not written again.
    private readonly Dictionary<SourceKey, Dictionary<byte[], long>> _stored = [];
    private readonly List<Row> _added = [];
    private readonly List<Row> _removed = [];
    private SafeFileHandle? _file; // created with the first held line
    private bool _hasResidue; // true if unused ranges of the file may still hold lines that must be erased

    /// <summary>Reads the stored lines, and erases all other content of the file.</summary>
    /// <remarks>Creates the index's table <c>held</c>, which has the offsets of the lines in the file, if it is
    /// missing. That table is not part of the versioned schema.</remarks>
    /// <exception cref="IOException">The disk failed.</exception>
    public HeldFile(string directory, SqliteDatabase database, SpoolEvents events)
    {
        (_path, _events) = (Path.Combine(directory, FileName), events);
        database.Execute(
            """
            CREATE TABLE IF NOT EXISTS held (
                offset INTEGER PRIMARY KEY, length INTEGER NOT NULL, checksum INTEGER NOT NULL,
                component TEXT NOT NULL, key TEXT NOT NULL)
            """);
        _insert = database.Prepare("INSERT OR REPLACE INTO held VALUES (?1, ?2, ?3, ?4, ?5)");
        _delete = database.Prepare("DELETE FROM held WHERE offset = ?1");
        if (File.Exists(_path)) _file = File.OpenHandle(_path, FileMode.Open, FileAccess.ReadWrite);
        Load(database);
        _hasResidue = true;
        Erase();
    }

    /// <summary>The number of records that were found damaged when the file was opened.</summary>
    public int LostRecords { get; private set; }

    public static bool HasContent(string directory) =>
        new FileInfo(Path.Combine(directory, FileName)) is { Exists: true, Length: > 0 };

    /// <summary>Adds the stored lines to a position that was read from the index.</summary>
    public SourcePosition AddTo(SourcePosition position) =>
        _stored.TryGetValue(position.Source, out var records) ? position with { Held = [.. records.Keys] } : position;

    /// <summary>Makes the new records of a transaction durable, in ranges that no committed row refers to.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Write(SpoolTransaction transaction)
    {
        _hasResidue |= _added.Count > 0; // records left by a failed commit must be erased
        _added.Clear();
        _removed.Clear();
        foreach (var position in transaction.Positions) Compare(position.Source, position.Held);
        foreach (var source in transaction.Forgotten)
        {
            if (_stored.ContainsKey(source) && transaction.Positions.All(position => position.Source != source))
                Compare(source, null);
        }

        if (_added.Count == 0) return;
        var length = _added.Sum(row => (long)row.Record.Length);
        var start = ListGaps().First(gap => gap.End - gap.Start >= length).Start;
        for (var (i, offset) = (0, start); i < _added.Count; offset += _added[i++].Record.Length)
            _added[i] = _added[i] with { Offset = offset };
        _file ??= Create();
        RandomAccess.Write(_file, _added.ConvertAll(row => (ReadOnlyMemory<byte>)row.Record), start);
        LinuxFile.SyncData(_file);
    }

    /// <exception cref="DatabaseException">SQLite failed.</exception>
    public void WriteRows()
    {
        foreach (var row in _removed) _delete.Bind(1, row.Offset).Run();
        foreach (var (source, record, offset) in _added)
        {
            _insert.Bind(1, offset).Bind(2, record.Length).Bind(3, Crc32C.Of(record))
                .Bind(4, source.Component).Bind(5, source.Key).Run();
        }
    }

    /// <summary>Call it once the transaction is durable. Erases the records that the transaction released or
    /// replaced.</summary>
    public void Committed()
    {
        foreach (var row in _added) Add(row);
        _added.Clear();
        foreach (var (source, record, _) in _removed)
        {
            _stored[source].Remove(record);
            if (_stored[source].Count == 0) _stored.Remove(source);
        }

        if (_hasResidue || _removed.Count > 0) Erase();
        _removed.Clear();
    }

    public void Dispose() => _file?.Dispose();

    private void Compare(SourceKey source, IReadOnlyList<byte[]>? records)
    {
        var stored = _stored.GetValueOrDefault(source);
        foreach (var record in records ?? [])
            if (stored?.ContainsKey(record) != true) _added.Add(new Row(source, record, Offset: 0));
        if (stored is null) return;
        foreach (var record in stored.Keys.Except(records ?? [])) _removed.Add(new Row(source, record, stored[record]));
    }

    private void Add(Row row)
    {
        if (!_stored.TryGetValue(row.Source, out var records)) _stored[row.Source] = records = [];
        records[row.Record] = row.Offset;
    }

    /// <summary>The ranges between the stored records, in order. The last one has no end.</summary>
    private IEnumerable<(long Start, long End)> ListGaps()
    {
        var start = 0L;
        foreach (var (record, offset) in _stored.Values.SelectMany(records => records).OrderBy(one => one.Value))
        {
            if (offset > start) yield return (start, offset);
            start = offset + record.Length;
        }

        yield return (start, long.MaxValue);
    }

    /// <summary>Overwrites released records with zeros. The file is not synced: after a power failure, the next start
    /// erases any remains.</summary>
    private void Erase()
    {
        if (_file is null) return;
        try
        {
            var length = RandomAccess.GetLength(_file);
            var ranges = _hasResidue
                ? ListGaps() : _removed.Select(row => (Start: row.Offset, End: row.Offset + row.Record.Length));
            foreach (var (start, end) in ranges)
            {
                var last = Math.Min(end, length);
                for (var at = start; at < last; at += Zeros.Length)
                    RandomAccess.Write(_file, Zeros.AsSpan(0, (int)Math.Min(Zeros.Length, last - at)), at);
            }

            if (_stored.Count == 0 && length > 0) RandomAccess.SetLength(_file, 0);
            _hasResidue = false;
        }
        catch (IOException fault)
        {
            _hasResidue = true;
            _events.ErasureFailed(fault.Message);
        }
    }

    private SafeFileHandle Create()
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate, Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        new FileStream(_path, options).Dispose();
        FolderSync.Sync(Path.GetDirectoryName(_path)!);
        return File.OpenHandle(_path, FileMode.Open, FileAccess.ReadWrite);
    }

    private void Load(SqliteDatabase database)
    {
        var lost = new List<long>();
        using (var rows = database.Query("SELECT offset, length, checksum, component, key FROM held"))
        {
            while (rows.Step())
            {
                var offset = rows.Long(0);
                if (Read(offset, rows.Int(1)) is { } record && Crc32C.Of(record) == rows.Long(2))
                    Add(new Row(new SourceKey(rows.Text(3), rows.Text(4)), record, offset));
                else lost.Add(offset);
            }
        }

        if (lost.Count == 0) return;
        LostRecords = lost.Count;
        _events.HeldLinesLost(lost.Count, _path);
        database.Execute($"DELETE FROM held WHERE offset IN ({string.Join(',', lost)})");
    }

    /// <returns>Null if the range is missing or unreadable.</returns>
    private byte[]? Read(long offset, int length)
    {
        if (_file is null || offset < 0 || length <= 0 || offset + length > RandomAccess.GetLength(_file)) return null;
        try
        {
            var record = new byte[length];
            return RandomAccess.Read(_file, record, offset) == length ? record : null;
        }
        catch (IOException fault) when (LinuxFile.IsUnreadable(fault))
        {
            return null;
        }
    }

    private readonly record struct Row(SourceKey Source, byte[] Record, long Offset);
}
