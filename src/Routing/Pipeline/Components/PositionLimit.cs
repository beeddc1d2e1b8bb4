using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Limits by number how many missing files, containers or pods of a component keep their positions. Age proves
/// nothing: a disk or an engine may return after any time, and its logs would be sent again. Not thread-safe.</summary>
/// <param name="missingMin">The lowest value of <see cref="MissingMax"/>. Only tests change it.</param>
/// <seealso href="docs/formats/source-records.md"/>
internal sealed class PositionLimit(
    string component, ISourcePositions positions, int missingMin = PositionLimit.MissingMin)
{
    /// <summary>The default number of missing sources whose positions are kept. They take about 15 MB of
    /// heap.</summary>
    public const int MissingMin = 20_000;

    private readonly SourceKey _key = new("source peaks", component);
    private long _peak;

    /// <summary>How many missing sources keep their positions. It is at least the most that were ever followed at once,
    /// because all of those can be on one mount.</summary>
    public int MissingMax =>
        (int)Math.Clamp(Math.Max(_peak, positions.Find(_key)?.Offset ?? 0), missingMin, int.MaxValue);

    /// <summary>Records the number of followed sources. Call it when the targets change. Only a new peak above the
    /// minimum is stored.</summary>
    public void NoteFollowed(int count)
    {
        if (count <= MissingMax) return;
        _peak = count;
        positions.Begin(new SourcePosition(_key, count, "1")).Release();
    }

    /// <summary>How many of the sources that are not followed may lose their positions. While it is 0, nothing needs to
    /// be examined.</summary>
    public int CountExcess(int unfollowed) => Math.Max(0, unfollowed - MissingMax);
}
