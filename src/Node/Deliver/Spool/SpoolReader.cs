using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Backlogs;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>A fragment that the disk lost.</summary>
/// <param name="Reason">The reason code for metrics and dead letters, such as <c>missing</c>.</param>
/// <param name="File">The name of the segment file.</param>
/// <param name="Fault">A description of the error.</param>
internal readonly record struct LostFragment(long Id, string Reason, string File, string Fault)
{
    public static LostFragment Missing(long id, string file) => new(id, "missing", file, "the file is missing");

    public static LostFragment Truncated(long id, string file) =>
        new(id, "truncated", file, "the file is truncated");

    public static LostFragment Damaged(long id, string file) =>
        new(id, "damaged", file, "checksum mismatch");

    public static LostFragment Unreadable(long id, string file, IOException fault) =>
        new(id, "unreadable", file, fault.Message);
}

/// <summary>A fragment that a lane needs.</summary>
/// <param name="Length">The size of the fragment's record in its segment.</param>
/// <param name="Account">The ledger account of the fragment's lines.</param>
/// <param name="Hour">The hour of the account.</param>
/// <param name="Source">The source of the account.</param>
internal readonly record struct OwedFragment(long Id, int Length, long Account, long Hour, string Source)
{
    /// <summary>The entries that the lane needs; null if it needs all.</summary>
    public EntrySlice? Slice { get; init; }
}

/// <summary>Reads the queue. It has its own connection, so that commits and reads do not wait for each other.</summary>
internal sealed class SpoolReader(SqliteDatabase database, SegmentStore segments, LetterFiles files) : IDisposable
{
    /// <summary>A fragment counts as lost after this many failed reads. Lanes retry, so reaching the limit takes some
    /// seconds.</summary>
    public const int AttemptsMax = 6;

    /// <summary>At most this much of the time between two segments counts in <see cref="MeasureInputTime"/>. The rest
    /// is assumed to be downtime of the node.</summary>
    private const long SegmentPauseMsMax = 60_000;

    // The number of failed reads, by fragment id. Empty on a healthy disk.
    private readonly ConcurrentDictionary<long, int> _failures = new();
    private readonly Lock _reading = new();
    private readonly SnappyEncoders _encoders = new();

    private readonly SqliteStatement _owed = database.Prepare(
        $"""
        SELECT owed.fragment, length, account, hour, source, {SliceTable.Columns}
        FROM owed JOIN fragments ON fragments.id = owed.fragment JOIN lanes ON lanes.id = owed.lane {SliceTable.Join}
            LEFT JOIN accounts ON accounts.id = account
        WHERE lane = ?1 AND owed.fragment > ?2 ORDER BY owed.fragment LIMIT ?3
        """);

    private readonly SqliteStatement _span = database.Prepare(
        """
        SELECT first, last, stored_at
        FROM (SELECT min(fragment) AS first FROM owed WHERE lane = ?1),
            (SELECT max(fragment) AS last FROM owed WHERE lane = ?1)
        JOIN fragments ON id = first
        """);

    // Selects a lane's first fragment after a given id, and the lane's last fragment in the same segment.
    private readonly SqliteStatement _segmentSpan = database.Prepare(
        """
        SELECT newest.id, oldest.stored_at, newest.stored_at FROM fragments AS oldest, fragments AS newest
        WHERE oldest.id = (SELECT min(fragment) FROM owed WHERE lane = ?1 AND fragment > ?2)
            AND newest.id = (SELECT max(fragment) FROM owed WHERE lane = ?1 AND fragment <= (oldest.id | 0xFFFFFFFF))
        """);

    private readonly SqliteStatement _positions =
        database.Prepare("SELECT component, key, offset, context FROM positions ORDER BY component, key");

    private readonly SqliteStatement _letters = DeadLetterTable.PrepareList(database);

    private readonly SqliteStatement _letter = DeadLetterTable.PrepareFind(database);

    public IReadOnlyList<SourcePosition> ReadPositions()
    {
        var positions = new List<SourcePosition>();
        lock (_reading)
        {
            while (_positions.Step())
            {
                positions.Add(new(
                    new(_positions.Text(0), _positions.Text(1)), _positions.Long(2), _positions.Text(3)));
            }
        }

        return positions;
    }

