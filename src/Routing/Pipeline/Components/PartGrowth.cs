namespace Weir.Routing.Pipeline.Components;

/// <summary>Tracks how many extra lines a source adds to each part of a split batch, beyond the number that a delaying
/// rate limit allows.</summary>
/// <remarks>Only the stages know which lines reach a limit. So parts grow while they pass without waiting, and return
/// to the limit's size as soon as one has waited.</remarks>
internal struct PartGrowth
{
    /// <summary>The maximum number of extra lines per part of a split batch. Sending a part costs as much as a dozen
    /// lines, but a larger part is paced less evenly.</summary>
    public const int LinesMax = 64;

    /// <summary>A part of a split batch that takes at least this long to send counts as delayed by a rate limit. It is
    /// half of the time slice that a rate limit gives a source.</summary>
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(25);

    public int Lines { get; private set; }

    /// <param name="isFull">Whether the part had the maximum number of lines.</param>
    public void NotePart(TimeSpan duration, bool isFull)
    {
        if (duration >= WaitMin) Lines = 0;
        else if (isFull) Lines = Math.Min(2 * Lines + 1, LinesMax);
    }
}
