using System.Text;
using Weir.Node.Watch.HostChecks;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Watch.HostChecks;

/// <summary>The steps are those of <see cref="SimulatedLife"/>. In addition, the container logs each step that begins
/// with <c>+</c> as a line without a level, and each that begins with <c>!</c> as an error.</summary>
public sealed class QuotedLineTests
{
    private const string Compose = "com.docker.compose.project=shop com.docker.compose.service=db";

    private static readonly SnappyEncoders Encoders = new();

    [Theory]
    [InlineData("start !routine stop destroy start=2 +cause die=1", "cause")]
    [InlineData("start !routine stop destroy 1 create=2 +cause start die=1", "cause")] // it logs before the event
    [InlineData("start !routine stop start +cause die=1", "cause")]
    [InlineData("start !old die=1 destroy start=2 +cause die=1", "cause")]
    [InlineData("start !routine stop destroy start=2 die=1", null)]
    [InlineData("start !first !cause +goodbye die=1", "ERROR cause")]
    [InlineData("start !routine 301 +cause die=1", "cause")]
    [InlineData("start !routine die=1 start +cause die=1 start +cause die=1 1 start +starting", "cause")]
    [InlineData("start die=1 start !cause die=1 start +starting die=1", "ERROR cause")] // its error is late
    [InlineData("start !routine stop destroy start=2 +ready health=unhealthy", "ready")]
    [InlineData("start 9 !cause +polling health=unhealthy", "ERROR cause")]
    public void A_finding_quotes_the_last_error_of_its_run_or_else_the_last_line(string steps, string? quoted)
    {
        var recent = new RecentFragments();

        var life = Play(steps, recent);

        Assert.Equal(quoted, Search(Assert.Single(life.ReadHistory()), recent));
    }

    [Fact]
    public void A_dead_container_does_not_quote_its_earlier_run()
    {
        var recent = new RecentFragments();

        var life = Play("start !earlier die=1 start +cause die=1", recent);

        var reading = ServiceJudge.CreateReading(life.FindOutage()!, life.Now, isConnected: true);
        Assert.Equal("cause", Search(reading, recent));
    }

    [Theory]
    [InlineData(9_999, false)]
    [InlineData(10_000, true)] // the pipeline has read a timestamp without a fraction
    [InlineData(10_200, false)]
    [InlineData(10_400, true)]
    [InlineData(20_999, true)]
    [InlineData(21_000, false)]
    public void A_run_without_a_known_end_lasts_until_a_second_after_its_failure(long lineMs, bool isOfRun)
    {
        var window = new QuoteWindow(new HostReading { RunStartedAt = 10_400, LastAt = 20_000 });
        var line = new Quote("line", lineMs * UnixNanoseconds.PerMillisecond, IsError: true);

        Assert.Equal(isOfRun, window.Choose(line, null) is not null);
    }

    private static SimulatedLife Play(string steps, RecentFragments recent)
    {
        var life = new SimulatedLife(Compose, "no");
        foreach (var step in steps.Split(' '))
        {
            var isLine = step[0] is '+' or '!';
            life.Play(isLine ? "0" : step);
            if (isLine) recent.Add(Encode(step[0] == '!' ? $"ERROR {step[1..]}" : step[1..], life.Now));
            life.RestartWeir();
        }

        return life;
    }

    private static string? Search(HostReading reading, RecentFragments recent)
    {
        var search = new TraceSearch(reading, CancellationToken.None);
        Assert.Equal("container=a", search.Find(recent, store: null));
        return search.Quote?.Text;
    }

    private static Fragment Encode(string line, long atMs)
    {
        var entry = new byte[256];
        var timestamp = atMs * UnixNanoseconds.PerMillisecond;
        var entryLength = PushRequestWriter.WriteEntry(entry, timestamp, Encoding.UTF8.GetBytes(line), []);
        var header = new byte[256];
        var headerLength = PushRequestWriter.WriteStreamHeader(header, """{container="a"}"""u8, entryLength);
        byte[] push = [.. header[..headerLength], .. entry[..entryLength]];
        var facts = RequestParts.FactsOf(FragmentKind.LokiPush, push);
        return new Fragment(new("loki.write.default", "", 0), [], facts, Encoders.CompressToArray(push));
    }
}
