using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Weir.Node.Deliver.Store;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>Aggregations over an access log in which each line has an id, and so is a series of its own. The store
/// and Loki must both give the values that follow from the lines.</summary>
public sealed class StoreParityTests
{
    private const int LineCount = MetricEvaluation.SeriesMax + 500;
    private const int LinesPerPush = 150;
    private const string Bytes = """{app="web"} | json | unwrap bytes [5m]""";

    private static readonly Request[] Requests =
        [.. Enumerable.Range(0, LineCount).Select(number => new Request(number))];

    private static readonly (string Query, Func<IEnumerable<Request>, double> Evaluate)[] Panels =
    [
        ($"sum by (status) (sum_over_time({Bytes}))", lines => lines.Sum(line => line.Bytes)),
        ($"sum by (status) (rate({Bytes}))", lines => lines.Sum(line => line.Bytes) / 300.0),
        ($"max by (status) (max_over_time({Bytes}))", lines => lines.Max(line => line.Bytes)),
        ($"min by (status) (min_over_time({Bytes}))", lines => lines.Min(line => line.Bytes)),
        ($"sum without (id, app, service_name, detected_level) (sum_over_time({Bytes}))",
            lines => lines.Sum(line => line.Bytes)),
        ($"topk(2, sum by (status) (sum_over_time({Bytes})))", lines => lines.Sum(line => line.Bytes)),
        ("""sum by (status) (sum_over_time({app="web"} | json | unwrap status [5m]))""",
            lines => lines.Sum(line => line.Status)),
        ("""max_over_time({app="web"} | json | unwrap status [5m]) by (status)""", lines => lines.First().Status),

        // Grouping the lines first would give other values here.
        ($"avg by (status) (avg_over_time({Bytes}))", lines => ById(lines, Enumerable.Average).Average()),
        ($"sum by (status) (max_over_time({Bytes}))", lines => ById(lines, Enumerable.Max).Sum()),
        ($"max by (status) (sum_over_time({Bytes}))", lines => ById(lines, Enumerable.Sum).Max()),
        ($"count by (status) (sum_over_time({Bytes}))", lines => ById(lines, Enumerable.Sum).Count()),
        ($"sum by (status) (last_over_time({Bytes}) by (status, id))", lines => ById(lines, Enumerable.Last).Sum()),

        // Here Loki's limit of 500 series applies to the inner ones.
        ("""stdvar by (status) (max_over_time({app="web"} | json | id=~"r..?" | unwrap bytes [5m]))""",
            lines => RangeSamples.Variance([.. ById(lines.Where(line => line.Id < 100), Enumerable.Max)])),
    ];

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task The_store_aggregates_lines_with_ids()
    {
        await using var store = await StoreServer.StartAsync();
        await CompareAsync(store.Client, UnixNanoseconds.ToTime(StoreServer.Now));
    }

    [Fact, Needs(Need.Loki)]
    public async Task Loki_aggregates_lines_with_ids()
    {
        using var loki = new RealLoki { Flags = ["-server.grpc-max-recv-msg-size-bytes=100000000"] };
        await CompareAsync(await loki.ConnectAsync(), TimeProvider.System.GetUtcNow());
    }

    private static IEnumerable<double> ById(IEnumerable<Request> lines, Func<IEnumerable<double>, double> evaluate) =>
        lines.GroupBy(line => line.Id).Select(same => evaluate(same.Select(line => (double)line.Bytes)));

    private static async Task CompareAsync(HttpClient server, DateTimeOffset now)
    {
        server.DefaultRequestHeaders.Add("X-Scope-OrgID", "fake");
        foreach (var chunk in Requests.Chunk(LinesPerPush))
        {
            var values = chunk.Select(line => new[]
            {
                $"{UnixNanoseconds.Of(now.AddSeconds(-200).AddMilliseconds(line.Number))}",
                $$"""{"status":{{line.Status}},"bytes":{{line.Bytes}},"id":"r{{line.Id}}"}""",
            });
            var streams = new[] { new { stream = new { app = "web" }, values } };
            using var pushed = await server.PostAsJsonAsync("/loki/api/v1/push", new { streams });
            Assert.Equal(HttpStatusCode.NoContent, pushed.StatusCode);
        }

        await Assert.AllAsync(Panels, async panel =>
        {
            using var response = await server.GetAsync(
                $"/loki/api/v1/query?time={UnixNanoseconds.Of(now)}&query={Uri.EscapeDataString(panel.Query)}");
            var text = await response.Content.ReadAsStringAsync();

            Assert.True(response.IsSuccessStatusCode, text);
            Assert.Equal(
                Requests.GroupBy(line => line.Status)
                    .Select(same => $$"""{"status":"{{same.Key}}"} {{panel.Evaluate(same):F4}}""").Order(),
                JsonNode.Parse(text)!["data"]!["result"]!.AsArray().Select(Describe).Order());
        });
    }

    private static string Describe(JsonNode? series) => $"{series!["metric"]!.ToJsonString()} "
        + $"{double.Parse($"{series["value"]![1]}", CultureInfo.InvariantCulture):F4}";

    /// <summary>The last lines repeat the ids of the first ones.</summary>
    private sealed record Request(int Number)
    {
        public int Id => Number % (LineCount - 200);

        public int Status => Id % 10 == 0 ? 500 : 200;

        public int Bytes => Number * 7 % 1009;
    }
}
