using System.Globalization;
using Weir.Node.Migrations;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Node.Deliver.Spool;

/// <summary>The parts of an open spool, which <see cref="SqliteSpool"/> uses and disposes of.</summary>
internal sealed record SpoolParts(
    FileStream Lock, SqliteDatabase Database, SegmentStore Segments, SpoolIndex Index, SegmentHoles Holes,
    SpoolReader Reader, LedgerReader Ledger, SendMarks Marks, List<SourcePosition> Positions,
    SpoolBudget Budget, DatabaseReserve Reserve, HeldFile Held);

/// <summary>Opens a spool's directory and repairs what a crash or the disk damaged. Damage
/// never prevents a start.</summary>
internal sealed class SpoolRecovery(SpoolOptions options, SpoolEvents events, TimeProvider time, Random random)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private static readonly string[] Suffixes = ["", "-wal", "-shm"];

    private readonly string _databasePath = Path.Combine(options.Directory, SpoolSchema.FileName);
    private readonly string _segmentsPath = Path.Combine(options.Directory, "segments");
    private readonly LetterFiles _letterFiles = new(options.Directory);
    private bool _isIndexSetAside;

    /// <exception cref="SpoolException">Another process is using the spool, or a newer version created it.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public SpoolParts Open(SegmentDisk disk)
    {
        Directory.CreateDirectory(options.Directory, OwnerOnly);
        Directory.CreateDirectory(_segmentsPath, OwnerOnly);
        var held = new List<IDisposable>();
        try
        {
            var parts = Open(Hold(SpoolLock.Take(options.Directory)));
            held.Clear();
            return parts;
        }
        finally
        {
            held.Reverse();
            held.ForEach(part => part.Dispose());
        }

        T Hold<T>(T part)
            where T : IDisposable
        {
            held.Add(part);
            return part;
        }

        SpoolParts Open(FileStream gate)
        {
            var files = ListFiles();
            var database = Hold(OpenDatabase(files, out var isNew));
            var reserve = database.Reserve(_databasePath);
            var salt = (uint)database.Number("SELECT salt FROM spool");
            var numberNext = files.Count == 0 ? 1 : files[^1].Number + 1;
            var segmentBytes = Math.Min(SpoolOptions.SegmentBytesMax, options.BytesMax / 8);
            var segments = Hold(new SegmentStore(_segmentsPath, files, numberNext, salt, segmentBytes, disk));
            var lettersMax = Math.Min(options.DeadLetterBytesMax, options.BytesMax / 4);
            var index = new SpoolIndex(database, segments, _letterFiles, lettersMax);
            var marksPath = Path.Combine(options.Directory, SendMarks.FileName);
            var idNext = FragmentId.Of(numberNext, 0);
            if (isNew)
            {
                File.Delete(marksPath);
                Rebuild(segments, index);
                SpoolSchema.Finish(database);
            }

            var marks = Hold(SendMarks.Open(marksPath, idNext - 1));
            // The acknowledgements were lost with the damaged index. So any fragment may have been sent.
            if (isNew) foreach (var lane in index.Lanes) marks.Note(lane.Id, idNext - 1);

            MoveOutMissing(database, segments, index);
            var holes = new SegmentHoles(segments, index, events);
            FreeSpace(database, segments, index, holes);
            var reader = Hold(new SpoolReader(SqliteDatabase.Open(_databasePath), segments, _letterFiles));
            var budget = new SpoolBudget(options, events);
            budget.Measure(segments.Bytes + index.Letters.FileBytes);
            MigrateSettings(database);
            // Opening the file erases released lines, so it must follow FreeSpace, which makes their release durable.
            var lines = Hold(OpenHeld(database, index, isNew));
            var positions = reader.ReadPositions().Select(lines.AddTo).ToList();
            return new SpoolParts(
                gate, database, segments, index, holes, reader, new LedgerReader(_databasePath), marks, positions,
                budget, reserve, lines);
        }
    }

    private void MigrateSettings(SqliteDatabase database)
    {
        try
        {
            SettingsMigration.Run(options.Directory, database);
        }
        catch (IOException fault) when (LinuxFile.IsFull(fault))
        {
            // A full disk must not prevent the start. The labels stay the same, and the next start tries again.
        }
    }

    /// <summary>Opens the file of held lines, and records a loss if held lines or the whole index were lost.</summary>
    private HeldFile OpenHeld(SqliteDatabase database, SpoolIndex index, bool isNew)
    {
        var isUnindexed = isNew && HeldFile.HasContent(options.Directory);
        if (isUnindexed) events.HeldLinesUnindexed();
        if (_isIndexSetAside || isUnindexed || (isNew && index.Fragments > 0))
            index.AddLoss(Losses.IndexDamaged, 1, time.GetUtcNow());
        var lines = new HeldFile(options.Directory, database, events);
        if (lines.LostRecords > 0) index.AddLoss(Losses.HeldDamaged, lines.LostRecords, time.GetUtcNow());
        return lines;
    }

    private List<Segment> ListFiles()
    {
        var files = new List<Segment>();
        foreach (var file in new DirectoryInfo(_segmentsPath).EnumerateFiles("*" + SegmentStore.Extension))
        {
            var name = Path.GetFileNameWithoutExtension(file.Name);
            if (int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                files.Add(new Segment(number, file.FullName, file.Length));
        }

        files.Sort((left, right) => left.Number.CompareTo(right.Number));
        return files;
    }

    /// <summary>Reads the checksum salt from the segment headers, for rebuilding the index. Returns a new random salt
    /// if no header is readable.</summary>
    private uint SaltOf(List<Segment> files)
    {
        Span<byte> header = stackalloc byte[SegmentFormat.FileHeaderBytes];
        foreach (var segment in files)
        {
            if (TryReadHeader(segment.Path, header) && SegmentFormat.TryReadFileHeader(header, out var salt))
                return salt;
        }

        return (uint)random.NextInt64(1L << 32);
    }

    /// <returns>False if the file is too short or unreadable.</returns>
    private static bool TryReadHeader(string path, Span<byte> header)
    {
        try
        {
            using var file = File.OpenHandle(path);
            return RandomAccess.Read(file, header, 0) == header.Length;
        }
        catch (IOException fault) when (LinuxFile.IsUnreadable(fault))
        {
            return false;
        }
    }

    private SqliteDatabase OpenDatabase(List<Segment> files, out bool isNew)
    {
        if (files.Count == 0 && !File.Exists(_databasePath)) SettingsMigration.Run(options.Directory, index: null);
        var saltOfNew = SaltOf(files);
        try
        {
            return OpenSound(saltOfNew, out isNew);
        }
        catch (DatabaseException fault) when (fault.IsDamage || fault.IsUnreadable)
        {
            SetAside(fault);
        }

        return OpenSound(saltOfNew, out isNew);
    }

    private SqliteDatabase OpenSound(uint saltOfNew, out bool isNew)
    {
        for (; ; )
        {
            var database = SqliteDatabase.Open(_databasePath);
            try
            {
                if (SpoolSchema.TryPrepare(database, saltOfNew, out var versionBefore))
                {
                    SpoolSchema.Check(database);
                    isNew = versionBefore == 0;
                    var now = SpoolSchema.Layout.Version;
                    if (!isNew && versionBefore < now) events.Upgraded(SpoolSchema.FileName, versionBefore, now);
                    return database;
                }
            }
            catch (IOException)
            {
                database.Dispose();
                throw;
            }

            database.Dispose();
            foreach (var suffix in Suffixes) File.Delete(_databasePath + suffix);
        }
    }

    private void SetAside(DatabaseException fault)
    {
        var stamp = time.GetUtcNow().ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var aside = $"{_databasePath}.damaged-{stamp}";
        for (var i = 2; File.Exists(aside); i++) aside = $"{_databasePath}.damaged-{stamp}-{i}";
        foreach (var suffix in Suffixes)
            if (File.Exists(_databasePath + suffix)) File.Move(_databasePath + suffix, aside + suffix);
        _letterFiles.SetAside(aside[_databasePath.Length..]);
        FolderSync.Sync(options.Directory);
        _isIndexSetAside = true;
        events.IndexSetAside(aside, fault.Message);
    }

    private void Rebuild(SegmentStore segments, SpoolIndex index)
    {
        var (fragments, skipped) = (0L, 0L);
        foreach (var segment in segments.All)
        {
            var file = segments.ReadAll(segment);
            var found = SegmentScan.All(file, segment.Number, segments.Salt, out var unreadable);
            index.Restore(found);
            fragments += found.Count;
            skipped += unreadable;
        }

        if (fragments + skipped > 0) events.IndexRebuilt(fragments, skipped);
    }

    private void MoveOutMissing(SqliteDatabase database, SegmentStore segments, SpoolIndex index)
    {
        var missing = new List<LostFragment>();
        var owed = database.Prepare("SELECT id, length FROM fragments");
        while (owed.Step())
        {
            var id = owed.Long(0);
            var hasFile = segments.TryGet(FragmentId.SegmentOf(id), out var segment);
            var name = SegmentStore.NameOf(FragmentId.SegmentOf(id));
            if (!hasFile) missing.Add(LostFragment.Missing(id, name));
            else if (FragmentId.OffsetOf(id) + owed.Long(1) > segment.Bytes)
                missing.Add(LostFragment.Truncated(id, name));
        }

        foreach (var lost in missing)
        {
            var now = time.GetUtcNow();
            events.FragmentLost(lost, index.SetAside(lost, now), now);
        }
    }

    private void FreeSpace(SqliteDatabase database, SegmentStore segments, SpoolIndex index, SegmentHoles holes)
    {
        try
        {
            // Sync the index before deleting files: a killed process's acknowledgements may only be in the page cache.
            index.Barrier();
            CutTails(database, segments);
            segments.DeleteIdle();
            holes.CountFreed();
            holes.PunchFreed();
        }
        catch (IOException fault)
        {
            events.DeletionFailed(fault.Message); // the spool can still deliver what it has
        }
    }

    private void CutTails(SqliteDatabase database, SegmentStore segments)
    {
        var ends = new Dictionary<long, long>();
        var last = database.Prepare("SELECT max(id), length FROM fragments GROUP BY id >> 32");
        while (last.Step())
        {
            var id = last.Long(0);
            ends[FragmentId.SegmentOf(id)] = FragmentId.OffsetOf(id) + last.Long(1);
        }

        var newest = segments.All.LastOrDefault();
        foreach (var segment in segments.All)
        {
            var end = ends.GetValueOrDefault(segment.Number, SegmentFormat.FileHeaderBytes);
            if (segment.Bytes <= end) continue;
            // Whole records after this point were acknowledged or never committed. Only an incomplete record is
            // the sign of a crash.
            if (segment == newest)
            {
                var torn = SegmentScan.TornBytes(segments.ReadAll(segment), end, segments.Salt);
                if (torn > 0) events.TailCut(segment.Path, torn);
            }

            segments.Cut(segment, end);
        }
    }
}
