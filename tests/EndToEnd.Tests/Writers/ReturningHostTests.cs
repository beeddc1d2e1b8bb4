using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Managed hosts that start after a rollout, with lines that they have not read yet.</summary>
[Needs(Need.Namespaces)]
public sealed class ReturningHostTests(ITestOutputHelper output)
{
    private const string Mask = "stage.replace {\n expression = \"(request)\"\n replace = \"masked\"\n}";
    private const string NoWriter = "no writer has named";

    [Fact]
    public Task A_returning_and_a_new_host_read_only_with_the_revision() => TrialFleet.TryAsync(output, async fleet =>
    {
        var returning = await StartAndStopHostAsync(fleet);
        var earlier = fleet.Sinks[0].Count;
        // The source changes too, so the batches that it has read with its old labels must not be sent.
        var text = AddStage(fleet, Mask).Replace("host = ", "site = \"b\", host = ", StringComparison.Ordinal);
        (await fleet.ApplyAsync(text, "1s")).Expect(0, "complete");
        var added = await fleet.AddGuestAsync("h1");
        fleet.Hosts.Add(added);
        added.Manage();
        foreach (var host in fleet.Hosts) fleet.Lines.Write(host.Name, 5000);

        await returning.StartAsync();
        await added.JoinAsync(fleet.HostToken);

        await fleet.ExpectEachLineOnceAsync();
        Assert.DoesNotContain(fleet.Sinks[0].Arrivals.Skip(earlier), arrival =>
            !arrival.Line.Contains("masked", StringComparison.Ordinal)
            || !arrival.Stream.Contains("site=", StringComparison.Ordinal));
    });

    [Fact]
    public Task A_returning_host_declines_a_revision_that_drops_its_waiting_lines() =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            var host = await StartAndStopHostAsync(fleet);
            (await fleet.ApplyAsync(AddStage(fleet, "stage.drop { expression = \"request\" }"), "5s")).Expect(0);
            fleet.Lines.Write(host.Name, 100);

            await host.StartAsync();

            await fleet.Writers[0].SeeHostsAsync("declined", 1);
            await fleet.Lines.ArrivedOnceAsync();
        });

    [Fact]
    public Task A_returning_host_reads_on_for_its_plan_if_the_revision_drops_its_first_lines() =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            var host = await StartAndStopHostAsync(fleet);
            var earlier = fleet.Sinks[0].Count;
            var text = AddStage(fleet, $"stage.drop {{ expression = \"^h0 [0-9]{{1,4}} \" }}\n{Mask}");
            (await fleet.ApplyAsync(text, "1m")).Expect(0);
            fleet.Lines.Write(host.Name, 10_100, "t0");

            await host.StartAsync();

            await fleet.Lines.ArrivedAsync(tenant: "t0");
            var arrivals = fleet.Sinks[0].Arrivals.Skip(earlier).ToList();
            Assert.Equal(Enumerable.Range(10_000, 101).Select(i => $"h0 {i} the masked is served"),
                arrivals.Select(arrival => arrival.Line));
        });

    [Fact]
    public Task A_current_host_is_released_by_a_writer_and_at_once_if_all_are_down() =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            var host = await StartAndStopHostAsync(fleet);
            await host.StartAsync();
            await fleet.Lines.FlowAsync(host);
            Assert.DoesNotContain(NoWriter, host.Log);
            await host.StopAsync();
            await fleet.Writers[0].StopAsync();
            fleet.Lines.Write(host.Name, 10);

            await host.StartAsync();

            await host.Process.SaidAsync("all writers are down");
            await fleet.Lines.PassedOnAsync(host);
            await fleet.Writers[0].StartAsync();
            await fleet.Lines.ArrivedOnceAsync();
        });

    [Fact]
    public Task The_status_names_a_host_until_its_lines_from_before_the_rollout_are_delivered() =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            await fleet.StartManagedAsync(writers: 1, hosts: 2);
            var writer = fleet.Writers[0];
            foreach (var sink in fleet.Sinks) await sink.LeaveAsync();
            fleet.Lines.Write("h1", 10);
            await fleet.Hosts[1].MetricAsync("weir_lane_oldest_age_seconds", seconds => seconds >= 2);

            (await fleet.ApplyAsync(AddStage(fleet, Mask))).Expect(0);

            await SeeEarlierLinesAsync(writer, "h1");
            fleet.Say((await writer.AskAsync("config", "status"))
                .Expect(0, "holds lines from before the rollout", "still wait on 1 host"));
            foreach (var sink in fleet.Sinks) await sink.ReturnAsync();
            await SeeEarlierLinesAsync(writer, "");
        });

    private static Task SeeEarlierLinesAsync(FleetNode writer, string hosts) => Eventually.SeeAsync(
        $"earlier lines on \"{hosts}\"", () => writer.GetAsync("/api/v1/config"),
        answer => hosts == string.Join(' ', JsonNode.Parse(answer.Text)!["hosts"]!.AsArray()
            .Where(host => (bool?)host!["holds_earlier_lines"] == true).Select(host => host!["name"])));

    private static async Task<FleetNode> StartAndStopHostAsync(TrialFleet fleet)
    {
        await fleet.StartManagedAsync(writers: 1, hosts: 1);
        await fleet.Hosts[0].StopAsync();
        return fleet.Hosts[0];
    }

    private static string AddStage(TrialFleet fleet, string stage) =>
        fleet.Describe("one").Replace("stage.tenant", $"{stage}\nstage.tenant", StringComparison.Ordinal);
}
