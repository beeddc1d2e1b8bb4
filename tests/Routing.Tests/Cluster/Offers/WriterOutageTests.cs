namespace Weir.Routing.Tests.Cluster.Offers;

public sealed class WriterOutageTests
{
    [Theory]
    [InlineData(1, "link.unreachable")]
    [InlineData(2, "link.no_owner")]
    [Provokes("link.unreachable", "link.no_owner")]
    public void A_host_whose_writer_has_died_says_what_it_waits_for(int writers, string code)
    {
        var (fleet, pushing) = (new OfferFleet(seed: 1, hosts: 1, writers), "");
        fleet.Connect = writer =>
        [
            DeliveryFixture.Endpoint(new ScriptedPushClient(async (_, cancel) =>
            {
                pushing = writer;
                await Task.Delay(TimeSpan.FromSeconds(1), fleet.Time, cancel);
                return ScriptedPushClient.Accepted;
            })),
        ];

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(1);
            await fleet.UntilAsync(() => pushing.Length > 0);
            fleet.Writers.Single(writer => writer.Id == pushing).Kill();
            fleet.Network.Reset(pushing);
            if (writers > 1) fleet.Agree();
            await fleet.WaitAsync(10);

            Assert.Equal(code, fleet.Hosts[0].LaneOf("").Fault?.Code);
        });
    }
}
