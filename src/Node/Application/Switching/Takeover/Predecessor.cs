using Weir.Node.Application.Settings;
using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Node.Deliver.Spool;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Exchanges read positions with the Promtail or Alloy that this node replaces. The two can alternate any
/// number of times, and each resumes where the other stopped.</summary>
/// <remarks>The node writes the other program's positions files when it stops. If a file has changed by the next start,
/// the other program has run in between and is ahead, so the node forgets its own positions for those sources. Sources
/// without their own position start at the one in the file.</remarks>
/// <param name="early">The configuration at the start; null for the built-in one.</param>
internal sealed class Predecessor(NodeSettings settings, ReadConfiguration? early, ProcessLog log)
{
    private const string Part = "node";
    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Promtail's positions file; null unless the node replaces Promtail.</summary>
    private readonly string? _positions =
        settings.Dialect == Dialect.Promtail && early?.PositionsFile is { } file ? Path.GetFullPath(file) : null;

    /// <summary>The path of a backup of Promtail's positions file, kept if the original is in a temporary folder. The
    /// file is still needed, because a source that has read nothing since the takeover may have no position in Weir's
    /// spool.</summary>
    private readonly string _backup = Path.Combine(settings.SpoolPath, "positions.backup");

    private readonly AlloyStorages _storages = new(early, new AlloyStorage(settings.AlloyPath));

    private bool _hasFollowed;

    public AlloyStorage Alloy { get; } = new(settings.AlloyPath);

    /// <summary>Prepares to resume from the other program's positions. Call it before the spool is opened.</summary>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public async Task FollowAsync()
    {
        await JournalJobs.AddAsync(settings.SpoolPath, early);
        if (settings.Dialect == Dialect.Weir) return;
        var seen = SeenPositions.Read(settings.SpoolPath);
        if (_positions is not null && seen.ContainsKey(_positions) && FileFacts.IsMissing(_positions)
            && File.Exists(_backup)) await RestoreAsync(_positions);
        if (StoppedSpool.Exists(settings.SpoolPath))
        {
            using var spool = StoppedSpool.Open(settings.SpoolPath);
            foreach (var (component, file) in Files().Where(one => HasChanged(one.File)))
                Forget(spool, component, file);
            foreach (var (component, file) in _storages.ListOffsets().Where(one => HasChanged(one.File)))
                ForgetFiles(spool, component, file);
        }

        Directory.CreateDirectory(settings.SpoolPath);
        StopReceipt.Delete(settings.SpoolPath);
        await RememberAsync();
        _hasFollowed = true;

        bool HasChanged(string file) =>
            seen.TryGetValue(file, out var digest) && SeenPositions.HasChanged(file, digest);
    }

    /// <summary>Writes Promtail's positions file after a start that failed or was stopped, so that a node that has
    /// crashed before can still be given back to Promtail. Alloy's positions files are not written, because they
    /// contain labels that only running sources can provide.</summary>
    public async Task PrecedeAfterFailureAsync()
    {
        try
        {
            if (_hasFollowed && _positions is not null && StoppedSpool.Exists(settings.SpoolPath))
                await PrecedeAsync(early);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            LogUnwritten(failed);
        }
    }

