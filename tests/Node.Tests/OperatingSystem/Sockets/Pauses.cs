using Weir.Routing.Foundation.Loops;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Sockets;

/// <summary>Brings a reader into a pause, which lasts until the test advances its clock.</summary>
internal static class Pauses
{
    public static readonly TimeSpan LineGap = TimeSpan.FromMilliseconds(30);

    public static bool IsPausing(this ManualTime time) => time.NextDue is { } due
        && due - time.GetUtcNow() <= 2 * ReadTick.Interval && due.UtcTicks % ReadTick.Interval.Ticks == 0;

    /// <summary>Writes single lines until their reader pauses.</summary>
    /// <param name="write">Writes the line with this number.</param>
    /// <param name="countRead">The number of lines that were read.</param>
    /// <returns>The number of lines that were written.</returns>
    public static async Task<int> WriteUntilPausedAsync(
        this ManualTime time, Func<int, Task> write, Func<int> countRead)
    {
        const int LinesMax = 100;
        for (var written = 1; written <= LinesMax; written++)
        {
            await write(written - 1);
            await Signals.PollAsync("a read or a pause", () => countRead() == written || time.IsPausing());
            if (time.IsPausing()) return written;
            time.Advance(LineGap);
        }

        throw new InvalidOperationException($"no pause within {LinesMax} lines");
    }

    /// <summary>Lets ticks pass until a condition holds.</summary>
    public static Task TickUntilAsync(this ManualTime time, string what, Func<bool> holds) =>
        Signals.PollAsync(what, () =>
        {
            if (holds()) return true;
            if (time.IsPausing()) time.AdvanceToNext();
            return false;
        });

    public static IEnumerable<string> Lines(int count) => Enumerable.Range(0, count).Select(i => $"line {i}");
}
