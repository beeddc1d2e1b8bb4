using Weir.Node.Platform.Linux;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources;

/// <summary>Decides what a source does while the positions file of Promtail or Alloy denies access. On new storage it
/// waits, because it would send everything again. On storage that has been in use, it reads and warns.</summary>
/// <seealso href="docs/formats/source-records.md"/>
internal sealed class LegacyAccess(IComponentHost host, ISourcePositions positions)
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private const string Version = "1";

    private volatile string? _ignored;

    /// <summary>Tests whether a file denies access. Tests replace it, because they may run as root.</summary>
    internal Predicate<string> IsDenied { get; init; } = NativeFile.IsDenied;

    /// <summary>For <see cref="SourceProgress.Faults"/>. The warning ends when the file is readable or gone.</summary>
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
