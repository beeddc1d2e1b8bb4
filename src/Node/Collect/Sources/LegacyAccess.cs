using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources;

/// <summary>Decides what a source does while Weir may not read the positions file of Promtail or Alloy. If Weir's
/// storage is new, the source waits, because without the file it would send all old lines again. If the storage has
/// been in use, the source starts without the file and reports a warning.</summary>
/// <seealso href="docs/formats/positions.md"/>
internal sealed class LegacyAccess(IComponentHost host, ISourcePositions positions)
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private const string Version = "1";

    private volatile string? _ignored;

    /// <summary>Tests whether a file denies access. Tests replace it, because they may run as root.</summary>
    internal Predicate<string> IsDenied { get; init; } = NativeFile.IsDenied;

    /// <summary>Returns a warning for <see cref="SourceProgress.Faults"/> if the source started without the denied
    /// positions file. The warning ends when the file is readable or gone.</summary>
    public IReadOnlyList<Fault> FindFaults()
    {
        var file = _ignored;
        if (file is not null && IsDenied(file)) return [FileFaults.PositionsIgnored.Create(file)];
        _ignored = null;
        return [];
    }

    /// <summary>Waits while the positions file is denied on new storage. Must be called before the source stores
    /// anything.</summary>
    /// <param name="getFile">Returns "" if there is no file. A reload can change the result.</param>
    public async Task WaitAsync(Func<string> getFile, CancellationToken cancel)
    {
        if (!Review(getFile())) return;
        do await Task.Delay(RetryDelay, host.Time, cancel);
        while (Review(getFile()));
        host.Report([], "starting");
    }

    /// <returns>Whether the source has to wait.</returns>
    private bool Review(string file)
    {
        if (file.Length == 0) return false;
        // Store a marker while waiting for the file. Other sources store positions meanwhile, so without the marker the
        // next start would see used storage, and stop waiting.
        var key = new SourceKey("awaited positions", file);
        var isAwaited = positions.Find(key) is not null;
        if (!IsDenied(file))
        {
            if (isAwaited) positions.Forget(key);
            return false;
        }

        var isNew = (isAwaited || positions.IsNew) && positions.List(host.Id).Count == 0;
        if (!isNew)
        {
            _ignored = file;
            return false;
        }

        if (!isAwaited) positions.Begin(new SourcePosition(key, 0, Version)).Release();
        host.Report([FileFaults.PositionsDenied.Create(file)]);
        return true;
    }
}
