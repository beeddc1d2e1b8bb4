using System.Net;
using System.Net.Http.Json;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.Json;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases;

/// <summary>The routes, fields and metrics that the manual shows exist, and stay as they are in the last release. What
/// follows Loki, Prometheus, Promtail or Alloy stays even if the manual does not list it.</summary>
public sealed partial class ManualTests
{
    private const int Lines = ReleasedNode.Lines;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly string Docs = Path.Combine(Repository.Root, "docs");

    private static readonly string Manual = string.Concat(
        Directory.GetFiles(Docs, "*.md", SearchOption.AllDirectories).Select(File.ReadAllText));

    private static readonly HashSet<string> Names =
        [.. Code().Matches(Manual).SelectMany(code => Word().Matches(code.Value)).Select(word => word.Value)];

    /// <summary>Beside the routes that need no parameter.</summary>
    private static readonly string[] Questions =
    [
        "/api/v1/nodes/shop", "/api/v1/components/loki.source.file.app", "/api/v1/components/loki.write.sink",
        "/api/v1/deadletters/1", "/api/v1/ledger?by=source", "/api/v0/web/components/loki.write.sink",
        "/api/v1/audit?selector={job=\"shop\"}", "/loki/api/v1/query_range?query={job=\"shop\"}",
        "/loki/api/v1/series?match[]={job=\"shop\"}", "/loki/api/v1/index/stats?query={job=\"shop\"}",
    ];

    private static string Released => Environment.GetEnvironmentVariable("WEIR_OLD")!;

    [Fact]
    public void Each_route_of_the_API_reference_exists()
    {
        var page = File.ReadAllText(Path.Combine(Docs, "reference", "api.md"));
        // One pattern serves every path below a component. The reference shows that of its metrics.
        var existing = AccessTable.Routes.Select(route => $"{route.Method} {FillParameters(route.Pattern)}")
            .Select(route => route == "GET /api/v0/component/1" ? $"{route}/metrics" : route);

        // The table of actions has the method in its heading.
        var documented = ReferenceRoute().Matches(page).Select(route =>
            $"{(route.Groups[1].Success ? route.Groups[1].Value : "POST")} {FillParameters(route.Groups[2].Value)}");

        Assert.InRange(documented.Count(), 50, int.MaxValue);
        Assert.Empty(documented.Except(existing));
    }

    [Fact, Needs(Need.Faketime, Need.FormerRelease)]
    public async Task Routes_fields_of_answers_and_types_and_labels_of_metrics_stay()
    {
        await using var released = await OpenInTroubleAsync(Released);
        await using var node = await OpenInTroubleAsync(WeirProcess.Binary);
        var paths = AnyRoute().Matches(Manual).Select(path => FillParameters(path.Value))
            .Concat(AccessTable.Routes.Select(route => FillParameters(route.Pattern))).Distinct().ToList();

        var routes = await ListRoutesAsync(released.Client, paths);
        var plain = routes.Where(route => route.Item == "GET").Select(route => route.Heading)
            .Where(path => path.Contains("/api/", StringComparison.Ordinal) && !path.Split('/').Contains("1")
                && !path.EndsWith("/tail", StringComparison.Ordinal));
        List<string> questions = [.. plain, .. Questions];
        var fields = (await ListFieldsAsync(released.Client, questions)).FindAll(IsPromisedField);
        var series = ListSeries(await released.Process.MetricsAsync()).FindAll(item => IsPromisedMetric(item.Heading));

        await AssertKeptAsync(routes, () => ListRoutesAsync(node.Client, paths));
        await AssertKeptAsync(fields, () => ListFieldsAsync(node.Client, questions));
        await AssertKeptAsync(series, async () => ListSeries(await node.Process.MetricsAsync()));
    }

    /// <summary>Reads the assemblies, because a running node shows many metrics only after an event.</summary>
    [Fact, Needs(Need.FormerRelease)]
    public void Names_of_metrics_stay()
    {
        var promised = ListMetricNames(Path.GetDirectoryName(Released)!).Where(IsPromisedMetric).ToList();

        Assert.InRange(promised.Count, 100, int.MaxValue);
        Assert.Empty(promised.Except(ListMetricNames(AppContext.BaseDirectory)));
    }

    private static bool IsPromisedMetric(string name) =>
        !name.StartsWith("weir_", StringComparison.Ordinal) || Names.Contains(name);

    private static bool IsPromisedField((string Question, string Field) item)
    {
        var name = item.Field.Split(' ')[0].Split('.')[^1].TrimEnd('[', ']');
        // This forecast has a value only while the spool grows, so the two nodes need not both show one.
        if (name == "spool_full_in_seconds") return false;
        return !item.Question.StartsWith("/api/v1/", StringComparison.Ordinal) || Names.Contains(name);
    }

    private static string FillParameters(string path) => Parameter().Replace(path, "1");

    private static IEnumerable<string> ListMetricNames(string folder)
    {
        foreach (var assembly in (string[])["Weir.Protocol", "Weir.Routing", "weir"])
        {
            using var file = new PEReader(File.OpenRead(Path.Combine(folder, $"{assembly}.dll")));
            var metadata = file.GetMetadataReader();
            var first = metadata.GetNextHandle(MetadataTokens.UserStringHandle(0));
            for (var handle = first; !handle.IsNil; handle = metadata.GetNextHandle(handle))
            {
                var text = metadata.GetUserString(handle);
                if (MetricName().IsMatch(text)) yield return text;
            }
        }
    }

