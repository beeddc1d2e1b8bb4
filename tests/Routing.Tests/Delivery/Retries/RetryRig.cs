using System.Text;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Delivery.Pushing;
using Weir.Routing.Tests.Delivery.Storms;

namespace Weir.Routing.Tests.Delivery.Retries;

/// <summary>Hosts, standalone or behind writers, and a Loki whose limits a test changes. It runs in virtual
/// time.</summary>
internal sealed class RetryRig
{
    public const int LineBytesMax = 1000;

    private int _written;

    public RetryRig(int writers, bool canRead = true, int hosts = 1, int seed = 1)
    {
        Fleet = new StormFleet(writers, hosts, endpoints: 0, seed);
        Loki = new StockLoki(Fleet.World.Time, new LokiRules(Fleet.World.Time)
        {
            LineBytesMax = LineBytesMax, Window = (TimeSpan.FromDays(7), TimeSpan.FromMinutes(10)),
        });
        Endpoint = Loki.CreateSettings(canRead) with { TimeSharding = true };
        Fleet.World.Connect = _ => [Endpoint];
        Fleet.World.Longest = TimeSpan.FromDays(2);
        foreach (var host in Fleet.Hosts) host.Threshold = 16 << 20;
    }

    public StormFleet Fleet { get; }

    public StockLoki Loki { get; }

    public EndpointSettings Endpoint { get; set; }

    public StormHost Host => Fleet.Host;

    public List<DeadLetter> Letters =>
        [.. Fleet.Hosts.SelectMany(host => host.Spool.DeadLetters).Select(stored => stored.Letter)];

    public int Streams => Loki.Held.DistinctBy(entry => entry.Stream).Count();

    public static PushAnswer Refused => new(PushOutcome.NotSent, 0, TimeSpan.Zero, "connection refused");

    public void Play(Func<Task> story)
    {
        Fleet.World.Play(async () =>
        {
            foreach (var host in Fleet.Hosts) host.Start();
            await story();
        });
        foreach (var host in Fleet.Hosts)
        {
            Assert.DoesNotContain(host.Log.Lines, line => line.Contains("faulted", StringComparison.Ordinal));
            Assert.Equal((host.Lines, 0), (host.Ledger.Read.Lines, host.Ledger.Difference));
        }
    }

    public Task WaitAsync(double seconds) => Fleet.World.WaitAsync(seconds);

    /// <summary>Writes a line that no other equals, in any of its pieces either.</summary>
    public string Write(string app, double minutesAgo = 0, int bytes = 0, StormHost? host = null)
    {
        var number = _written++;
        var text = new StringBuilder($"{app}:{number} ");
        while (text.Length < bytes) text.Append(FormattableString.Invariant($"{number}.{text.Length} "));
        (host ?? Host).Write(app, Loki.Ago(minutesAgo) + number * 100L, text.ToString());
        return text.ToString();
    }

    public void WriteStreams(string prefix, int count)
    {
        for (var i = 0; i < count; i++) Write($"{prefix}{i}");
    }

    /// <summary>Asserts that Loki has each line once, except those in dead letters.</summary>
    public void AssertDelivered(int deadLetters = 0)
    {
        var lines = _written - deadLetters;
        Assert.Equal((lines, lines), (Loki.Held.Count, Loki.Distinct));
        Assert.Equal((lines, deadLetters), (Host.Ledger.Delivered.Lines, Host.Ledger.DeadLetters.Lines));
        Assert.Empty(Host.Delivery.DeadLetters.ListFaults());
    }
}
