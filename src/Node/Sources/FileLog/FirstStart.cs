using Weir.Node.Sources.Files.Tailing;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Sources.FileLog;

/// <summary>Remembers when a component first looked for its files, over restarts. For <c>start_at = "end"</c> only
/// files from before then are old: a pod that began while the node was down loses no line.</summary>
/// <seealso href="docs/formats/file-positions.md"/>
internal sealed class FirstStart
{
    private const string Key = "first start";

    // What is found later is read whole, however old: it was moved here, or written to after a long rest.
    private static readonly TimeSpan Starting = TimeSpan.FromMinutes(1);

    private readonly TimeProvider _time;
    private readonly long _createdAt;
    private readonly long _ageAtCreation;

    /// <param name="patterns">Which files are looked for. With others it is another first start: the past of files that
    /// were left out until now is not wanted either.</param>
    public FirstStart(string component, string patterns, ISourcePositions positions, TimeProvider time)
    {
        (Patterns, _time) = (patterns, time);
        var key = new SourceKey(component, Key);
        var known = positions.Find(key);
        var now = Now;
        var at = known?.Context == patterns ? known.Offset : now;
        if (known?.Offset != at) positions.Begin(new SourcePosition(key, at, patterns)).Release();
        (_createdAt, _ageAtCreation) = (time.GetTimestamp(), now - at);
    }

    public string Patterns { get; }

    private long Now => UnixNanoseconds.Of(_time.GetUtcNow());

    public StartAt FindStart()
    {
        // Monotonic, and over if the first start lies in the future: a clock step must not make new files look old.
        var age = _ageAtCreation + UnixNanoseconds.Of(_time.GetElapsedTime(_createdAt));
        return _ageAtCreation >= 0 && age < UnixNanoseconds.Of(Starting)
            ? new StartAt(Offset: null, Now - age, IsStarting: true) : default;
    }
}
