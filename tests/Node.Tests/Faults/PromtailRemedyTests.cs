using System.Text.RegularExpressions;
using Weir.Node.Operate.Search;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>A node that runs a Promtail file can follow its remedies as they are printed.</summary>
[Trait("Kind", "Wording")]
public sealed partial class PromtailRemedyTests : FaultTrial
{
    private string LogPath => Path.Combine(Folder.FullName, "it's.log");

    [Fact]
    public async Task Lines_that_are_too_far_behind_arrive_after_removing_the_printed_comment()
    {
        var rules = new LokiRules(Time);
        var stored = 0;
        var stream = $$"""{filename="{{LogPath}}", job="app"}""";
        rules.Take([new("", stream, UnixNanoseconds.Of(Time.GetUtcNow()), "of another host")], 0, _ => { });
        Loki = new((push, _) => new(rules.Take(push.Entries, 0, _ => Interlocked.Increment(ref stored))));
        await File.WriteAllLinesAsync(LogPath, [$"{Time.GetUtcNow().AddHours(-2).ToUnixTimeSeconds()}"]);
        var file = Configure("- regex: {expression: '(?P<t>.*)'}\n- timestamp: {source: t, format: Unix}");
        const string Comment = "# weir: time_sharding: false";
        await StartAsync($"{file}\n{Comment}");
        await ExpectProblemsAsync("rejected.too_far_behind");
        Assert.DoesNotMatch(AlloySetting(), $"{Output} {string.Join(' ', Faults)}");

        Assert.Contains(Comment, $"{Output}");
        await ReloadAsync(file);
        Assert.Equal(0, await AskAsync("deadletters", "resend", "--all"));

        await UntilAsync("the late line", () => Volatile.Read(ref stored) == 1);
    }

    [Fact]
    public async Task The_printed_stage_limits_a_storm()
    {
        var isThrottling = false;
        Step = TimeSpan.FromMilliseconds(100);
        Loki = new((_, _) => new(ScriptedPushClient.Status(Volatile.Read(ref isThrottling) ? 429 : 204)));
        await File.WriteAllLinesAsync(LogPath, ["started"]);
        await StartAsync(Configure(""));
        await ExpectLineAsync("started");
        Volatile.Write(ref isThrottling, true);
        await File.AppendAllLinesAsync(LogPath, Enumerable.Repeat(new string('x', 4000), 3000));
        await UntilAsync("the stage", async () => await AskAsync("status") >= 0 && Stage().IsMatch($"{Output}"));
        Assert.DoesNotMatch(@"stage\.|loki\.process", Output.ToString());

        await ReloadAsync(Configure(Stage().Match(Output.ToString()).Value));
        await File.AppendAllLinesAsync(LogPath, Enumerable.Repeat("again", 5000));

        await ExpectDropsAsync("ratelimit");
        Volatile.Write(ref isThrottling, false);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.01)]
    public async Task The_stage_for_a_pattern_drops_its_lines(double keep)
    {
        var stage = new ReductionStage("1f", """^it's "\d+": \{""", keep);
        await File.WriteAllLinesAsync(LogPath, [.. Enumerable.Repeat("""it's "7": {""", 50), "another"]);

        await StartAsync(Configure(stage.ToPromtail()));

        await ExpectLineAsync("another");
        await ExpectDropsAsync(stage.Reason);
    }

    private Task ExpectDropsAsync(string reason) => UntilAsync(
        "lines that the stage drops",
        async () => await AskAsync("ledger", "--json") == 0 && $"{Output}".Contains(reason));

    private string Configure(string stages) => $$$"""
        positions: {filename: {{{Folder}}}/positions.yaml}
        clients: [{url: "http://127.0.0.1:1/push"}]
        scrape_configs:
          - job_name: app
            static_configs: [{labels: {job: app, __path__: "{{{LogPath}}}"}}]
            pipeline_stages:
              {{{stages.ReplaceLineEndings("\n      ")}}}
        """;

    [GeneratedRegex(@" *- match:.*?drop: true\}", RegexOptions.Singleline)]
    private static partial Regex Stage();

    [GeneratedRegex(@"\bstage\.\w|\b(loki|local)\.(?!write\.)\w|\w = |endpoint block|reconcile|remote_timeout"
        + "|cardinality_guard|max_tenants|tenant_label|forward_to|batch_size|batch_wait|min_shards|backlog block")]
    private static partial Regex AlloySetting();
}