    /// <summary>It delivers, waits and keeps dead letters, so that its answers have much to say.</summary>
    private static async Task<ReleasedNode> OpenInTroubleAsync(string program)
    {
        var node = await ReleasedNode.OpenAsync(program, LastRelease.Commit, ReleasedNode.MoodInTrouble);
        await node.ArrivedAsync("delivered", Lines);
        await node.StoredAsync(2 * Lines);
        await node.ShowsAsync("/api/v1/deadletters", letters => letters.AsArray().Count > 1);
        return node;
    }

    /// <summary>Looks repeatedly, because some items show only after a while.</summary>
    private static async Task AssertKeptAsync(
        List<(string Heading, string Item)> promised, Func<Task<List<(string Heading, string Item)>>> look)
    {
        Assert.InRange(promised.Count, 50, int.MaxValue);
        using var late = new CancellationTokenSource(Patience);
        var gone = promised.Except(await look()).ToList();
        while (gone.Count > 0 && !late.IsCancellationRequested)
        {
            await Task.Delay(1000, CancellationToken.None);
            gone = [.. gone.Except(await look())];
        }

        Assert.True(gone.Count == 0, $"{LastRelease.Commit} has these, and this build not:\n{string.Join('\n', gone)}");
    }

    /// <summary>The refusal of a method that no route has names the methods of the path, and does nothing. The store
    /// answers 404 for any other method: its routes are called.</summary>
    private static async Task<List<(string Heading, string Item)>> ListRoutesAsync(
        HttpClient client, IEnumerable<string> paths)
    {
        var routes = new List<(string, string)>();
        foreach (var path in paths)
        {
            var isOfStore = path.StartsWith("/loki/", StringComparison.Ordinal);
            foreach (var method in isOfStore ? new[] { HttpMethod.Get, HttpMethod.Post } : [HttpMethod.Patch])
            {
                using var answer = await client.SendAsync(new HttpRequestMessage(method, path));
                if (!isOfStore) routes.AddRange(answer.Content.Headers.Allow.Select(allowed => (path, allowed)));
                else if (answer.StatusCode != HttpStatusCode.NotFound) routes.Add((path, method.Method));
            }
        }

        return routes;
    }

    private static async Task<List<(string Heading, string Item)>> ListFieldsAsync(
        HttpClient client, IEnumerable<string> questions)
    {
        var fields = new List<(string, string)>();
        foreach (var question in questions)
        {
            using var answer = await client.GetAsync(question);
            if (!answer.IsSuccessStatusCode || answer.Content.Headers.ContentType?.MediaType != "application/json")
                continue;
            var json = await answer.Content.ReadFromJsonAsync<JsonElement>();
            fields.AddRange(ListFields("", json).Select(field => (question, field)));
        }

        return fields;
    }

    /// <summary>As in <c>.members[].id string</c>. A field that is null says nothing of its kind.</summary>
    private static IEnumerable<string> ListFields(string path, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(field =>
            ListFields($"{path}.{field.Name}", field.Value)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => ListFields($"{path}[]", item))
            .Append($"{path}[]"),
        JsonValueKind.Null => [path],
        JsonValueKind.String => [path, $"{path} string"],
        JsonValueKind.Number => [path, $"{path} number"],
        _ => [path, $"{path} boolean"],
    };

    /// <summary>Each metric with its type and the names of its labels.</summary>
    private static List<(string Heading, string Item)> ListSeries(string page)
    {
        var (items, metric) = (new List<(string, string)>(), "");
        foreach (var line in page.Split('\n'))
        {
            if (line.Split(' ') is ["#", "TYPE", var name, var type]) items.Add((metric = name, $"is a {type}"));
            else if (!line.StartsWith('#'))
                items.AddRange(LabelName().Matches(line).Select(label => (metric, label.Value)));
        }

        return items.FindAll(item => item is not (_, "is a untyped")); // which promises nothing
    }

    [GeneratedRegex("(?<=[{,])\\w+(?==\")")]
    private static partial Regex LabelName();

    [GeneratedRegex(@"(?s)```.*?```|`[^`\n]+`")]
    private static partial Regex Code();

    [GeneratedRegex(@"\w+")]
    private static partial Regex Word();

    [GeneratedRegex(@"(?m)(?:`(GET|POST) |^\| `)(/(?:api|-)/[\w{}/-]+(?:\.json)?)")]
    private static partial Regex ReferenceRoute();

    [GeneratedRegex(@"/(?:api|loki|prometheus|-)(?:/[\w{}-]+)+")]
    private static partial Regex AnyRoute();

    [GeneratedRegex(@"\{[^}]*\}|\bID\b")]
    private static partial Regex Parameter();

    [GeneratedRegex(
        @"^(weir|loki|promtail|alloy|prometheus|otelcol|remotecfg|process|node|container|namedprocess|probe)"
        + @"(_[A-Za-z0-9]+){2,}\z")]
    private static partial Regex MetricName();
}
