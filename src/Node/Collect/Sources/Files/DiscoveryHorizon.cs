using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.Files;

/// <summary>Separates logs that are new to a component from those that existed before it looked for them. A pod that
/// starts and rotates while Weir is down is new, so its rotated files are read too.</summary>
/// <remarks>Times are Unix nanoseconds. They are derived from the monotonic clock, so they follow a step of the wall
/// clock.</remarks>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed class DiscoveryHorizon(string component, ISourcePositions positions, TimeProvider time)
{
    private const string Key = "watched since";

    // Longest delay between a file's creation and its discovery. By default, the slowest discovery is discovery.file,
    // which scans every 5 minutes.
    private static readonly TimeSpan DiscoveryDelayMax = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan FirstTargetsDelayMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan FirstScanDelayMax = TimeSpan.FromSeconds(2);

    private readonly SourceKey _key = new(component, Key);
    private readonly long _startedAt = time.GetTimestamp();
    private long _earlierRuns = long.MaxValue;

    /// <summary>True shortly after the start, when discovery may not have delivered its first targets yet.</summary>
    public bool IsStarting => Uptime < FirstTargetsDelayMax;

    /// <summary>True right after the start, when even <c>local.file_match</c> may not have finished its first
    /// scan.</summary>
    public bool AwaitsTargets => Uptime < FirstScanDelayMax;

    /// <summary>Files created at or after this time count as new. It is the start of this run, or 10 minutes ago if
    /// that is later.</summary>
    public long ThisRun => UnixNanoseconds.Of(time.GetUtcNow() - (IsSettled ? DiscoveryDelayMax : Uptime));

    /// <summary>Like <see cref="ThisRun"/>, but in the first 10 minutes of a run, files that were created while the
    /// component was stopped count as new too.</summary>
    public long AllRuns => IsSettled ? ThisRun : Math.Min(ThisRun, _earlierRuns);

    /// <summary>Whether the component has never run before.</summary>
    public bool IsFirstRun => _earlierRuns == long.MaxValue;

    /// <summary>Whether discovery has had the time to find all files that were created before this run.</summary>
    public bool IsSettled => Uptime > DiscoveryDelayMax;

    private TimeSpan Uptime => time.GetElapsedTime(_startedAt);

    public void Load()
    {
        LoadRuns(component);
        if (positions.Find(_key)?.Offset != AllRuns) Store();
    }

    /// <summary>Counts the runs of a source that was renamed to this one, unless this one has run before.</summary>
    public void Inherit(string former)
    {
        if (!IsFirstRun) return;
        LoadRuns(former);
        Store();
    }

    /// <summary>Stores the time from which files count as new, when the component stops. A run of 10 minutes or less
    /// may not have discovered all its targets, so it leaves the stored time unchanged.</summary>
    public void Save()
    {
        if (IsSettled) Store();
    }

    private void LoadRuns(string source)
    {
        var stored = positions.Find(new SourceKey(source, Key))?.Offset;
        var delay = UnixNanoseconds.Of(DiscoveryDelayMax);
        // A crash leaves the stored time out of date. Estimate how long the last run lasted from the newest file
        // modification time in its positions.
        var lastRead = positions.List(source).Max(position => ReadPart.Of(position)?.Place.Modified);
        if ((stored is { } since ? Math.Max(since, (lastRead ?? 0) - delay) : lastRead) is { } earlier)
            _earlierRuns = earlier > UnixNanoseconds.Of(time.GetUtcNow()) ? ThisRun - delay : earlier;
    }

    private void Store() => positions.Begin(new SourcePosition(_key, AllRuns, "")).Release();
}
