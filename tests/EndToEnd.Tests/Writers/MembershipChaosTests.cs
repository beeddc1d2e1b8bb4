using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Three writers under rounds of link flaps, one-way blocks, pauses and kills. Each round is written to
/// <c>TestResults/membership.csv</c>.</summary>
[Needs(Need.Namespaces)]
public sealed class MembershipChaosTests(ITestOutputHelper output) : IDisposable
{
    private const int RoundsMin = 3;

    private static readonly TimeSpan RecoveryMax = TimeSpan.FromSeconds(90);

    /// <summary>A cluster counts as recovered only if it lasts: Akka acts on a fault up to 17 s after it began.
    /// </summary>
    private static readonly TimeSpan StableFor = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Duration =
        TimeSpan.FromSeconds(ReadNumber("WEIR_MEMBERSHIP_SECONDS") ?? (TrialFleet.IsLong ? 10 * 60 : 0));

    private readonly WebhookSink _receiver = new();
    private readonly List<string> _revokedTokens = [];

    public void Dispose() => _receiver.Dispose();

    [Fact]
    public Task After_any_faults_there_is_one_cluster_and_no_alert_revocation_or_line_is_lost() =>
        TrialFleet.TryAsync(output, RunRoundsAsync);

    private static int? ReadNumber(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private async Task RunRoundsAsync(TrialFleet fleet)
    {
        var seed = ReadNumber("WEIR_MEMBERSHIP_SEED") ?? Random.Shared.Next();
        fleet.Say($"seed {seed}");
        var random = new Random(seed);
        await StartAsync(fleet);
        var results = Directory.CreateDirectory(Path.Combine(Repository.Root, "TestResults"));
        await using var file = new StreamWriter($"{results.FullName}/membership.csv") { AutoFlush = true };
        await file.WriteLineAsync("seed,round,recovery_seconds,notifications,lines,faults");

        List<TimeSpan> recoveries = [];
        var began = Stopwatch.GetTimestamp();
        for (var round = 1; round <= RoundsMin || Stopwatch.GetElapsedTime(began) < Duration; round++)
        {
            var faults = new MembershipFaults(fleet, round, random.Next(int.MaxValue - 2));
            var recovery = await RunRoundAsync(fleet, faults, round, random);
            recoveries.Add(recovery);
            await file.WriteLineAsync(FormattableString.Invariant(
                $"{seed},{round},{recovery.TotalSeconds:0.0},{_receiver.Calls.Count},{fleet.Lines.Count},")
                + $"\"{faults.Description}\"");
            await ExpectNothingLostAsync(fleet);
        }

        fleet.Say($"{recoveries.Count} rounds; the slowest recovery took {recoveries.Max().TotalSeconds:0.0} s");
        await Eventually.SeeAsync("the end of all bursts", () => Task.FromResult(string.Join(' ', ListUnresolved())),
            unresolved => !unresolved.Contains("Burst", StringComparison.Ordinal));
        Assert.Contains("firing Burst", _receiver.Events);

        // A short run shares its machine with other tests, so only a timed run judges the time.
        if (Duration > TimeSpan.Zero) Assert.InRange(recoveries.Max(), TimeSpan.Zero, RecoveryMax);
    }

    /// <summary>The host h0 writes all the time, h1 writes bursts that fire alerts, and h2 gets revoked.</summary>
    private async Task StartAsync(TrialFleet fleet)
    {
        await File.WriteAllTextAsync($"{fleet.Folder}/rules.yaml", """
            groups:
              - rules:
                  - {alert: Burst, expr: 'sum(count_over_time({host="h1"} [20s])) > 0'}
            """);
        await fleet.GrowAsync(writers: 3, hosts: 3);
        foreach (var writer in fleet.Writers)
        {
            writer.Machine.LetOut(_receiver.Port);
            // By default, the messages about an alert that fires in each round would wait for up to five minutes.
            writer.Configuration += $$"""
                alerting {
                  rule_files   = ["{{fleet.Folder}}/rules.yaml"]
                  problems_for = "5s"
                  receiver {
                    name           = "ops"
                    type           = "webhook"
                    url            = "{{_receiver.Url}}"
                    group_interval = "5s"
                  }
                }

                """;
        }

        await fleet.StartAsync(writers: 3, hosts: 3);
        await RecoverAsync(fleet, stableFor: TimeSpan.Zero);
    }

    /// <returns>The time from the end of the last fault to one cluster with one evaluator.</returns>
    private async Task<TimeSpan> RunRoundAsync(TrialFleet fleet, MembershipFaults faults, int round, Random random)
    {
        fleet.Say($"round {round}");
        var token = (await faults.Spared.ClusterAsync("token", "--operator", $"--name=round{round}")).Expect(0);
        var striking = faults.StrikeAsync();
        var recovering = RecoverAfterAsync();
        var writing = fleet.Lines.WriteDuringAsync(fleet.Hosts[..1], recovering);

        foreach (var tenant in FleetLines.Tenants)
        {
            await Task.WhenAny(striking, Task.Delay(random.Next(6000)));
            fleet.Lines.Write("h1", 1, tenant);
        }

        (await faults.Spared.AskAsync("cluster", "tokens", "revoke", $"round{round}")).Expect(0);
        _revokedTokens.Add(token);
        if (round == 1) (await faults.Spared.AskAsync("cluster", "revoke", "h2")).Expect(0);
        await writing;
        return await recovering;

        async Task<TimeSpan> RecoverAfterAsync()
        {
            await striking;
            fleet.Say("the faults have ended");
            return await RecoverAsync(fleet, StableFor);
        }
    }

    private static async Task<TimeSpan> RecoverAsync(TrialFleet fleet, TimeSpan stableFor)
    {
        var began = Stopwatch.GetTimestamp();
        var state = "";
        var since = TimeSpan.Zero;
        await Eventually.SeeAsync("one cluster with one evaluator", async () =>
        {
            var views = (await Task.WhenAll(fleet.Writers.Select(ReadViewAsync))).Distinct().ToList();
            var seen = string.Join(" | ", views);
            if (seen != state) since = Stopwatch.GetElapsedTime(began);
            state = seen;
            return (IsOne: views is [{ IsWhole: true }], Seen: seen);
        }, result => result.IsOne && Stopwatch.GetElapsedTime(began) - since >= stableFor);
        fleet.Say($"recovered after {since.TotalSeconds:0.0} s: {state}");
        return since;
    }

    private static async Task<View> ReadViewAsync(FleetNode writer)
    {
        var cluster = await writer.GetAsync("/api/v1/cluster");
        var alerts = await writer.GetAsync("/api/v1/alerts");
        if (!cluster.IsOk || !alerts.IsOk) return new View(IsWhole: false, "not ready", "");
        var members = JsonNode.Parse(cluster.Text)!["writer_cluster"]!["members"]!.AsArray();
        var healthy = members.Where(member => $"{member!["status"]}" == "up" && (bool)member!["is_reachable"]!)
            .Select(member => $"{member!["address"]}").ToList();
        var evaluator = $"{JsonNode.Parse(alerts.Text)!["evaluator"]}";
        var isWhole = members.Count == 3 && healthy.Count == 3 && evaluator.Length > 0;
        return new View(isWhole, string.Join(' ', healthy), evaluator);
    }

    private async Task ExpectNothingLostAsync(TrialFleet fleet)
    {
        foreach (var writer in fleet.Writers)
            await writer.ShowsAsync("/api/v1/hosts", "name", "h2", "is_revoked", "true");
        await File.AppendAllTextAsync(fleet.Lines.PathOf("h2", "t0"), "h2 1 after the revocation\n");

        foreach (var writer in fleet.Writers)
        {
            foreach (var token in _revokedTokens)
                await Eventually.SeeAsync($"{writer.Name} rejects the token", () => AskAsync(writer, token), Rejects);
        }

        await Eventually.SeeAsync("each sent alert is still firing or resolved", async () =>
        {
            var listed = JsonNode.Parse((await fleet.Writers[0].GetAsync("/api/v1/alerts")).Text)!["alerts"]!.AsArray();
            var firing = listed.Where(alert => $"{alert!["state"]}" == "firing").Select(DescribeLabels);
            return (Forgotten: string.Join('\n', ListUnresolved().Except(firing)), Listed: listed.ToJsonString());
        }, seen => seen.Forgotten.Length == 0);

        await fleet.Lines.ArrivedAsync();
        foreach (var sink in fleet.Sinks)
        {
            fleet.Lines.Audit(sink);
            Assert.Equal(1, fleet.Lines.CountArrived(sink, "h2", "t0"));
        }
    }

    private static async Task<string> AskAsync(FleetNode writer, string token)
    {
        using var client = new HttpClient();
        client.DefaultRequestHeaders.Authorization = new("Bearer", token);
        using var answer = await client.GetAsync($"http://127.0.0.1:{writer.Port}/api/v1/hosts");
        return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
    }

    private static bool Rejects(string answer) =>
        answer.StartsWith("40", StringComparison.Ordinal) && answer.Contains("revoked", StringComparison.Ordinal);

    /// <returns>The labels of the alerts of which the receiver has last heard that they fire.</returns>
    private List<string> ListUnresolved() =>
    [
        .. _receiver.Calls.SelectMany(call => call.Json["alerts"]!.AsArray()).GroupBy(DescribeLabels)
            .Where(messages => $"{messages.Last()!["status"]}" == "firing").Select(messages => messages.Key),
    ];

    private static string DescribeLabels(JsonNode? alert) => string.Join(
        ',', alert!["labels"]!.AsObject().Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal));

    /// <summary>The cluster as one writer sees it.</summary>
    /// <param name="Members">Those that are up and reachable, the oldest first.</param>
    private sealed record View(bool IsWhole, string Members, string Evaluator);
}
