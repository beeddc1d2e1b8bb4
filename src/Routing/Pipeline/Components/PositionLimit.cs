using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Limits how many missing files, containers or pods of a component keep their positions. The limit is a count
/// and not an age, because a disk or a container engine may return after any time, and logs without a position would be
/// sent again. Not thread-safe.</summary>
/// <param name="missingMin">The lowest value of <see cref="MissingMax"/>. Only tests change it.</param>
/// <seealso href="docs/formats/positions.md"/>
internal sealed class PositionLimit(
    string component, ISourcePositions positions, int missingMin = PositionLimit.MissingMin)
{
    /// <summary>The default number of missing sources whose positions are kept. They take about 15 MB of
    /// heap.</summary>
    public const int MissingMin = 20_000;

    private readonly SourceKey _key = new("source peaks", component);
    private long _peak;

    /// <summary>How many missing sources keep their positions. It is at least the highest number of sources that were
    /// ever followed at once, because they can all be on one mount and disappear together.</summary>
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

    /// <summary>Returns by how many the sources that have a position but are not followed exceed
    /// <see cref="MissingMax"/>. The caller may remove that many positions. If it is 0, the caller need not check which
    /// sources still exist.</summary>
    public int CountExcess(int unfollowed) => Math.Max(0, unfollowed - MissingMax);
}
