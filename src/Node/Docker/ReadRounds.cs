namespace Weir.Node.Docker;

/// <summary>Has the logs of many containers read together, some times a second at the most: each gives some lines a
/// read, and one wake serves them all.</summary>
/// <remarks>
/// Who waits goes on one after the other, on one thread: what takes long should yield.
/// <para>While nobody reads, the engine can write some 280 lines, then the socket is full. So a container that says
/// more is read sooner. Otherwise the rounds would limit how fast its lines come, and a long log would take
/// minutes.</para>
/// </remarks>
internal sealed class ReadRounds(TimeProvider time)
{
    /// <summary>What may come until the next read: a third of what a socket holds.</summary>
    public const int SocketBytesMax = 64 * 1024;

    private readonly Lock _gate = new();
    private readonly Round[] _rounds =
    [
        new(TimeSpan.FromMilliseconds(250)), new(TimeSpan.FromMilliseconds(100)), new(TimeSpan.FromMilliseconds(25)),
    ];

    /// <summary>Returns at the end of the longest round in which no more than <see cref="SocketBytesMax"/> are to be
    /// expected, and at once where none is short enough. A round begins with the first who waits.</summary>
    /// <param name="socketBytes">What came lately, as <see cref="ContainerLines.SocketBytes"/> counts it.</param>
    /// <param name="elapsed">The time in which it came.</param>
    public Task EndAsync(long socketBytes, TimeSpan elapsed)
    {
        foreach (var round in _rounds)
        {
            if (socketBytes * round.Interval <= SocketBytesMax * elapsed) return JoinAsync(round);
        }

        return Task.CompletedTask;
    }

    private Task JoinAsync(Round round)
    {
        lock (_gate)
            return round.End.IsCompleted ? round.End = Task.Delay(round.Interval, time) : round.End;
    }

    private sealed class Round(TimeSpan interval)
    {
        public TimeSpan Interval => interval;

        public Task End { get; set; } = Task.CompletedTask;
    }
}
