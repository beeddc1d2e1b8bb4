using System.Globalization;
using Xunit.Abstractions;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>A host with a backlog behind a slow uplink, in virtual time. Its lines do not compress, and the endpoint
/// cannot be asked, so every repeated push would show as a duplicate.</summary>
[Trait("Kind", "Slow")]
public sealed class SlowLinkTests(ITestOutputHelper output)
{
    private const int LineBytes = 1000;
    private const int Slow = 30_000;

    private readonly List<(string Tenant, int Line)> _stored = [];
    private double _pushSeconds = 0.15;

    [Theory]
    [InlineData(Slow, 1, 20, 0.15)]
    [InlineData(Slow, 4, 20, 0.15)]
    [InlineData(Slow, 12, 20, 6)] // heartbeats pass the uploads of other lanes
    [InlineData(Slow, 1, 300, 0.15)]
    [InlineData(Slow, 4, 700, 0.15)]
    [InlineData(8_000, 4, 100, 0.15)]
    [InlineData(100_000, 1, 20, 0.15)]
    public void A_backlog_uses_most_of_the_bandwidth_and_nothing_is_uploaded_twice(
        int bandwidth, int tenants, int latencyMs, double pushSeconds)
    {
        var fleet = CreateFleet(bandwidth);
        (fleet.Network.Latency, _pushSeconds) = (TimeSpan.FromMilliseconds(latencyMs), pushSeconds);

        fleet.Play(async () => Assert.InRange(await DeliverAsync(fleet, tenants, 3600) / bandwidth, 0.8, 1));

        AssertEachOnceInOrder(fleet);
        Assert.Equal(CountFinishedOffers(fleet), fleet.Network.Transcript!.Count(one => one.Said.Demands));
    }

    [Fact]
    public void The_proposals_of_many_lanes_do_not_congest_the_link_after_an_outage()
    {
        const int tenants = 1000, fragments = 8;
        var fleet = CreateFleet(Slow);

        fleet.Play(async () =>
        {
            for (var i = 0; i < fragments; i++)
            {
                for (var tenant = 0; tenant < tenants; tenant++) fleet.Hosts[0].Write(1, $"t{tenant}");
                await fleet.WaitAsync(2);
            }

            var bytes = fleet.Hosts[0].Spool.Fragments.Sum(fragment => fragment.Body.Length);
            fleet.Hosts[0].Learn(fleet.Directory);
            await fleet.WaitAsync(bytes / (0.8 * Slow));
            Assert.Equal(tenants * fragments, _stored.Count);
        }, isKnown: false);

        AssertEachOnceInOrder(fleet);
    }

    [Fact]
    public void Unanswered_proposals_to_a_frozen_writer_delay_the_other_lanes_for_one_timeout_only()
    {
        var fleet = CreateFleet(100_000_000, writers: 2);

        fleet.Play(async () =>
        {
            await DeliverAsync(fleet, tenants: 600, lines: 600);
            var frozen = fleet.Writers.Single(writer => writer.Intake.Owned.Count > 0);
            frozen.Process.Stop();
            fleet.Agree(except: frozen);
            for (var tenant = 0; tenant < 600; tenant++) fleet.Hosts[0].Write(1, $"t{tenant}");

            Assert.InRange((await fleet.DeliveredAsync()).TotalSeconds, 8, 15);
        });

        AssertEachOnceInOrder(fleet);
    }

    [Fact]
    public void A_fast_link_soon_needs_no_receipts()
    {
        var fleet = CreateFleet(100_000_000);

        fleet.Play(async () =>
        {
            await DeliverAsync(fleet, tenants: 1, lines: 3000);
            fleet.Network.Transcript!.Clear();
            await DeliverAsync(fleet, tenants: 1, lines: 3000);
        });

        Assert.DoesNotContain(fleet.Network.Transcript!, one => one.Said.Receipt);
    }

    [Theory]
    [InlineData(Slow, 0)]
    [InlineData(100_000, 600)]
    public void The_host_adapts_when_a_fast_link_becomes_slow(int bandwidth, int latencyMs)
    {
        var fleet = CreateFleet(100_000_000);

        fleet.Play(async () =>
        {
            await DeliverAsync(fleet, tenants: 4, lines: 4000);
            fleet.Network.Bandwidths["host0"] = bandwidth;
            fleet.Network.Latency = TimeSpan.FromMilliseconds(latencyMs);
            await DeliverAsync(fleet, tenants: 4, lines: 4000);

            Assert.InRange(await DeliverAsync(fleet, tenants: 4, lines: 8000) / bandwidth, 0.8, 1);
        });

        AssertEachOnceInOrder(fleet);
    }

