using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Bad and good changes on one fleet. The host h0 logs constant noise and bursts of real lines, and h1 is
/// quiet.</summary>
[Needs(Need.Namespaces)]
public sealed class RolloutOutcomeTests(ITestOutputHelper output)
{
    private const string Stage = "stage.tenant { label = \"tenant\" }";
    private const string Write = "loki.write \"default\" {";
    private const string Forward = "\nforward_to = [loki.process.tenants.receiver]\n}\n";
    private const string Typo = "stage.tenant { value = \"shpo\" }";

    /// <summary>With <c>--yes</c>, the canary's trial has to find the mistake. It ends at the first evidence.</summary>
    private static readonly (string Old, string New, string Flags, string[] Says)[] BadChanges =
    [
        ("-t0.log", "-t0.lgo", "--trial=20s", ["h0-t0.lgo", "nothing was applied"]),
        (Stage, Typo, "--trial=20s", ["\"shpo\"", "nothing was applied"]),
        ("default", "defualt", "--trial=20s", ["loki.write.defualt"]),
        (Stage, "stage.drop { expression = \".\" }", "--trial=2s", ["drop_stage", "nothing was applied"]),
        (Stage, Typo, "--trial=20s --yes", ["revision.undeliverable"]),
        (Stage, Typo, "--trial=20s --yes", ["revision.undeliverable"]), // the held lane exists by now
        ("version =", "a = \"1\", b = \"2\", c = \"3\", d =", "--trial=20s", ["revision.dead_letters"]),
        (Write, "loki.source.api \"in\" {\nhttp {\nlisten_address = \"127.0.0.1\"\nlisten_port = PORT\n}" + Forward
            + Write, "--trial=2s", ["revision.unhealthy"]),
    ];

    /// <summary>Each adds to the previous ones.</summary>
    private static readonly (string Old, string New, Func<Arrival, bool>? Shows)[] GoodChanges =
    [
        (Stage, Stage + "\nstage.drop { expression = \"noise\" }", null),
        ("version =", "zone = \"ROUND\", version =", one => one.Stream.Contains("zone=", StringComparison.Ordinal)),
        (Write, "loki.source.file \"ROUND\" {\ntargets = [{ __path__ = \"EXTRA\", tenant = \"t0\" }]" + Forward + Write,
            one => one.Line == "extra 0"),
        ("\"t2\"", "\"ROUND\"", one => one.Tenant == "normal"),
    ];

    [Fact]
    [Trait("Kind", "Wording")]
    public Task Bad_changes_stop_at_the_canary_and_good_ones_complete() =>
        TrialFleet.TryAsync(output, RunUnderLoadAsync);

    private static async Task RunUnderLoadAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 2);
        var tenants = string.Concat(
            FleetLines.Tenants.Concat(["shop", "normal", "outage"]).Select(id => $"tenant {{ id = \"{id}\" }}\n"));
        fleet.Writers[0].Configuration =
            fleet.Writers[0].Configuration.Replace("basic_auth", tenants + "basic_auth", StringComparison.Ordinal);
        fleet.Sinks[0].Rules = new LokiRules(TimeProvider.System) { LabelsMax = (6, 1024, 2048) };
        await File.WriteAllTextAsync(Path.Combine(fleet.Folder, "extra.log"), "extra 0\n");
        await fleet.StartManagedAsync(writers: 1, hosts: 2);

        var changing = ChangeAsync(fleet);
        for (var tick = 0; await Task.WhenAny(changing, Task.Delay(100)) != changing; tick++)
        {
            await File.AppendAllTextAsync(fleet.Lines.PathOf("h0", "t0"), $"noise {tick}\n");
            if (tick % 22 == 0) fleet.Lines.Write("h0", 20);
        }

        await changing;
    }

    private static async Task ChangeAsync(TrialFleet fleet)
    {
        var (writer, text, printed) = (fleet.Writers[0], fleet.Describe("one"), "");
        foreach (var (old, next, flags, says) in BadChanges)
        {
            var result = await ApplyAsync(text.Replace(old, next, StringComparison.Ordinal), $"{flags} --canary=h0");
            fleet.Say(result.Expect(1, says) + result.Errors);
            Assert.DoesNotContain("revision loaded", fleet.Hosts[1].Log);
            printed += result.Expect(1);
        }

        var lane = Regex.Match(printed, @"`weir lanes move (\S+) --tenant ID\b").Groups[1].Value;
        var moved = (await writer.AskAsync("lanes", "move", lane, "--tenant", "shop", "--yes")).Expect(0);

        foreach (var (old, next, shows) in GoodChanges)
        {
            text = text.Replace(old, next, StringComparison.Ordinal);
            var result = await ApplyAsync(text, $"--trial={(shows is null ? 5 : 1)}s --canary=h0,h1");
            fleet.Say(result.Expect(0, "2 current", "complete"));
            if (shows is not null) await fleet.Sinks[0].WaitAsync(all => all.Any(shows), Eventually.Patience, next);
        }

        // All four again, with another rule, label value, source and tenant.
        await Task.WhenAll(fleet.Sinks.Select(sink => sink.LeaveAsync()));
        text = text.Replace("\"noise\"", "\"noise|debug\"", StringComparison.Ordinal);
        fleet.Say((await ApplyAsync(text, "--trial=4s --canary=h0,h1", "outage")).Expect(0, "2 current", "complete"));
        await fleet.Sinks[0].ReturnAsync();
        await fleet.Sinks[0].WaitAsync(all => all.Any(one => one.Tenant == "outage"), Eventually.Patience, "outage");
        foreach (var held in fleet.Sinks.Select(sink => sink.Arrivals.Where(one => one.Tenant == "shop").ToList()))
        {
            Assert.NotEmpty(held);
            Assert.Contains($"moved {held.Count} ", moved);
            Assert.Distinct(held.Select(one => (one.Stream, one.Line)));
        }

        Task<CommandResult> ApplyAsync(string file, string flags, string round = "normal") => writer.AskAsync(
        [
            "config", "apply",
            fleet.WriteFolder(file.Replace("ROUND", round, StringComparison.Ordinal)
                .Replace("PORT", $"{fleet.Hosts[0].Port}", StringComparison.Ordinal)
                .Replace("EXTRA", Path.Combine(fleet.Folder, "extra.log"), StringComparison.Ordinal)),
            .. flags.Split(' '),
        ]);
    }
}
