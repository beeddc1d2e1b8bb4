using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.Node.Tests.Deliver.Store;
using Weir.Support;

namespace Weir.Node.Tests.Deployment;

/// <summary>The dashboards that <c>deploy/grafana</c> provisions, held to what Grafana's schema asks of them.</summary>
public sealed partial class DashboardTests
{
    private const int ColumnsMax = 24;

    private static readonly string Folder = Path.Combine(Repository.Root, "deploy", "grafana", "dashboards");

    public static TheoryData<string> Dashboards =>
        [.. Directory.GetFiles(Folder).Select(file => Path.GetFileName(file)).Order()];

    [Fact]
    public void Every_dashboard_has_an_id_and_a_title_of_its_own()
    {
        var all = Directory.GetFiles(Folder).Select(file => (File: file, Root: Read(file))).ToList();

        Assert.NotEmpty(all);
        Assert.All(all, one =>
            Assert.Equal(Path.GetFileNameWithoutExtension(one.File), one.Root.GetProperty("uid").GetString()));
        Assert.Equal(all.Count, all.Select(one => one.Root.GetProperty("title").GetString()).Distinct().Count());
    }

    [Theory]
    [MemberData(nameof(Dashboards))]
    public void Panels_have_ids_of_their_own_and_do_not_overlap(string name)
    {
        var panels = Panels(name);

        Assert.Equal(panels.Count, panels.Select(panel => panel.GetProperty("id").GetInt32()).Distinct().Count());
        var taken = new HashSet<(int X, int Y)>();
        foreach (var panel in panels)
        {
            var place = panel.GetProperty("gridPos");
            int Of(string side) => place.GetProperty(side).GetInt32();
            Assert.True(Of("x") + Of("w") <= ColumnsMax, $"{panel.GetProperty("title")} is too wide");
            for (var x = Of("x"); x < Of("x") + Of("w"); x++)
                for (var y = Of("y"); y < Of("y") + Of("h"); y++)
                    Assert.True(taken.Add((x, y)), $"{panel.GetProperty("title")} lies on another panel");
        }
    }

    [Theory]
    [MemberData(nameof(Dashboards))]
    public void Queries_name_the_chosen_data_source_and_variables_that_there_are(string name)
    {
        var variables = Read(Path.Combine(Folder, name)).GetProperty("templating").GetProperty("list")
            .EnumerateArray().Select(variable => variable.GetProperty("name").GetString()!).ToList();

        Assert.Contains("datasource", variables);
        foreach (var panel in Panels(name).Where(panel => panel.GetProperty("type").GetString() != "row"))
        {
            var targets = panel.GetProperty("targets").EnumerateArray().ToList();
            Assert.Equal(
                targets.Count, targets.Select(target => target.GetProperty("refId").GetString()).Distinct().Count());
            Assert.All(targets.Append(panel), part =>
                Assert.Equal("${datasource}", part.GetProperty("datasource").GetProperty("uid").GetString()));
            var used = targets.SelectMany(target => Variable().Matches(target.GetProperty("expr").GetString()!))
                .Select(match => match.Groups[1].Value).Where(used => !used.StartsWith("__", StringComparison.Ordinal));
            Assert.Empty(used.Except(variables));
        }
    }

    [Fact]
    public async Task Queries_on_lines_have_an_answer()
    {
        await using var store = await StoreServer.StartAsync();
        await store.PushAsync("""{"service":"web"}""", """{"level":"error","latency_ms":12}""");
        var queries = Panels("weir-services.json").SelectMany(panel => panel.GetProperty("targets").EnumerateArray())
            .Select(target => target.GetProperty("expr").GetString()!.Replace("$__auto", "1m", StringComparison.Ordinal)
                .Replace("$service", ".+", StringComparison.Ordinal).Replace("$search", "ERR", StringComparison.Ordinal)
                .Replace("$duration", "latency_ms", StringComparison.Ordinal)).ToList();

        // An hour has a whole number of these steps, so that the last one sees the line.
        var answers = await Task.WhenAll(queries.Select(query => store.RangeAsync(query, ("step", "1m"))));

        Assert.All(queries.Zip(answers), one => Assert.True(one.Second != "[]", one.First));
    }

    [Fact]
    public void Data_sources_that_others_refer_to_are_provisioned()
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, "deploy", "grafana", "datasources.yaml"));

        var named = Reference().Matches(text).Select(match => match.Groups[1].Value).ToList();

        Assert.Contains("tempo", named);
        Assert.All(named, uid => Assert.Contains($"\n    uid: {uid}\n", text, StringComparison.Ordinal));
    }

    private static List<JsonElement> Panels(string name) =>
        [.. Read(Path.Combine(Folder, name)).GetProperty("panels").EnumerateArray()];

    private static JsonElement Read(string path) => JsonSerializer.Deserialize<JsonElement>(File.ReadAllText(path));

    [GeneratedRegex(@"\$(\w+)")]
    private static partial Regex Variable();

    [GeneratedRegex(@"datasourceUid: (\S+)")]
    private static partial Regex Reference();
}