    [Fact]
    public void An_upload_without_progress_times_out_and_goes_to_another_writer_without_waiting_for_a_lease()
    {
        var fleet = CreateFleet(Slow, writers: 2);

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(300);
            await fleet.WaitAsync(4);
            var frozen = fleet.Writers.Single(writer => writer.Intake.Context.Budget.BytesHeld > 0);
            frozen.Process.Stop();
            fleet.Agree(except: frozen);

            Assert.InRange((await fleet.DeliveredAsync()).TotalSeconds, 8 + 10, 8 + 13);
        });

        AssertEachOnceInOrder(fleet);
    }

    [Fact]
    public void Offers_are_small_enough_for_a_slow_link_that_keeps_breaking()
    {
        var fleet = CreateFleet(Slow);

        fleet.Play(async () =>
        {
            await SpoolSmallFragmentsAsync(fleet);
            for (var breaks = 0; breaks < 10; breaks++)
            {
                await fleet.WaitAsync(15); // a full offer would take 35 s
                fleet.Network.Reset("host0");
            }
        }, isKnown: false);

        AssertEachOnceInOrder(fleet);
    }

    [Fact]
    public void An_offer_whose_outcome_is_lost_does_not_shrink_so_the_writer_recognizes_it()
    {
        var (fleet, outcomes) = (CreateFleet(Slow), 0);
        fleet.Network.Loses = said => said.Outcome is not null && ++outcomes == 2;

        fleet.Play(async () =>
        {
            await SpoolSmallFragmentsAsync(fleet);
            await fleet.DeliveredAsync();
        }, isKnown: false);

        AssertEachOnceInOrder(fleet);
    }

    [Theory]
    [InlineData("stand-in")]
    [InlineData("relay")]
    [InlineData("no receipts")]
    public void An_upload_of_half_a_minute_arrives(string through)
    {
        var fleet = CreateFleet(Slow, writers: 2);
        fleet.Addresses = ["writer0"];
        fleet.Network.HasReceipts = through != "no receipts";
        fleet.Network.Cut("host0", "writer1", TimeSpan.FromDays(1));

        fleet.Play(async () =>
        {
            foreach (var writer in fleet.Writers)
                writer.Believe(through switch { "stand-in" => [], "relay" => ["writer1"], _ => ["writer0"] });
            await DeliverAsync(fleet, tenants: 1, lines: 900);
        });

        AssertEachOnceInOrder(fleet);
        var demand = Assert.Single(fleet.Network.Transcript!, one => one is { Host: "host0", Said.Demands: true });
        Assert.Equal(through == "relay", demand.Said.IsRelayed);
        Assert.All(fleet.Writers, writer => Assert.Equal(0, writer.Intake.Context.Budget.BytesHeld));
    }

    [Fact]
    public void A_slow_upload_leaves_the_memory_of_its_endpoint_to_other_hosts()
    {
        var fleet = CreateFleet(Slow, hosts: 2);
        fleet.BudgetBytes = 2 << 20;

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(900);
            await fleet.WaitAsync(5);
            fleet.Hosts[1].Write(900);

            Assert.InRange((await fleet.UntilAsync(() => fleet.Hosts[1].IsDone)).TotalSeconds, 0, 3);
        });
    }

    private static int CountFinishedOffers(OfferFleet fleet) =>
        fleet.Network.Transcript!.Count(one => one.Said.Outcome?.Finished.Count > 0);

    private static async Task SpoolSmallFragmentsAsync(OfferFleet fleet)
    {
        for (var i = 0; i < 50; i++)
        {
            fleet.Hosts[0].Write(20);
            await fleet.WaitAsync(2);
        }

        fleet.Hosts[0].Learn(fleet.Directory);
    }

    /// <returns>Bytes of lines a second.</returns>
    private async Task<double> DeliverAsync(OfferFleet fleet, int tenants, int lines)
    {
        for (var tenant = 0; tenant < tenants; tenant++) fleet.Hosts[0].Write(lines / tenants, $"t{tenant}");
        var rate = lines * LineBytes / (await fleet.DeliveredAsync()).TotalSeconds;
        output.WriteLine($"{rate:N0} bytes/s");
        return rate;
    }

    private void AssertEachOnceInOrder(OfferFleet fleet)
    {
        Assert.Equal(Enumerable.Range(0, fleet.Hosts[0].Lines), _stored.Select(one => one.Line).Order());
        Assert.All(_stored.GroupBy(one => one.Tenant, one => one.Line), lines => Assert.Equal(lines.Order(), lines));
    }

    private OfferFleet CreateFleet(int bandwidth, int hosts = 1, int writers = 1)
    {
        var fleet = new OfferFleet(seed: 1, hosts, writers) { GatherMs = 100 };
        (fleet.Network.Transcript, fleet.Network.Bandwidths["host0"]) = ([], bandwidth);
        foreach (var host in fleet.Hosts) (host.LineBytesMin, host.HasRandomLines) = (LineBytes, true);
        fleet.Connect = _ =>
        [
            DeliveryFixture.Endpoint(new ScriptedPushClient(async (push, cancel) =>
            {
                await Task.Delay(TimeSpan.FromSeconds(_pushSeconds), fleet.Time, cancel);
                foreach (var entry in push.Entries)
                    _stored.Add((push.Tenant, int.Parse(entry.Line.Split(':', ' ')[1], CultureInfo.InvariantCulture)));
                return ScriptedPushClient.Accepted;
            })),
        ];
        return fleet;
    }
}
