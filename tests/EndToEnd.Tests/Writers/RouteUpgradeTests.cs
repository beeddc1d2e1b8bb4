using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Routes in a fleet that still has a host of the last release.</summary>
[Needs(Need.Namespaces, Need.FormerRelease)]
public sealed class RouteUpgradeTests(ITestOutputHelper output)
{
    [Fact]
    public Task A_reload_is_refused_and_after_a_restart_the_backlog_waits_until_the_host_has_divided_it() =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            await fleet.GrowAsync(writers: 1, hosts: 1);
            var (writer, host) = (fleet.Writers[0], fleet.Hosts[0]);
            host.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
            await fleet.StartAsync(writers: 1, hosts: 1);
            writer.Configuration = writer.Configuration
                .Replace("= \"e0\"", "= \"e0\"\nunmatched = true", StringComparison.Ordinal)
                .Replace("= \"e1\"", "= \"e1\"\nmatch = `{filename=~\".*t1.log\"}`", StringComparison.Ordinal);
            await writer.SaveConfigurationAsync();

            await writer.ShowsAsync("/api/v1/hosts", "name", "h0", "status", "alive");
            (await writer.AskAsync("reload")).Expect(1, "match needs an upgrade of h0");
            await host.StopAsync();
            (await writer.AskAsync("reload")).Expect(1, "match needs an upgrade of h0");

            await writer.StopAsync();
            await Task.WhenAll(writer.StartAsync(), host.StartAsync());
            fleet.Lines.Write(host.Name, 10);
            await fleet.Lines.PassedOnAsync(host);
            await FleetNode.RefusalAsync([writer], "writer", "route_unchecked", "has not checked its backlog");
            await host.StopAsync();
            Assert.All(fleet.Sinks, sink => Assert.Equal(3, sink.Count));

            host.Program = WeirProcess.Binary;
            await host.StartAsync();

            await fleet.Sinks[0].WaitAsync(23, Eventually.Patience);
            await fleet.Sinks[1].WaitAsync(13, Eventually.Patience);
            Assert.Equal((33, 36), await host.Process.BalanceAsync());
            Assert.Equal([23, 13], fleet.Sinks.Select(sink => sink.Count));
            Assert.DoesNotContain(fleet.Sinks[0].Arrivals.Skip(3), arrival => arrival.Tenant == "t1");
            Assert.All(fleet.Sinks[1].Arrivals.Skip(3), arrival => Assert.Equal("t1", arrival.Tenant));
        });
}
