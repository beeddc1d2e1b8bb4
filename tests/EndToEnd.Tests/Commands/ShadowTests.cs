using System.Globalization;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary><c>weir shadow</c> beside a program that delivers the same files. That is another Weir here, with a
/// configuration that differs in known ways.</summary>
public sealed class ShadowTests : SinkTrial
{
    private const string Labels = "with different labels in Loki";
    private const string Text = "with different text in Loki";
    private const string Time = "with a different timestamp in Loki";
    private const string Lacking = "missing from Loki";
    private const string Surplus = "in Loki that Weir would not send";

    private const string Environment = "stage.static_labels { values = {env = \"x\"} }";
    private const string Kind =
        "stage.regex { expression = \"^(?P<kind>\\\\w+) \" }\nstage.labels { values = {kind = \"\"} }";

    private const string DropOdd = "stage.drop { expression = \"^odd\" }";
    private const string DropAll = "stage.drop { expression = \".\" }";
    private const string Replace = "stage.replace {\nexpression = \"(line)\"\nreplace = \"LINE\"\n}";
    private const string Upper = "stage.template {\nsource = \"up\"\ntemplate = \"{{ ToUpper .Entry }}\"\n}\n"
        + "stage.output { source = \"up\" }";

    private const string DropHost = "stage.label_drop { values = [\"host\"] }";
    private const string First =
        "stage.regex { expression = \"^(?P<first>\\\\w+ \\\\w+)\" }\nstage.output { source = \"first\" }";

    /// <summary>Stages of the program that runs, stages of the configuration to compare, and what is said.</summary>
    private static readonly (string Running, string Compared, string Said)[] Seeds =
    [
        (Environment, "", Labels), ("", Environment, Labels), (Environment, Environment.Replace("x", "y"), Labels),
        (DropHost, "", Labels), ("", DropHost, Labels), ("stage.label_keep { values = [\"job\"] }", "", Labels),
        (Kind, "", Labels), ("", Kind, Labels),
        (DropOdd, "", Lacking), ("", DropOdd, Surplus), (DropAll, "", Lacking), ("", DropAll, Surplus),
        (Replace, "", Text), ("", Replace, Text), (Upper, "", Text), ("", Upper, Text), ("", First, Text),
        (TimeIn("UTC"), TimeIn("Asia/Tokyo"), Time), (TimeIn("America/New_York"), TimeIn("UTC"), Time),
        ("", "stage.tenant { value = \"other\" }", Lacking),
    ];

    /// <summary>The running program has two streams for one here.</summary>
    private const int SplitJob = 7;

    [Fact]
    public async Task Twenty_differences_are_found_and_no_other()
    {
        Assert.Equal(20, Seeds.Length);
        var (code, said) = await CompareAsync(seed => seed.Compared);

        // The log follows, behind a blank line.
        var streams = said.Split("\n\n")[0].Split("\n{").Skip(1).ToList();
        for (var job = 1; job <= Seeds.Length; job++)
        {
            var about = streams.Where(stream => stream.Contains($"job=\"{job}\"", StringComparison.Ordinal)).ToList();
            // A label with two values makes two streams of one. What went to another tenant is also missed here.
            Assert.True(
                about.Exists(one => one.Contains(Seeds[job - 1].Said, StringComparison.Ordinal))
                && about.TrueForAll(one => one.Split("\n  ").Count(IsFinding) == (job == SplitJob ? 2 : 1)),
                $"of job {job}, \"{Seeds[job - 1].Said}\" was expected:\n{said}");
        }

        Assert.DoesNotContain(streams, stream => stream.Contains("job=\"0\"", StringComparison.Ordinal));
        Assert.Equal(1, code);
    }

    [Fact]
    public async Task Where_nothing_differs_nothing_is_found()
    {
        var (code, said) = await CompareAsync(seed => seed.Running);

        Assert.True(said.Contains("no difference", StringComparison.Ordinal), said);
        Assert.Equal(0, code);
    }

    private static bool IsFinding(string text) => text.Contains(" line", StringComparison.Ordinal)
        && char.IsAsciiDigit(text[0]);

    /// <summary>Job 0 is the same in both.</summary>
    private async Task<(int Code, string Said)> CompareAsync(
        Func<(string Running, string Compared, string Said), string> stages)
    {
        using var stop = new CancellationTokenSource();
        var writing = WriteAsync(stop.Token);
        await using var running = Start(Configure(Compose(Seeds.Select(seed => seed.Running))));
        await running.AddressAsync();

        var (code, said, errors) = await WeirCommand.RunAsync(
            "shadow", Configure(Compose(Seeds.Select(stages)), "new.alloy"), "--for=24s",
            "--selector={host=\"web-1\"}");

        await stop.CancelAsync();
        await writing;
        return (code, $"{said}\n{errors}");
    }

    private string Compose(IEnumerable<string> stages) => string.Concat(stages.Prepend("").Select((text, job) => $$"""
        loki.source.file "job{{job}}" {
        	targets    = [{__path__ = "{{Folder}}/{{job}}.log", job = "{{job}}", host = "web-1"}]
        	forward_to = [loki.process.job{{job}}.receiver]
        }

        loki.process "job{{job}}" {
        {{text}}
        	forward_to = [loki.write.default.receiver]
        }

        """)) + $$"""
        loki.write "default" {
        	endpoint {
        		url = "{{Sink.PushUrl}}"
        	}
        }

        """;

    private async Task WriteAsync(CancellationToken stop)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var now = TimeProvider.System.GetUtcNow().ToString("s", CultureInfo.InvariantCulture);
            for (var job = 0; job <= Seeds.Length; job++)
            {
                await File.AppendAllTextAsync(Path.Combine(Folder, $"{job}.log"),
                    $"{(number % 2 == 0 ? "even" : "odd")} line{number} of {job} at {now}\n", CancellationToken.None);
            }

            await Task.Delay(200, CancellationToken.None);
        }
    }

    private static string TimeIn(string location) =>
        "stage.regex { expression = \"(?P<at>\\\\S+)$\" }\nstage.timestamp {\nsource = \"at\"\n"
        + $"format = \"2006-01-02T15:04:05\"\nlocation = \"{location}\"\n}}";
}
