using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources.Journal;

/// <summary>Delivers the journal entries that were skipped because Weir had no permission to read their files. When
/// such a file becomes readable, libsystemd returns only its entries after the current cursor, so the earlier ones are
/// read separately, in a catch-up.</summary>
/// <remarks>The regular reader of the journal files starts only after this catch-up, so its cursor stays put and marks
/// where the catch-up ends.</remarks>
/// <seealso href="docs/formats/journal-positions.md"/>
internal sealed class DeniedEntries(JournalSetting setting, IJournal journal)
{
    private volatile JournalPump? _pump;

    /// <summary>The pump that is catching up, if any. Thread-safe.</summary>
    public JournalPump? Pump => _pump;

    /// <summary>Delivers skipped entries of files that have become readable. Must be called before a sequence is
    /// read.</summary>
    /// <param name="cursor">The time of the sequence's position, in microseconds.</param>
    /// <returns>False if the journal has to be refreshed, and the call repeated.</returns>
    public async Task<bool> TryCatchUpAsync(
        SourceKey source, JournalSequence sequence, long cursor, CancellationToken cancel)
    {
        var coverage = Load(source);
        var late = coverage?.BeginCatchUp([.. sequence.Files.Select(file => file.Id)], cursor) ?? [];
        if (coverage is null || late.Length == 0)
        {
            await FollowAsync(source, coverage, sequence, cursor, cancel);
            return true;
        }

        await SaveAsync(source, coverage, cancel);
        var from = coverage.GetReadTo(late[0]);
        var key = source with { Key = $"denied {late[0]} {from:x}" };
        var part = sequence with { Files = [.. sequence.Files.Where(file => late.Contains(file.Id))] };
        if (!await TryReadAsync(key, part, from, cursor, cancel)) return false;
        coverage.EndCatchUp(part.Files.Select(file => file.Id), cursor);
        await SaveAsync(source, coverage, cancel);
        setting.Positions.Forget(key);
        return false;
    }

    /// <summary>Checks whether journal files that were denied have become readable. If not, records which files the
    /// cursor reads from now on. Must be called before reading continues, whenever the sequence's files may have
    /// changed.</summary>
    /// <returns>False if denied files have become readable. The caller must then open the journal again, so that their
    /// skipped entries are read.</returns>
    public async Task<bool> TryContinueAsync(
        SourceKey source, JournalSequence sequence, long cursor, CancellationToken cancel)
    {
        var coverage = Load(source);
        if (coverage is not null && (!sequence.IsPartial || sequence.Files.Any(HasSkippedEntries))) return false;
        await FollowAsync(source, coverage, sequence, cursor, cancel);
        return true;

        bool HasSkippedEntries(JournalFile file)
        {
            if (coverage.GetReadTo(file.Id) >= cursor) return false;
            var header = JournalHeader.TryRead(file.Path);
            return header?.Identity != file.Identity || (header.Entries > 0 && header.FirstAt <= cursor);
        }
    }

    private static SourceKey GetKey(SourceKey source) => new("journal coverage", $"{source.Component} {source.Key}");

    private JournalCoverage? Load(SourceKey source) => JournalCoverage.Parse(setting.Positions.Find(GetKey(source)));

    private async Task FollowAsync(
        SourceKey source, JournalCoverage? coverage, JournalSequence sequence, long cursor, CancellationToken cancel)
    {
        if (coverage is null && !sequence.IsPartial) return;
        coverage ??= new JournalCoverage(cursor);
        coverage.Follow(sequence.Files.Select(file => file.Id), cursor);
        var missingFrom = coverage.TrackDenied(sequence.Unreadable, sequence.AllFiles.Select(file => file.Id));
        if (missingFrom is not null) setting.Losses.ReportGap(source, missingFrom.Value * 1000, setting.Now * 1000);
        await SaveAsync(source, sequence.IsPartial ? coverage : null, cancel);
    }

    /// <summary>Stores which files the cursor reads, and waits until that record is durable, as it must be before the
    /// cursor moves. A record that is no longer needed is overwritten with an empty one instead of being removed,
    /// because that change must be durable before the cursor moves too.</summary>
    private async Task SaveAsync(SourceKey source, JournalCoverage? coverage, CancellationToken cancel)
    {
        var key = GetKey(source);
        var record = coverage?.ToRecord(key) ?? new SourcePosition(key, 0, "");
        if (setting.Positions.Find(key)?.Context == record.Context) return;
        setting.Positions.Begin(record).Release();
        await setting.Positions.ResumeAsync(key, cancel);
    }

    /// <returns>False if the files have been rotated since they were listed.</returns>
    private async Task<bool> TryReadAsync(
        SourceKey key, JournalSequence part, long from, long to, CancellationToken cancel)
    {
        var position = await setting.Positions.ResumeAsync(key, cancel);
        var files = setting.Hangs.Watch(() => journal.TryOpen(part));
        if (files is null) return false;
        using var pump = new JournalPump(setting, key, part, journal, files);
        _pump = pump;
        try
        {
            pump.Start(position, from + 1);
            while (setting.Hangs.Watch(pump.TryPeek) && pump.NextAt <= to)
            {
                cancel.ThrowIfCancellationRequested();
                await pump.ReadAsync(to, cancel);
            }

            await pump.ReleaseAsync(ending: true, cancel);
            await setting.Positions.ResumeAsync(key, cancel);
            return true;
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            await pump.EndAsync();
            throw;
        }
        finally
        {
            _pump = null;
        }
    }
}
