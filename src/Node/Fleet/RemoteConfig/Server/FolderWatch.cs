using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary>Reads the folder of configurations, and again whenever it changes. Invalid files are not served.</summary>
internal sealed class FolderWatch(
    string folder, ConfigurationReader reader, FleetService fleet, ProcessLog log, TimeProvider time)
{
    private const string Part = "files";

    // The polling interval for folders without change events, such as network mounts.
    private static readonly TimeSpan LookEvery = TimeSpan.FromMinutes(1);

    // A partly written file can be valid, so a file must be unchanged for this long before it is read.
    private static readonly TimeSpan QuietFor = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, string> _seen = new(StringComparer.Ordinal);

    /// <summary>Follows the folder until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var wake = new WakeSignal(time);
        using var watches = new FileWatches(log);
        using var changes = new PathWatch(watches, wake.Pulse);
        await using var stopping = cancel.Register(wake.Pulse);
        while (!cancel.IsCancellationRequested)
        {
            changes.Follow(TryList() ?? [], [folder]); // before reading, so that no change is missed
            await wake.WaitAsync(Look() ? LookEvery : QuietFor);
        }
    }

    /// <summary>Reads the files that have changed.</summary>
    /// <returns>False if a file is still being written, and must be checked again soon.</returns>
    public bool Look()
    {
        if (TryList() is not { } files) return true;
        // Forget deleted files, so that one that returns with the same text is served again.
        foreach (var deleted in _seen.Keys.Except(files).ToList()) _seen.Remove(deleted);
        var isWhole = true;
        try
        {
            fleet.KeepOnly([.. files.Select(file => Path.GetFileName(file))]);
        }
        catch (IOException full)
        {
            log.Write(LogSeverity.Error, Part, "cannot store the rollout state: nodes receive no updates",
                new LogField("error", full.Message));
        }

        foreach (var file in files)
        {
            try
            {
                var age = time.GetUtcNow() - File.GetLastWriteTimeUtc(file);
                if (age >= TimeSpan.Zero && age < QuietFor) isWhole = false;
                else Read(file);
            }
            catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
            {
                _seen.Remove(file); // the next look tries again, even if the text is the same
                Refuse(file, unreadable.Message, unreadable.Message);
            }
        }

        return isWhole;
    }

    /// <returns>Null if the folder cannot be listed, in which case no file is withdrawn.</returns>
    private string[]? TryList()
    {
        try
        {
            return FileFacts.IsMissing(folder) ? [] : Directory.GetFiles(folder, "*" + FileSelection.Extension);
        }
        catch (Exception unlisted) when (unlisted is IOException or UnauthorizedAccessException)
        {
            log.Write(LogSeverity.Error, Part, "cannot list the folder: its last files are still served",
                new LogField("error", unlisted.Message));
            return null;
        }
    }

    private void Read(string path)
    {
        var file = TextFile.Read(path);
        if (_seen.GetValueOrDefault(path) == file.Text) return;
        var isChange = _seen.ContainsKey(path);
        _seen[path] = file.Text;
        if (string.IsNullOrWhiteSpace(file.Text))
        {
            const string empty = "the file is empty: if its nodes should run nothing, add a comment";
            Refuse(path, empty, empty);
            return;
        }

        var read = reader.ReadServed(file);
        if (isChange) read = read.ToStrict();
        if (read.Plans is null)
        {
            Refuse(path, read.Errors[0], string.Join("\n\n", read.Errors));
            return;
        }

        fleet.Offer(Path.GetFileName(path), file.Text);
        log.Write(LogSeverity.Info, Part, "serving a configuration", new LogField("file", path));
    }

    private void Refuse(string path, string first, string all)
    {
        fleet.Refuse(Path.GetFileName(path), all);
        log.Write(LogSeverity.Error, Part, "the file is not served: its nodes keep the last good version",
            new LogField("file", path), new LogField("error", first));
    }
}
