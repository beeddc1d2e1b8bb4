using Weir.Node.Docker;
using Weir.Support;

namespace Weir.Node.Tests.Docker;

public sealed class ReadRoundsTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(1, 250)]
    [InlineData(4 * ReadRounds.SocketBytesMax, 250)]
    [InlineData(4 * ReadRounds.SocketBytesMax + 1, 100)]
    [InlineData(40 * ReadRounds.SocketBytesMax, 25)]
    public void All_who_wait_go_on_together_and_nothing_wakes_for_nobody(int bytesASecond, int milliseconds)
    {
        var time = new ManualTime();
        var rounds = new ReadRounds(time);

        var first = rounds.EndAsync(bytesASecond, Second);
        time.Advance(TimeSpan.FromMilliseconds(10));
        var second = rounds.EndAsync(bytesASecond, Second);
        var before = first.IsCompleted || second.IsCompleted;
        time.Advance(TimeSpan.FromMilliseconds(milliseconds - 10));

        Assert.False(before);
        Assert.True(first.IsCompletedSuccessfully && second.IsCompletedSuccessfully);
        Assert.Null(time.NextDue);
        Assert.False(rounds.EndAsync(bytesASecond, Second).IsCompleted);
    }

    /// <summary>An engine that has to wait for a reader fills the socket in each round, whatever its length: the reader
    /// has to come down to no pause at all.</summary>
    [Fact]
    public void A_full_socket_is_read_sooner_each_time_until_nothing_waits()
    {
        const int full = 280 * 760;
        var time = new ManualTime();
        var rounds = new ReadRounds(time);
        var elapsed = Second;
        var pauses = new List<double>();

        while (rounds.EndAsync(full, elapsed) is { IsCompleted: false })
        {
            var due = time.NextDue!.Value - time.GetUtcNow();
            pauses.Add(due.TotalMilliseconds);
            time.Advance(elapsed = due);
        }

        Assert.Equal([250, 25], pauses);
    }
}