    /// <summary>Lists the next fragments that a lane needs after <paramref name="afterId"/>, without their
    /// bodies.</summary>
    public IReadOnlyList<OwedFragment> ListOwed(SpoolLane lane, long afterId, int fragmentsMax, long bytesMax)
    {
        var rows = new List<OwedFragment>();
        lock (_reading)
        {
            _owed.Bind(1, lane.Id).Bind(2, afterId).Bind(3, fragmentsMax);
            for (var bytes = 0L; _owed.Step();)
            {
                var length = _owed.Int(1);
                bytes += length;
                if (rows.Count > 0 && bytes > bytesMax)
                {
                    _owed.Reset();
                    break;
                }

                rows.Add(new OwedFragment(_owed.Long(0), length, _owed.Long(2), _owed.Long(3), _owed.Text(4))
                {
                    Slice = SliceTable.Read(_owed, 5),
                });
            }
        }

        return rows;
    }

    /// <summary>The ids of a lane's oldest and newest fragments, and when the oldest was stored. The ids are 0 if the
    /// lane is empty.</summary>
    public (long FirstId, long LastId, DateTimeOffset OldestAt) SpanOf(SpoolLane lane)
    {
        lock (_reading)
        {
            _span.Bind(1, lane.Id);
            if (!_span.Step()) return default;
            var oldestAt = DateTimeOffset.FromUnixTimeMilliseconds(_span.Long(2));
            var span = (_span.Long(0), _span.Long(1), oldestAt);
            _span.Reset();
            return span;
        }
    }

    /// <inheritdoc cref="LaneBacklog.InputTime"/>
    /// <summary>Measures over how much time a lane's backlog of spans was received, without the node's downtime. Null
    /// for other signals.</summary>
    /// <remarks>Every start opens a new segment, so downtime always lies between two segments.</remarks>
    public TimeSpan? MeasureInputTime(SpoolLane lane)
    {
        if (FragmentKinds.Of(lane.Key.Destination) != FragmentKind.OtlpTraces) return null;
        var totalMs = 0L;
        var lastId = 0L;
        var lastAt = 0L;
        lock (_reading)
        {
            while (true)
            {
                _segmentSpan.Bind(1, lane.Id);
                _segmentSpan.Bind(2, lastId);
                if (!_segmentSpan.Step()) return TimeSpan.FromMilliseconds(totalMs);
                var firstAt = _segmentSpan.Long(1);
                if (lastId > 0) totalMs += Math.Clamp(firstAt - lastAt, 0, SegmentPauseMsMax);
                lastId = _segmentSpan.Long(0);
                lastAt = _segmentSpan.Long(2);
                totalMs += Math.Max(lastAt - firstAt, 0);
                _segmentSpan.Reset();
            }
        }
    }

    /// <summary>Reads fragment bodies and verifies their checksums. Stops at the first read error that should be
    /// retried.</summary>
    /// <param name="lost">Gets the fragments whose bytes are missing, damaged, or were unreadable too often.</param>
    /// <exception cref="IOException">The disk failed at the first fragment: try again.</exception>
    public List<Fragment> ReadBodies(IReadOnlyList<OwedFragment> rows, List<LostFragment> lost)
    {
        var found = new List<Fragment>(rows.Count);
        SafeFileHandle? file = null;
        var fileNumber = -1L;
        try
        {
            foreach (var (id, length, account, hour, source) in rows)
            {
                var number = FragmentId.SegmentOf(id);
                if (number != fileNumber)
                {
                    file?.Dispose();
                    file = TryOpen(number);
                    fileNumber = number;
                }

                var name = SegmentStore.NameOf(number);
                if (file is null) lost.Add(LostFragment.Missing(id, name));
                else if (TryRead(file, id, length, out var fragment) is { } fault) lost.Add(fault(id, name));
                else
                {
                    (fragment.Account, fragment.Hour, fragment.Source) = (account, hour, source);
                    found.Add(fragment);
                }
            }
        }
        catch (IOException) when (found.Count + lost.Count > 0)
        {
            // Return the fragments read so far. The next call starts with the one that failed.
        }
        finally
        {
            file?.Dispose();
        }

        return found;
    }

