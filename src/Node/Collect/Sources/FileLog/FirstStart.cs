using Weir.Node.Collect.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Collect.Sources.FileLog;

/// <summary>Stores when a component first scanned for its files, across restarts. With <c>start_at = "end"</c>, only
/// files from before that time are skipped, so a pod that started while the node was down loses no lines.</summary>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed class FirstStart
{
    private const string Key = "first start";

    // For this long after the first start, start_at = "end" applies. Files that are found later are read from their
    // beginning, however old, because they were moved here or written to after a long idle time.
    private static readonly TimeSpan Starting = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _time;
    private readonly long _createdAt;
    private readonly long _ageAtCreation;

    /// <param name="patterns">The include and exclude globs. A change counts as a new first start, so that the old
    /// lines of newly selected files are skipped too.</param>
    /// <param name="followsAlloy">Whether Alloy has left offsets. The first start was then Alloy's, long ago.</param>
    public FirstStart(
        string component, string patterns, ISourcePositions positions, TimeProvider time, bool followsAlloy = false)
    {
        (Patterns, _time) = (patterns, time);
        var key = new SourceKey(component, Key);
        var known = positions.Find(key);
        var now = Now;
        var at = known?.Context == patterns ? known.Offset : now;
        if (known is null && followsAlloy) at = 0;
        if (known?.Offset != at) positions.Begin(new SourcePosition(key, at, patterns)).Release();
        (_createdAt, _ageAtCreation) = (time.GetTimestamp(), now - at);
    }

    public string Patterns { get; }

    private long Now => UnixNanoseconds.Of(_time.GetUtcNow());

    public StartAt FindStart()
    {
        // Compute the time since the first start with the monotonic clock, so that a step of the wall clock cannot make
        // new files look old. If the stored time is in the future, files are read from their beginning.
        var age = _ageAtCreation + UnixNanoseconds.Of(_time.GetElapsedTime(_createdAt));
        return _ageAtCreation >= 0 && age < UnixNanoseconds.Of(Starting)
            ? new StartAt(Offset: null, Now - age, IsStarting: true) : default;
    }
}
