using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.Cluster.Tests.Support;
using Weir.Support;

namespace Weir.Cluster.Tests.Releases;

/// <summary>This build on the storage folders of all releases: it goes on with all that they hold, and answers as the
/// last release did.</summary>
[Needs(Need.Faketime)]
public sealed partial class RunningNodeTests
{
    private const int Lines = ReleasedNode.Lines;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Beside the routes that need no parameter.</summary>
    private static readonly string[] Questions =
    [
        "/api/v1/nodes/shop", "/api/v1/components/loki.source.file.app", "/api/v1/components/loki.write.sink",
        "/api/v1/deadletters/1", "/api/v1/ledger?by=source", "/api/v0/web/components/loki.write.sink",
        "/api/v1/audit?selector={job=\"shop\"}", "/loki/api/v1/query_range?query={job=\"shop\"}",
        "/loki/api/v1/series?match[]={job=\"shop\"}", "/loki/api/v1/index/stats?query={job=\"shop\"}",
    ];

    public static TheoryData<string> Releases =>
    [
        .. Directory.GetFiles(Path.Combine(LastRelease.Folder, "storage"))
            .Select(file => Path.GetFileNameWithoutExtension(file)),
    ];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task A_storage_folder_of_a_release_opens_whole(string release)
    {
        await using var node = await ReleasedNode.OpenAsync(WeirProcess.Binary, release, _ => SinkMood.Accept);
        var all = ReleasedNode.LinesFrom(0, 2 * Lines).ToList();

        var letters = await node.ShowsAsync("/api/v1/deadletters", found => found.AsArray().Count > 0);
        var ids = letters.AsArray().Select(letter => letter!["id"]!.DeepClone());
        using var resent = await node.Client.PostAsJsonAsync(
            "/api/v1/deadletters/resend", new JsonObject { ["ids"] = new JsonArray([.. ids]) });

        Assert.Equal(all[Lines..], await node.ArrivedAsync("delivered", Lines)); // the position
        Assert.Equal(all, await node.ArrivedAsync("waiting", 2 * Lines));
        Assert.Equal(all, (await node.ArrivedAsync("refused", 2 * Lines)).Order(StringComparer.Ordinal));
        Assert.Equal(all, await node.StoredAsync(2 * Lines));
        // The first release had no ledger.
        Assert.Equal(release == "f025006" ? Lines : 2 * Lines, (await node.Process.BalanceAsync()).Read);
    }

    [Fact]
    public async Task Routes_fields_of_answers_and_types_and_labels_of_metrics_stay()
    {
        if (LastRelease.BuildToRecord is { } released) await RecordAsync(released);
        await using var node = await OpenInTroubleAsync(WeirProcess.Binary);

        var paths = LastRelease.Read("routes").Select(route => route.Heading).Distinct();
        LastRelease.AssertKept("routes", await ListRoutesAsync(node.Client, paths));
        var questions = LastRelease.Read("fields").Select(field => field.Heading).Distinct();
        await AssertKeptAsync("fields", async () =>
        {
            // The time until the spool is full shows only while the backlog of a stalled lane grows.
            await File.AppendAllLinesAsync(node.LogFile, ReleasedNode.LinesFrom(2 * Lines));
            return await ListFieldsAsync(node.Client, questions);
        });
        await AssertKeptAsync("series", async () => ListSeries(await node.Process.MetricsAsync()));
    }

    private static async Task RecordAsync(string build)
    {
        var program = Path.Combine(build, "weir");
        await ReleasedNode.RecordAsync(program, LastRelease.Commit);
        await using var node = await OpenInTroubleAsync(program);
        var routes = await ListRoutesAsync(node.Client, new BuildContents(build).ListPaths());
        var plain = routes.Where(route => route.Item == "GET").Select(route => route.Heading)
            .Where(path => path.Contains("/api/", StringComparison.Ordinal) && !path.Split('/').Contains("1")
                && !path.EndsWith("/tail", StringComparison.Ordinal));
        LastRelease.Write("routes", routes);
        // Some items show only after a while, so those of earlier releases stay listed.
        var fields = await ListFieldsAsync(node.Client, plain.Concat(Questions));
        LastRelease.Write("fields", fields.Concat(LastRelease.Read("fields")));
        LastRelease.Write("series", ListSeries(await node.Process.MetricsAsync()).Concat(LastRelease.Read("series")));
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

    /// <summary>Some items show only after a while.</summary>
    private static async Task AssertKeptAsync(string list, Func<Task<List<(string, string)>>> look)
    {
        using var late = new CancellationTokenSource(Patience);
        var seen = await look();
        while (LastRelease.Read(list).Except(seen).Any() && !late.IsCancellationRequested)
        {
            await Task.Delay(1000, CancellationToken.None);
            seen.AddRange(await look());
        }

        LastRelease.AssertKept(list, seen);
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

    private static async Task<List<(string, string)>> ListFieldsAsync(HttpClient client, IEnumerable<string> questions)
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
    private static List<(string, string)> ListSeries(string page)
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
}
