namespace Weir.Routing.Tests.Cluster.Membership;

internal enum JoinPort
{
    Grpc,
    Actor,
}

/// <summary>The clock and the network of simulated writers. Everything happens on one thread, in order of time.
/// </summary>
internal sealed class JoinNetwork(Random random)
{
    private readonly PriorityQueue<Action, (TimeSpan Due, long Order)> _events = new();
    private long _order;

    public ManualTime Time { get; } = new();

    public TimeSpan Now { get; private set; }

    public Random Random => random;

    public List<JoinWriter> Writers { get; } = [];

    /// <summary>Messages vanish on these paths.</summary>
    public List<(JoinWriter From, JoinWriter To, JoinPort Port)> Blocks { get; } = [];

    /// <summary>The share of the other messages that vanish.</summary>
    public double Loss { get; set; }

    public double DelaySecondsMax { get; set; } = 0.05;

    public void After(double seconds, Action action) =>
        _events.Enqueue(action, (Now + TimeSpan.FromSeconds(seconds), _order++));

    public void Send(JoinWriter from, JoinWriter to, JoinPort port, Action arrive)
    {
        if (Blocks.Contains((from, to, port)) || random.NextDouble() < Loss) return;
        After(random.NextDouble() * DelaySecondsMax, () => to.Run(arrive));
    }

    public void Pass(double seconds)
    {
        var until = Now + TimeSpan.FromSeconds(seconds);
        while (_events.TryPeek(out _, out var next) && next.Due <= until)
        {
            MoveTo(next.Due);
            _events.Dequeue()();
        }

        MoveTo(until);
    }

    private void MoveTo(TimeSpan moment)
    {
        Time.Advance(moment - Now);
        Now = moment;
    }
}
