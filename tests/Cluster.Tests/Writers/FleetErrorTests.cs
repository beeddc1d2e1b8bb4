using System.Text.Json.Nodes;
using Weir.Cluster.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.Cluster.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class FleetErrorTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Trace =
    [
        "2026-01-02 10:00:00,123 ERROR Payment failed", "java.io.IOException: full", "\tat shop.Pay.run(Pay.java:1)",
        "2026-01-02 10:00:00,124 INFO Served",
    ];

    private readonly WebhookSink _receiver = new();

    public void Dispose() => _receiver.Dispose();

    [Fact, Needs(Need.Faketime)]
    public Task A_new_exception_on_two_hosts_is_one_message_and_the_next_evaluator_knows_every_kind() =>
        TrialFleet.TryAsync(output, FailOverAsync);

    /// <summary>Errors that differ in a word, because numbers make no kind.</summary>
    private static IEnumerable<string> CreateErrors(int count) => Enumerable.Range(0, count).Select(i =>
        $"level=error msg=\"cannot {string.Concat($"{i}".Select(digit => (char)(digit - '0' + 'k')))}ing\"");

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

    private async Task FailOverAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 2, hosts: 2);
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
