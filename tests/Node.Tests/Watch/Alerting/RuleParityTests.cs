using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Weir.Node.Tests.Deliver.Destinations.Contract;
using Weir.Node.Tests.Deliver.Store;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Rules that are counted on three hosts give the groups and values of a query over all lines.</summary>
public sealed class RuleParityTests
{
    private const string Expressions = """
        sum(count_over_time({app=~".+"}[5m]))
        sum by (app) (count_over_time({app=~".+"} |= "error" [5m])) > 3
        sum by (host) (rate({app="shop"} != "info" [2m]))
        sum by (app) (bytes_over_time({app=~".+"} |~ "(?i)TIMEOUT|denied" [5m]))
        sum by (service_name) (bytes_rate({app=~".+"}[5m]))
        sum by (level) (count_over_time({app="shop"} | json [5m]))
        sum by (detected_level) (count_over_time({app="blog"}[5m]))
        sum by (host) (count_over_time({app="shop"} | json | level="error" | took > 100 [5m]))
        sum without (host, detected_level) (count_over_time({app=~".+"} |= "denied" or "timeout" [5m]))
        count_over_time({app="blog"} |= "error" | drop detected_level [5m])
        sum by (level) (sum_over_time({app="blog"} | logfmt | unwrap took [5m]))
        max by (host) (max_over_time({app="shop"} | json | unwrap took [5m]))
        min_over_time({app="blog"} | logfmt | unwrap took [5m]) by (level)
        avg_over_time({app="shop"} | json | unwrap took [5m]) by (msg)
        sum(max_over_time({app="shop"} | json | unwrap took [5m]) by (host))
        sum(rate({app="blog"} | logfmt | unwrap took [5m]))
        sum by (app) (rate({app=~".+"} |= "error" [5m])) / sum by (app) (rate({app=~".+"}[5m])) > 0.1
        sum by (app, host) (rate({app=~".+"}[5m])) / on (app) group_left sum by (app) (rate({app=~".+"}[5m]))
        topk(1, sum by (host) (bytes_over_time({app=~".+"}[5m])))
        avg(sum by (host) (count_over_time({app="shop"}[5m])))
        count(sum by (took) (count_over_time({app="blog"} | regexp "took=(?P<took>[0-9]+)" [5m])))
        sum(count_over_time({app="shop"}[2m])) - sum(count_over_time({app="shop"}[2m] offset 3m))
        sum by (app) (rate({app=~".+"}[5m])) unless sum by (app) (rate({app="shop"}[5m]))
        sum(bytes_over_time({app="shop"} | json | line_format "{{.msg}}" |= "timeout" [5m]))
        absent_over_time({app="gone"}[5m])
        sum(count_over_time({app="gone"}[5m])) or vector(0)
        vector(1)
        """;

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task Rules_agree_with_the_embedded_store()
    {
        await using var store = await StoreServer.StartAsync();
        await CompareAsync(store.Client, UnixNanoseconds.ToTime(StoreServer.Now));
    }

    [Fact, Needs(Need.Loki)]
    public async Task Rules_agree_with_Loki()
    {
        using var loki = new RealLoki();
        await CompareAsync(await loki.ConnectAsync(), TimeProvider.System.GetUtcNow());
    }

    private static async Task CompareAsync(HttpClient server, DateTimeOffset now)
    {
        // At the end of a bucket the results are exact, and there are lines on each edge of a window.
        now = DateTimeOffset.FromUnixTimeSeconds(now.ToUnixTimeSeconds() / 10 * 10);
        server.DefaultRequestHeaders.Add("X-Scope-OrgID", "fake");
        var lines = CreateLines().ToList();
        foreach (var chunk in lines.Chunk(5))
        {
            var streams = chunk.Select(line => new
            {
                stream = new { app = line.App, host = $"h{line.Host}" },
                values = new[] { new[] { $"{UnixNanoseconds.Of(now.AddSeconds(-line.Age))}", line.Text } },
            });
            using var pushed = await server.PostAsJsonAsync("/loki/api/v1/push", new { streams });
            Assert.Equal(HttpStatusCode.NoContent, pushed.StatusCode);
        }

        await Assert.AllAsync(Expressions.Split('\n'), async expression =>
        {
            var fleet = new SimulatedFleet(expression, start: now.AddMinutes(-10));
            fleet.Run(600);
            foreach (var (host, app, age, text) in lines) fleet.Write(host, [text], "", app, age);
            fleet.Run();
            var answer = await server.GetFromJsonAsync<JsonNode>(
                $"/loki/api/v1/query?time={UnixNanoseconds.Of(now)}&query={Uri.EscapeDataString(expression)}");

            Assert.NotEmpty(fleet.Firing);
            Assert.Equal(
                answer!["data"]!["result"]!.AsArray().Select(series => Describe(
                    series!["metric"]!.AsObject().Select(label => $"{label.Key}={label.Value}"),
                    double.Parse($"{series["value"]![1]}", CultureInfo.InvariantCulture))).Order(),
                fleet.Firing.Select(alert => Describe(
                    alert.Labels.Select(label => $"{label.Key}={label.Value}")
                        .Except(["alertname=Test", "tenant=fake"]),
                    alert.Value)).Order());
        });
    }

    private static string Describe(IEnumerable<string> labels, double value) =>
        $"{string.Join(',', labels.Order())} {value:F6}";

    private static IEnumerable<(int Host, string App, int Age, string Text)> CreateLines()
    {
        var random = new Random(1);
        string[] levels = ["info", "warn", "error"], messages = ["timeout", "denied", "ok"];
        for (var age = 400; age >= 0; age -= 4)
        {
            var (level, message, took) = (levels[random.Next(3)], messages[random.Next(3)], random.Next(500));
            yield return
                (random.Next(3), "shop", age, $$"""{"level":"{{level}}","msg":"{{message}}","took":{{took}}}""");
            if (took % 3 > 0) yield return (random.Next(3), "blog", age, $"level={level} msg={message} took={took}");
        }
    }
}