    /// <summary>Writes the other program's positions files. Call it after the spool is closed.</summary>
    /// <param name="last">The last configuration that was running.</param>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public async Task PrecedeAsync(ReadConfiguration? last)
    {
        try
        {
            await WritePositionsAsync(last);
        }
        // In Weir's container image, a failed write causes only a warning, because the node may run there as a user
        // that cannot write to the positions folder.
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException
            && ImageVolume.Find() is not null)
        {
            LogUnwritten(failed);
        }
    }

    private void LogUnwritten(Exception failed) =>
        log.Write(LogSeverity.Warn, Part, "cannot write the positions file", new LogField("error", failed.Message));

    private async Task WritePositionsAsync(ReadConfiguration? last)
    {
        await JournalJobs.AddAsync(settings.SpoolPath, last);
        if (settings.Dialect == Dialect.Weir) return;
        // Do not replace an unreadable positions file, because the node has not imported its positions.
        if (_positions is not null && NativeFile.IsDenied(_positions))
        {
            log.Write(LogSeverity.Warn, Part, "the positions file is not updated, because it cannot be read",
                new LogField("file", _positions));
            return;
        }

        long waiting;
        using (var spool = StoppedSpool.Open(settings.SpoolPath))
        {
            waiting = spool.Waiting;
            var read = spool.ReadPositions();
            if (_positions is not null)
            {
                await WriteAsync(_positions, PositionsText.OfPromtail(
                    read, LegacyPositions.Read(_positions), JournalJobs.Read(settings.SpoolPath)));
            }
            else
            {
                foreach (var component in read.GroupBy(position => position.Source.Component)
                    .Where(component => ForeignPosition.Newest(component).Count > 0))
                    await WriteAsync(Alloy.FileOf(component.Key), PositionsText.OfAlloy(
                        component, Alloy.LabelsOf(component.Key)));
            }
        }

        await RememberAsync();
        await StopReceipt.WriteAsync(settings.SpoolPath, waiting);
        if (waiting > 0)
        {
            log.Write(LogSeverity.Warn, Part, "undelivered lines remain in the spool: "
                + $"{settings.Dialect} will not send them; Weir will when it runs again",
                new("lines", waiting), new("spool", settings.SpoolPath));
        }
    }

    /// <returns>Each positions file, which may be missing, with the id of its component. The id is "" if the file
    /// covers all components.</returns>
    private IEnumerable<(string Component, string File)> Files() =>
        settings.Dialect == Dialect.Promtail ? _positions is null ? [] : [("", _positions)]
        : !Directory.Exists(settings.AlloyPath) ? []
        : from folder in Directory.EnumerateDirectories(Path.GetFullPath(settings.AlloyPath))
          let component = Path.GetFileName(folder)
          where Alloy.TryFind(component, out _)
          select (component, Path.GetFullPath(Alloy.FileOf(component)));

    private void Forget(StoppedSpool spool, string component, string file)
    {
        var known = LegacyPositions.Read(file);
        var jobs = JournalJobs.Read(settings.SpoolPath);
        var older = spool.ReadPositions()
            .Where(position => component.Length == 0 || position.Source.Component == component)
            .Select(position => ForeignPosition.Of(position, jobs)).OfType<ForeignPosition>()
            .Where(position => IsSuperseded(position, known, component)).ToList();
        // The other program has read these containers further, so lines that this node had not read are no loss.
        var openLogs = older.Where(position => position.IsContainer)
            .Select(position => position.Source with { Key = OpenLogs.Prefix + position.Source.Key });
        spool.Forget(older.Select(position => position.Source).Concat(openLogs));
        log.Write(LogSeverity.Info, Part,
            $"{settings.Dialect} has run since this node stopped: resuming from its positions",
            new("file", file), new("sources", older.Count));
    }

    /// <summary>Forgets the positions of an <c>otelcol.receiver.filelog</c>, which then imports Alloy's.</summary>
    private void ForgetFiles(StoppedSpool spool, string component, string file)
    {
        if (AlloyStorages.FindDamage(file) is not null) return;
        var older = spool.ReadPositions()
            .Where(position => position.Source.Component == component && FileKeys.GetReader(position).Path.Length > 0);
        spool.Forget([.. older.Select(position => position.Source)]);
        log.Write(LogSeverity.Info, Part, "Alloy has run since this node stopped: resuming from its offsets",
            new LogField("file", file));
    }

    private static bool IsSuperseded(ForeignPosition own, LegacyPositions known, string component)
    {
        var cursor = known.FindCursor(own.Name);
        // A container's cursor has only whole seconds. If it has not moved, keep the exact position, so that the lines
        // of that second are not sent again.
        if (own.IsContainer) return cursor is not null && cursor != own.Value;
        return cursor is not null || known.Find(own.Name) is not null
            || known.FindCursor(ForeignPosition.CursorPrefix + component) is not null;
    }

    private async Task RememberAsync()
    {
        if (_positions is null || !NativeFile.IsDenied(_positions)) await BackUpAsync();
        var files = Files().Concat(_storages.ListOffsets());
        await SeenPositions.WriteAsync(settings.SpoolPath, files.Select(one => one.File));
    }

    private async Task BackUpAsync()
    {
        if (File.Exists(_positions) && new PromtailStorage(Environment.GetEnvironmentVariable).IsTemporary(_positions))
            await WriteAsync(_backup, await File.ReadAllTextAsync(_positions));
        else File.Delete(_backup);
    }

    private async Task RestoreAsync(string positions)
    {
        try
        {
            await WriteAsync(positions, await File.ReadAllTextAsync(_backup));
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Warn, Part, "cannot restore the positions file: quiet sources may be read again",
                new LogField("error", failed.Message));
        }
    }

    private static Task WriteAsync(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        return WholeFile.ReplaceAsync(file, text, OwnersFile);
    }
}
