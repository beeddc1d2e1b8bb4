using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>One of two endpoints stays dead while ten spool budgets pass, on a standalone node and in a
/// fleet.</summary>
[Needs(Need.Namespaces)]
public sealed class DeadEndpointTests(ITestOutputHelper output)
{
    // Of 1,000 incompressible bytes each, for a spool of 32 MiB.
    private const int Lines = 336_000;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task With_drop_oldest_the_healthy_endpoint_gets_every_line(bool isFleet) =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            await using var unrelated = await LokiSink.StartAsync();
            var (host, asked, census) = await StartAsync(fleet, isFleet, "drop_oldest", unrelated);

            await WriteAsync(fleet, "shared", Lines);
            await ArrivedAsync(census[0], Lines);

            await SaysAsync(asked, "loss.backlog_dropped");
            await fleet.Sinks[1].ReturnAsync();
            var (read, delivered) = await host.Process.BalanceAsync();
            Assert.Equal((Lines, Lines + census[1].Different), (read, delivered));
            Assert.InRange(census[1].Different, 1, isFleet ? 4000 : Lines / 10);
            (await asked.AskAsync("ledger")).Expect(0, "backlog_full");
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task With_block_an_unrelated_pipeline_gets_every_line(bool isFleet) =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            const int Shared = Lines / 8;
            await using var unrelated = await LokiSink.StartAsync();
            var (host, asked, census) = await StartAsync(fleet, isFleet, "block", unrelated);
            await WriteAsync(fleet, "shared", Shared);
            await SaysAsync(asked, "blocks loki.source.file.shared");

            await WriteAsync(fleet, "unrelated", Lines);
            await ArrivedAsync(census[2], Lines);

            await host.MetricAsync("weir_spool_healthy", healthy => healthy == 0);
            await fleet.Sinks[1].ReturnAsync();
            await ArrivedAsync(census[1], Shared);
            Assert.Equal((Lines + Shared, Lines + 2 * Shared), await host.Process.BalanceAsync());
        });

    [Fact]
    public Task A_paused_lane_drops_nothing_across_a_restart_of_its_host() => TrialFleet.TryAsync(output, async fleet =>
    {
        await using var unrelated = await LokiSink.StartAsync();
        var (host, writer, _) = await StartAsync(fleet, isFleet: true, "drop_oldest", unrelated);
        await WriteAsync(fleet, "shared", 1);
        var lane = $"{(await writer.ShowsAsync("lanes", "state", "retrying", "backlog_fragments", "1"))["id"]}";
        (await writer.AskAsync("lanes", "pause", lane)).Expect(0);
        await host.ShowsAsync("lanes", "state", "paused");
        await WriteAsync(fleet, "shared", Lines / 10);
        await SaysAsync(host, "blocks loki.source.file.shared");

        await host.Process.KillAsync();
        await host.StartAsync();

        await host.ShowsAsync("lanes", "state", "paused");
        await SaysAsync(host, "blocks loki.source.file.shared");
        Assert.DoesNotContain("backlog_full", (await host.GetAsync("/api/v1/ledger")).Text);
    });

    internal static async Task<string> SaysAsync(FleetNode node, string text) => await Eventually.SeeAsync(
        text, async () => (await node.GetAsync("/api/v1/overview")).Text, said => said.Contains(text));

    private static async Task ArrivedAsync(LineCensus census, int lines)
    {
        await Eventually.SeeAsync($"{lines} lines", () => Task.FromResult(census.Different), count => count == lines);
        Assert.Equal(0, census.Again);
    }

    private static Task WriteAsync(TrialFleet fleet, string name, int count)
    {
        var (random, noise) = (new Random(count), new byte[750]);
        return File.AppendAllLinesAsync($"{fleet.Folder}/{name}.log", Enumerable.Range(0, count).Select(number =>
        {
            random.NextBytes(noise);
            return $"{number} {Convert.ToBase64String(noise)}";
        }));
    }

    /// <param name="unrelated">The endpoint of the second pipeline.</param>
    private static async Task<(FleetNode Host, FleetNode Asked, LineCensus[] Census)> StartAsync(
        TrialFleet fleet, bool isFleet, string whenFull, LokiSink unrelated)
    {
        LokiSink[] sinks = [.. fleet.Sinks, unrelated];
        var host = await fleet.AddGuestAsync("host");
        var pusher = isFleet ? await fleet.AddWriterAsync() : host;
        foreach (var sink in isFleet ? [unrelated] : sinks) pusher.Machine.LetOut(sink.PushUrl.Port);
        await sinks[1].LeaveAsync();
        host.Configuration = "loki.write \"shared\" { }\nloki.write \"unrelated\" { }\n";
        pusher.Configuration = $$"""
            loki.write "shared" {
              endpoint { url = "{{sinks[0].PushUrl}}" }
              endpoint {
                url                = "{{sinks[1].PushUrl}}"
                max_backoff_period = "1s"
                backlog {
                  when_full = "{{whenFull}}"
                  max_bytes = "{{(isFleet && whenFull != "block" ? "2MiB" : "1GiB")}}"
                }
              }
            }
            loki.write "unrelated" {
              endpoint { url = "{{unrelated.PushUrl}}" }
            }

            """;
        foreach (var name in (string[])["shared", "unrelated"])
        {
            await WriteAsync(fleet, name, 0);
            host.Configuration += $$"""
                loki.source.file "{{name}}" {
                  targets    = [{ __path__ = "{{fleet.Folder}}/{{name}}.log" }]
                  forward_to = [loki.write.{{name}}.receiver]
                }

                """;
        }

        host.Flags.Add("--spool.max-bytes=32MiB");
        if (isFleet) await fleet.StartAsync(writers: 1, hosts: 0);
        await (isFleet ? host.JoinAsync(fleet.HostToken) : host.StartAsync());
        return (host, pusher, [.. sinks.Select(sink => sink.Census = new LineCensus(Lines))]);
    }
}
