using System.Text.RegularExpressions;
using Weir.Node.Operate.Patterns;
using Weir.Routing.Delivery.Lanes;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>One file of a job has a storm, and the endpoint throttles it.</summary>
[Trait("Kind", "Slow")]
public sealed partial class StormTests : FaultTrial
{
    private const int StormLines = 20_000;

    private readonly List<string> _stored = [];
    private volatile bool _isThrottling = true;

    private LaneStatus? Lane => Running.Delivery.Lanes.SingleOrDefault();

    [Fact]
    [Provokes("lane.storm")]
    [Trait("Kind", "Wording")]
    public async Task A_storm_is_named_and_its_remedies_work_as_printed()
    {
        await StartStormAsync();
        await UntilAsync("the note", async () => await AskAsync("status") == 0 && $"{Output}".Contains("[lane.storm]"));
        var status = Output.ToString();
        Assert.Equal(0, await CheckAsync());
        Assert.Equal(0, await AskAsync("lanes"));
        Assert.Contains($"varlogs on {Host} has", Output.ToString());

        Assert.Equal(0, await RunPrintedAsync(status, "patterns"));
        Assert.Contains("pool is exhausted", Output.ToString());
        Assert.DoesNotContain("payment", Output.ToString());
        await RunPrintedAsync(status, "patterns", "--tenant", "other", "--seconds", "1");
        Assert.DoesNotContain("pool is exhausted", Output.ToString());

        Assert.Equal(1, await RunPrintedAsync(status, "lanes discard"));
        Assert.Contains("loud's.log", Output.ToString());
        Assert.Equal(0, await RunPrintedAsync(status, "lanes discard", "--yes"));
        Assert.Contains($"{StormLines} entries", Output.ToString());
        _isThrottling = false;
        await UntilAsync("an empty lane", () => Lane!.BacklogFragments == 0);
        Assert.Equal((0, 1), (CountStored("attempt"), CountStored("payment")));

        Assert.Contains("at the end of loki.process.all:", status);
        await ReloadAsync(Configure(Stage().Match(status).Value));
        Append("loud's", "attempt", StormLines);
        Append("quiet", "payment", StormLines);
        await UntilAsync("the quiet lines", () => CountStored("payment") > StormLines && CountStored("attempt") > 0);
        await UntilAsync("lines that the stage drops",
            async () => await AskAsync("ledger", "--json") == 0 && $"{Output}".Contains("ratelimit"));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task The_problem_of_a_late_lane_names_the_storm_and_patterns_finds_it()
    {
        await StartStormAsync();
        Step = TimeSpan.FromSeconds(10);

        await UntilAsync("a problem", async () => await CheckAsync() == 1);

        Assert.Contains($"varlogs on {Host} has", Output.ToString());
        Assert.Contains("--streams", Output.ToString());
        Assert.Equal(0, await RunPrintedAsync($"`weir patterns -n 1 --addr {Admin.Address.Authority}`", "patterns"));
        Assert.Contains("pool is exhausted", Output.ToString());
        var lane = LanePauses.IdOf(Lane!.Lane);
        foreach (var selector in new[] { "", "varlogs", "{}", "{job=\"varlogs\"} |= \"x\"", "{job=\"other\"}" })
            Assert.Equal(1, await AskAsync("lanes", "discard", lane, "--streams", selector, "-y"));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task A_first_read_is_named_without_advice_to_drop_it()
    {
        await StartStormAsync(linesBeforeStart: StormLines);
        Step = TimeSpan.FromSeconds(10);

        await UntilAsync("a problem", async () => await CheckAsync() == 1);
        await AskAsync("status");

        Assert.Contains($"varlogs on {Host} has", Output.ToString());
        Assert.DoesNotMatch(@"lane\.storm|--streams|stage\.limit", Output.ToString());
    }

    private async Task StartStormAsync(int linesBeforeStart = 1)
    {
        Step = TimeSpan.FromMilliseconds(20);
        Loki = new ScriptedPushClient((push, _) =>
        {
            if (_isThrottling) return new(ScriptedPushClient.Status(429) with { RetryAfter = TimeSpan.FromSeconds(5) });
            lock (_stored) _stored.AddRange(push.Entries.Select(entry => entry.Line[..7]));
            return new(ScriptedPushClient.Accepted);
        });
        var line = "attempt failed, the pool is exhausted " + new string('x', 600);
        Append("loud's", line, linesBeforeStart);
        Append("quiet", "payment", 1);
        await StartAsync(Configure(""));
        await AwaitReadAsync();
        Append("loud's", line, StormLines - linesBeforeStart);
        await AwaitReadAsync();
        Step = TimeSpan.FromMilliseconds(200);
    }

    private async Task AwaitReadAsync()
    {
        var bytes = Folder.GetFiles("*.log").Sum(file => file.Length);
        await UntilAsync("the files to be read",
            () => Running.Delivery.Positions.List("loki.source.file.all").Sum(one => one.Offset) >= bytes);
    }

    private string Configure(string stage) => $$"""
        loki.source.file "all" {
          targets = [
            { __path__ = "{{Folder}}/loud's.log", job = "varlogs" },
            { __path__ = "{{Folder}}/quiet.log", job = "varlogs" },
          ]
          forward_to = [loki.process.all.receiver]
        }
        loki.process "all" {
          forward_to = [loki.write.labelled.receiver]
          {{stage}}
        }
        loki.write "labelled" {
          external_labels = { site = "a" }
          endpoint {
            url = "http://127.0.0.1:1/loki/api/v1/push"
          }
        }
        """;

    private void Append(string file, string line, int count) =>
        File.AppendAllLines(Path.Combine(Folder.FullName, $"{file}.log"), Enumerable.Repeat(line, count));

    private int CountStored(string word)
    {
        lock (_stored) return _stored.Count(line => line == word);
    }

    private Task<int> RunPrintedAsync(string text, string command, params string[] more)
    {
        var printed = text.Split('`').First(part => part.StartsWith($"weir {command} ", StringComparison.Ordinal));
        var words = ShellWord().Matches(printed).Select(word => word.Value.Trim('\'').Replace(@"'\''", "'"));
        var root = Root();
        root.Add(PatternsCommand.Create());
        Output.GetStringBuilder().Clear();
        return InvokeAsync(root, [.. words.Skip(1), .. more]);
    }

    [GeneratedRegex(@"('[^']*'|\\'|[^ '])+")]
    private static partial Regex ShellWord();

    [GeneratedRegex(@"stage\.match \{.*?\}\s+\}", RegexOptions.Singleline)]
    private static partial Regex Stage();
}
