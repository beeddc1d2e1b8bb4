using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers.Paths;

[Needs(Need.Namespaces, Need.FormerRelease)]
public sealed class EndpointPathTests(ITestOutputHelper output)
{
    [Fact]
    public Task Lanes_leave_a_writer_that_cannot_reach_an_endpoint() => TrialFleet.TryAsync(output, RerouteAsync);

    /// <summary>Each writer loses another endpoint, so each host has lanes that must move, whoever owns them.</summary>
    private static async Task RerouteAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 2);
        var (first, second) = (fleet.Writers[0], fleet.Writers[1]);
        fleet.Hosts[1].Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        await fleet.StartAsync(writers: 2, hosts: 2);

        await first.Machine.DropAsync($"tcp dport {fleet.Sinks[0].PushUrl.Port}");
        await second.Machine.DropAsync($"tcp dport {fleet.Sinks[1].PushUrl.Port}");
        var check = first.ChecksAsync(1, first, second);
        fleet.Say($"rerouted after {await fleet.Lines.FlowAsync(fleet.Hosts)}");
        await first.ReportsAsync("fleet.rerouted");
        await check;
        await fleet.Lines.ArrivedOnceAsync();

        await second.StopAsync();
        var before = fleet.Lines.Count;
        fleet.Lines.Write("h0", 1);
        await Eventually.SeeAsync("the other endpoint", () => Task.FromResult(fleet.Sinks[1].Count), n => n > before);
        await first.ReportsAsync("endpoint.timeout");
        Assert.Equal(before, fleet.Sinks[0].Count);
    }
}