    /// <summary>Replaces each fragment of which the lane needs only a slice with that slice.</summary>
    public void CutSlices(IReadOnlyList<OwedFragment> rows, List<Fragment> fragments)
    {
        foreach (var row in rows)
        {
            var index = row.Slice is null ? -1 : fragments.FindIndex(fragment => fragment.Id == row.Id);
            if (index < 0) continue;

            var whole = fragments[index];
            fragments[index] = FragmentSlices.Cut(whole, row.Slice!.Value, _encoders);
            whole.Release();
        }
    }

    public IReadOnlyList<LetterHeader> ListLetters(long afterId, int countMax, bool withCopies)
    {
        var letters = new List<LetterHeader>();
        lock (_reading)
        {
            _letters.Bind(1, afterId).Bind(2, countMax).Bind(3, withCopies ? 1 : 0);
            while (_letters.Step()) letters.Add(DeadLetterTable.ReadHeader(_letters));
        }

        return letters;
    }

    public IReadOnlyList<UnlistedCopies> ListUnlisted()
    {
        lock (_reading) return CopyTable.Summarize(database);
    }

    public StoredDeadLetter? FindLetter(long id)
    {
        StoredDeadLetter stored;
        long file;
        lock (_reading)
        {
            _letter.Bind(1, id);
            if (!_letter.Step()) return null;
            (stored, file) = DeadLetterTable.Read(_letter);
            _letter.Reset();
        }

        return file == 0 ? stored : stored with { Letter = stored.Letter with { Body = files.Read(file) } };
    }

    public void Dispose()
    {
        lock (_reading) database.Dispose();
    }

    private SafeFileHandle? TryOpen(long number)
    {
        if (!segments.TryGet(number, out var segment)) return null;
        try
        {
            return File.OpenHandle(segment.Path, share: FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            // the file was deleted after its fragments were acknowledged, or is lost; the caller checks which
            return null;
        }
        catch (UnauthorizedAccessException refused)
        {
            // an IOException is retried, and the permissions may be fixed by then
            throw new IOException(refused.Message, refused);
        }
    }

    /// <returns>Null if the fragment is valid. Otherwise a function that creates the <see cref="LostFragment"/> from
    /// its id and file name.</returns>
    /// <exception cref="IOException">The disk failed, but not often enough to give the fragment up.</exception>
    private Func<long, string, LostFragment>? TryRead(
        SafeFileHandle file, long id, int length, out Fragment fragment)
    {
        fragment = null!;
        // Use pooled memory: a recovered endpoint is sent data as fast as the disk reads it, which would create garbage
        // at the same rate.
        var rented = BufferPool.Rent(length);
        var isTaken = false;
        try
        {
            var bytes = rented.AsMemory(0, length);
            if (Fill(file, bytes.Span, FragmentId.OffsetOf(id)) < length) return LostFragment.Truncated;
            if (!_failures.IsEmpty) _failures.TryRemove(id, out _);
            if (!SegmentFormat.TryRead(bytes, segments.Salt, out var read, out var stated) || stated != length)
                return LostFragment.Damaged;
            fragment = read;
            fragment.Id = id;
            fragment.Rented = rented;
            isTaken = true;
            return null;
        }
        catch (IOException fault) when (LinuxFile.IsUnreadable(fault) && IsSpent(id))
        {
            return (lost, name) => LostFragment.Unreadable(lost, name, fault);
        }
        finally
        {
            if (!isTaken) BufferPool.Return(rented);
        }
    }

    private int Fill(SafeFileHandle file, Span<byte> bytes, long offset)
    {
        var filled = 0;
        while (filled < bytes.Length && segments.Read(file, bytes[filled..], offset + filled) is > 0 and var read)
            filled += read;
        return filled;
    }

    private bool IsSpent(long id)
    {
        if (_failures.AddOrUpdate(id, 1, (_, failures) => failures + 1) < AttemptsMax) return false;
        return _failures.TryRemove(id, out _);
    }
}
