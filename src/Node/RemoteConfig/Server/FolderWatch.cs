using Weir.Node.Configuration;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Node.Platform.Polling;
using Weir.Routing.Fleet;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.RemoteConfig.Server;

/// <summary>Reads the folder of configurations, and again when something changes there. Files with mistakes go to
/// nobody.</summary>
internal sealed class FolderWatch(
    string folder, ConfigurationReader reader, FleetService fleet, ProcessLog log, TimeProvider time)
{
    private const string Part = "files";

    // Where nothing tells of changes: a folder of another host.
    private static readonly TimeSpan LookEvery = TimeSpan.FromMinutes(1);

    // Half a file may have no mistake: one that changed just now may not be whole.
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
            changes.Follow(TryList() ?? [], [folder]); // before they are read: what changes meanwhile is noticed
            await wake.WaitAsync(Look() ? LookEvery : QuietFor);
        }
    }

    /// <summary>Reads what has changed.</summary>
    /// <returns>False: a file is being written, and has to be looked at again soon.</returns>
    public bool Look()
    {
        if (TryList() is not { } files) return true;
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
                Refuse(file, unreadable.Message, unreadable.Message);
            }
        }

        return isWhole;
    }

    /// <returns>Null if the folder cannot be listed. That withdraws no file.</returns>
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
        _seen[path] = file.Text;
        if (string.IsNullOrWhiteSpace(file.Text))
        {
            const string empty = "the file is empty: if its nodes should run nothing, add a comment";
            Refuse(path, empty, empty);
            return;
        }

        var read = reader.ReadServed(file);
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
