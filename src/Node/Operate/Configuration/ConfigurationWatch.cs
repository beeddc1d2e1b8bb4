using Weir.Node.Operate.Configuration.Modules;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Configuration;

/// <summary><c>--config.watch</c>: reloads when the text of the configuration file or folder changes.</summary>
internal sealed class ConfigurationWatch(string path, IProcessLog log, TimeProvider time)
{
    /// <summary>How long a changed text must stay the same before it is loaded, because a half-written file can be
    /// valid.</summary>
    private static readonly TimeSpan StableFor = TimeSpan.FromSeconds(1);

    /// <summary>How often the files are read without a change event, for file systems without inotify.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(1);

    /// <summary>Watches and reloads until it is cancelled. An invalid text is loaded once, and not retried until it
    /// changes.</summary>
    /// <param name="loaded">The files that the node has started with.</param>
    public async Task RunAsync(
        IReadOnlyList<SourceFile> loaded, Func<CancellationToken, Task> reload, CancellationToken cancel)
    {
        using var wake = new WakeSignal(time);
        using var watches = new FileWatches(log);
        using var changes = new PathWatch(watches, wake.Pulse);
        await using var stopping = cancel.Register(wake.Pulse);
        var folder = Directory.Exists(path) ? path : Path.GetDirectoryName(Path.GetFullPath(path))!;
        while (!cancel.IsCancellationRequested)
        {
            changes.Follow(loaded.Select(file => file.Name), [folder]); // before the read, so no change is missed
            var current = Read();
            if (HaveSameText(current, loaded))
            {
                await wake.WaitAsync(PollInterval);
                continue;
            }

            await Task.Delay(StableFor, time, cancel);
            if (!HaveSameText(current, Read())) continue;
            loaded = current;
            await reload(cancel);
        }
    }

    private static bool HaveSameText(IEnumerable<SourceFile> one, IEnumerable<SourceFile> other) =>
        one.Select(file => file.Text).SequenceEqual(other.Select(file => file.Text));

    private IReadOnlyList<SourceFile> Read()
    {
        try
        {
            return ModuleFiles.Read(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return []; // the reload reports the cause
        }
    }
}
