using System.Globalization;
using Weir.Node.Deliver.Store;
using Weir.Node.Operate.Search;
using Weir.Node.Tests.Fleet.Cluster;
using Weir.Node.Tests.Operate.Search;
using Weir.Node.Watch.Alerting;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class TryCommandTests : SearchTrial
{
    private const string Rules = """
        groups:
        - rules:
          - alert: Ratio
            expr: sum(count_over_time({app="web"} |= "status" | logfmt | status >= 500 [1m]))
              / sum(count_over_time({app="web"} [1m])) == 0.5
          - {alert: Slow, expr: 'sum(count_over_time({app="web"} |= "500" [1m])) > 0', for: 5m}
          - {alert: Silent, expr: 'absent_over_time({app="web"} [10m])'}
        """;

    [Fact]
    public async Task Rules_fire_and_resolve_at_the_times_of_the_stored_lines()
    {
        await using var rig = await StartAsync();

        var printed = await TryAsync(rig, 0, Write("rules.yaml", Rules));

        Assert.Matches(@"Ratio would have fired 1 time.\n.*\n2023-11-14 21:18:\d\dZ +2023-11-14 21:19:\d\dZ", printed);
        Assert.Contains("Slow would not have fired", printed);
        // It does not fire for the hours before the oldest line.
        Assert.Matches(
            @"Silent would have fired 1 time.\n.*\n2023-11-14 21:28:\d\dZ +still firing +app=web\n", printed);
    }

    [Fact]
    public async Task The_short_form_comes_from_a_configuration()
    {
        await using var rig = await StartAsync();
        const string Block =
            "alerting {\n rule {\n name = \"Failed\"\n filter = \"status=500\"\n by = [\"service\"]\n }\n }";

        Assert.Matches(@"fired 1 time.\n.*\n.* service=web\n", await TryAsync(rig, 0, Write("main.alloy", Block)));
    }

    [Fact]
    public async Task A_new_rule_learns_for_an_hour_and_then_lists_each_kind_once_with_its_trace()
    {
        var store = OpenStore();
        Push(store, """{"app":"web"}""", (-9000, "INFO started"), (-8000, "ERROR known"), (-4000, "ERROR known"),
            (-3000, "ERROR failed"), (-2999, "java.io.IOException: full"), (-2999, "\tat shop.Pay.run(Pay.java:1)"),
            (-2000, "ERROR failed"), (-1999, "java.io.IOException: full"), (-1999, "\tat shop.Pay.run(Pay.java:2)"));
        await using var rig = await ClusterRig.StartAsync(store: new StoreSearch(store, Labels));
        const string Block = "alerting {\n rule {\n name = \"New\"\n filter = \"level>=error\"\n new = true\n }\n }";

        var printed = await TryAsync(rig, 0, Write("main.alloy", Block));

        Assert.Matches(@"(?s)fired 1 time.*21:23:20Z +[0-9a-f]{12} .*IOException", printed);
    }

    [Fact]
    public async Task An_invalid_rule_and_a_node_without_lines_are_no_success()
    {
        await using var rig = await StartAsync();
        await using var bare = await ClusterRig.StartAsync();

        Assert.Contains("Ratio", await TryAsync(rig, 1, Write("bad.yaml", Rules + "\n  - {alert: Bad, expr: rate}")));
        Assert.Empty(await TryAsync(bare, 2, Write("rules.yaml", Rules)));
        Assert.Contains("--store.copy", $"{Errors}");
    }

    [Fact]
    public void Overlapping_filters_and_pages_give_each_line_once_and_in_order() => Fuzz.Run(50, random =>
    {
        var all = Enumerable.Range(0, 40).Select(i => new LineAnswer(
            (i / 3).ToString(CultureInfo.InvariantCulture), $"{i} {"ab"[random.Next(2)]}{"ac"[random.Next(2)]}",
            new Dictionary<string, string> { ["app"] = "web" }, "node")).ToList();
        var (size, read) = (random.Next(4, 9), new List<long>());
        var lines = new StoredLines((filter, from) =>
        {
            var found = all.FindAll(line => line.ReadTime() >= from && line.Line.Contains(filter));
            return Task.FromResult(new LinesAnswer([.. found.Take(size)], found.Count > size, new(1, 1, false, [])));
        });

        var reading = lines.ReadAsync(["a", "c"], 0, (batch, _) => read.Add(batch[0].Timestamp));

        Assert.True(reading.IsCompletedSuccessfully);
        Assert.Equal(all.Where(line => line.Line.AsSpan().ContainsAny('a', 'c')).Select(line => line.ReadTime()), read);
        Assert.Empty(lines.Gaps);
    });

    /// <summary><c>Sent</c> is 22:13:20.</summary>
    private Task<ClusterRig> StartAsync()
    {
        var store = OpenStore();
        Push(store, """{"app":"web"}""", (-3600, "status=200"), (-3310, "status=200"), (-3300, "status=500"));
        return ClusterRig.StartAsync(store: new StoreSearch(store, Labels));
    }

    private async Task<string> TryAsync(ClusterRig rig, int exitCode, string path)
    {
        Output.GetStringBuilder().Clear();
        var code = await InvokeAsync([AlertsCommand.Create()],
            "alerts", "try", path, "--since", "2023-11-14T12:00:00Z", "--until", "2023-11-14T22:00:00Z",
            "--addr", Address(rig));
        Assert.True(code == exitCode, $"{Output}{Errors}");
        return Output.ToString();
    }
}
