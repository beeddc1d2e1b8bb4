using System.Text;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class FleetErrorTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>Of <see cref="Known"/>, by the rules of the last release.</summary>
    private const int KnownFamilies = 3;

    private static readonly string[] Trace =
    [
        "2026-01-02 10:00:00,123 ERROR Payment failed", "java.io.IOException: full", "\tat shop.Pay.run(Pay.java:1)",
        "2026-01-02 10:00:00,124 INFO Served",
    ];

    /// <summary>Two kinds of one family, and two traces with a header on their first line.</summary>
    private static readonly string[] Known =
    [
        .. Trace, .. Trace.Select(line => line.Replace("full", "reset by peer", StringComparison.Ordinal)),
        "Jan  2 10:00:00 web shop[7]: java.lang.IllegalStateException: closed",
        "Jan  2 10:00:00 web shop[7]: #011at shop.Cart.add(Cart.java:2)",
        "2026-01-02 10:00:00,125 ERROR Job ended: Traceback (most recent call last):",
        "  File \"/app/job.py\", line 3, in run", "KeyError: 'total'", "2026-01-02 10:00:00,126 INFO Served",
    ];

    private readonly WebhookSink _receiver = new();

    public void Dispose() => _receiver.Dispose();

    [Fact, Needs(Need.Faketime)]
    public Task A_new_exception_on_two_hosts_is_one_message_and_the_next_evaluator_knows_every_kind() =>
        TrialFleet.TryAsync(output, FailOverAsync);

    [Fact, Needs(Need.Faketime, Need.FormerRelease)]
    public Task An_upgrade_node_by_node_announces_each_new_family_and_no_known_error() =>
        TrialFleet.TryAsync(output, UpgradeAsync);

    [Fact]
    public Task A_first_start_learns_the_errors_that_are_in_a_file_already() =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            // The rule races with the source, so one start proves little.
            for (var start = 0; start < 6; start++)
            {
                var node = await fleet.AddGuestAsync($"alone{start}");
                node.Configuration = fleet.DescribeFiles(node.Name) + fleet.DescribeEndpoints(fleet.Sinks);
                node.Variables.AddRange($"WEIR_NOTIFY_URL={_receiver.Url}", "WEIR_NOTIFY_ON=errors");
                await File.AppendAllLinesAsync(fleet.Lines.PathOf(node.Name, "t0"), CreateErrors(3));

                await node.StartAsync();

                await KnowsAsync(node, 3);
                await node.Process.KillAsync();
            }
        });

    /// <summary>Errors that differ in a word, because numbers make no kind.</summary>
    private static IEnumerable<string> CreateErrors(int count) => Enumerable.Range(0, count).Select(i =>
        $"level=error msg=\"cannot {string.Concat($"{i}".Select(digit => (char)(digit - '0' + 'k')))}ing\"");

    private static string GetId(string service, string error) =>
        ErrorKindId.Format(ErrorKindId.Of(service, ErrorFingerprint.Of(Encoding.UTF8.GetBytes(error), [])));

    private static void SetClock(TrialFleet fleet, string offset)
    {
        File.WriteAllText($"{fleet.Folder}/clock.new", offset);
        File.Move($"{fleet.Folder}/clock.new", $"{fleet.Folder}/clock", overwrite: true);
    }

    private static void Write(TrialFleet fleet, string[] lines)
    {
        foreach (var host in fleet.Hosts) File.AppendAllLines(fleet.Lines.PathOf(host.Name, "t0"), lines);
    }

    private static Task<string> KnowsAsync(FleetNode writer, int kinds) => Eventually.SeeAsync(
        $"{writer.Name} knows {kinds} kinds",
        async () => $"{JsonNode.Parse((await writer.GetAsync("/api/v1/alerts/rules")).Text)!["rules"]![0]!["values"]}",
        values => values.Contains($"\"value\": {kinds},", StringComparison.Ordinal));

    private async Task PrepareAsync(TrialFleet fleet, int writers)
    {
        await fleet.GrowAsync(writers, hosts: 2);
        SetClock(fleet, "+0");
        foreach (var node in fleet.Writers.Concat(fleet.Hosts))
        {
            node.Variables.AddRange(
                FleetNode.ClockOf("")[0], $"FAKETIME_TIMESTAMP_FILE={fleet.Folder}/clock", "FAKETIME_NO_CACHE=1",
                "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1");
        }

        foreach (var writer in fleet.Writers)
        {
            writer.Machine.LetOut(_receiver.Port);
            writer.Variables.AddRange(
                $"WEIR_NOTIFY_URL={_receiver.Url}", "WEIR_NOTIFY_TYPE=webhook", "WEIR_NOTIFY_ON=errors");
        }
    }

    private async Task UpgradeAsync(TrialFleet fleet)
    {
        await PrepareAsync(fleet, writers: 1);
        FleetNode[] nodes = [fleet.Hosts[0], fleet.Writers[0], fleet.Hosts[1]];
        var programs = nodes.ToDictionary(node => node, node => node.Program);
        foreach (var node in nodes) node.Program = Environment.GetEnvironmentVariable("WEIR_OLD")!;
        await fleet.StartAsync(writers: 1, hosts: 2);
        Write(fleet, Known);
        await KnowsAsync(fleet.Writers[0], KnownFamilies);

        var announced = 0;
        foreach (var node in nodes)
        {
            await node.StopAsync();
            node.Program = programs[node];
            await node.StartAsync();
            await RepeatAsync($"+{2 + announced}h");
        }

        await RepeatAsync("+40h");

        // A new error of each host follows the known ones, so its message shows that they were judged.
        async Task RepeatAsync(string offset)
        {
            SetClock(fleet, offset);
            foreach (var host in fleet.Hosts)
            {
                var error = CreateErrors(++announced).Last();
                await File.AppendAllLinesAsync(fleet.Lines.PathOf(host.Name, "t0"), [.. Known, error]);
            }

            await Eventually.SeeAsync(
                $"the messages at {offset}", () => Task.FromResult(_receiver.Calls.Count), count => count >= announced);
            var labels = _receiver.Calls.Select(call => JsonNode.Parse(call.Body)!["alerts"]![0]!["labels"]!).ToList();
            Assert.Equal(
                CreateErrors(announced).Select(error => GetId($"{labels[0]["service"]}", error)).Order(),
                labels.Select(one => $"{one["error_kind"]}").Order());
        }
    }

    private async Task FailOverAsync(TrialFleet fleet)
    {
        await PrepareAsync(fleet, writers: 2);
        await fleet.StartAsync(writers: 2, hosts: 2);
        // So many that they leave the snapshot for the file of kinds.
        Write(fleet, [.. CreateErrors(1200)]);
        await KnowsAsync(fleet.Writers[0], 1200);
        SetClock(fleet, "+2h");
        Write(fleet, Trace);
        await Eventually.SeeAsync("the message", () => Task.FromResult(_receiver.Calls.Count), count => count > 0);
        await KnowsAsync(fleet.Writers[1], 1201);

        await fleet.Writers[0].StopAsync();
        SetClock(fleet, "+4h");
        Write(fleet, [.. CreateErrors(1200), .. Trace, "level=error msg=\"the last one\""]);
        await KnowsAsync(fleet.Writers[1], 1202);
        await Eventually.SeeAsync("the last message", () => Task.FromResult(_receiver.Calls.Count), count => count > 1);

        Assert.Equal(["firing NewError", "firing NewError"], _receiver.Events);
        Assert.Single(Directory.GetFiles(fleet.Writers[1].Storage, "alert-kinds", SearchOption.AllDirectories));
    }
}
