using System.Net;
using System.Text.Json;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>What Grafana asks beyond lines and plain counts.</summary>
public sealed class StoreGrafanaTests
{
    [Theory]
    [InlineData("""sort_desc(sum by (app) (count_over_time({app=~".+"}[1m])))""", """{"app":"web"}3 {"app":"db"}1""")]
    [InlineData("""sort(sum by (app) (count_over_time({app=~".+"}[1m])))""", """{"app":"db"}1 {"app":"web"}3""")]
    [InlineData("""stdvar(count_over_time({app=~".+"}[1m]))""", "{}1")]
    [InlineData("""absent_over_time({app="none", env=~"a.*"}[1m])""", """{"app":"none"}1""")]
    [InlineData("""absent_over_time({app="db"}[1m])""", "")]
    [InlineData("""label_replace(sum by (app) (rate({app="db"}[1s])), "app", "x$1", "app", "d(.)")""",
        """{"app":"xb"}1""")]
    [InlineData("""vector(2) ^ vector(3) ^ 2 * -1""", "{}-512")]
    public async Task Functions_of_series_answer_as_in_Loki(string query, string expected)
    {
        await using var server = await StoreServer.StartAsync();
        await server.PushAsync("""{"app":"db"}""", "a");
        await server.PushAsync("""{"app":"web"}""", "a", "b", "c");

        using var result = JsonDocument.Parse(await server.InstantAsync(query));

        Assert.Equal(expected, string.Join(' ', result.RootElement.EnumerateArray()
            .Select(series => $"{series.GetProperty("metric")}{series.GetProperty("value")[1]}")));
    }

    [Fact]
    public async Task A_sum_over_parsed_lines_has_no_series_for_each_line()
    {
        await using var server = await StoreServer.StartAsync();
        await server.PushAsync("""{"app":"web"}""", [.. Enumerable.Range(0, 10_001).Select(i => $"a=b id={i}")]);

        var result = await server.InstantAsync("""sum by (a) (count_over_time({app="web"} | logfmt [4h]))""");

        Assert.Contains("\"10001\"", result, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Labels_values_and_series_are_those_of_the_time_range()
    {
        await using var server = await StoreServer.StartAsync();
        await server.PushAsync("""{"app":"web"}""", "now");
        (await server.PushJsonAsync("""{"streams":[{"stream":{"old":"x"},"values":[["5000000000","then"]]}]}"""))
            .Dispose();

        string[] answers =
        [
            await server.DataAsync("/loki/api/v1/labels", ("since", "1h")),
            await server.DataAsync("/loki/api/v1/labels", ("start", "1"), ("end", "9")),
            await server.DataAsync("/loki/api/v1/label/old/values", ("start", "6")),
            await server.DataAsync("/loki/api/v1/series", ("end", "9")),
            await server.DataAsync("/loki/api/v1/labels"),
        ];

        Assert.Equal(
        [
            """["app","service_name"]""", """["old","service_name"]""", "[]",
            """[{"old":"x","service_name":"unknown_service"}]""", """["app","old","service_name"]""",
        ], answers);
        Assert.Equal(
            HttpStatusCode.BadRequest, (await server.GetAsync("/loki/api/v1/labels", "", ("start", "x"))).Status);
    }

    [Fact]
    public async Task A_field_of_JSON_and_logfmt_lines_names_both_parsers()
    {
        await using var server = await StoreServer.StartAsync();
        await server.PushAsync("""{"app":"web"}""", """{"user":"a"}""", "user=b", "user=c");

        var (_, text) = await server.GetAsync("/loki/api/v1/detected_fields", "",
            ("query", """{app="web"}"""), ("end", $"{StoreServer.Now + 1}"));

        Assert.Contains("""
            "label":"user","type":"string","cardinality":3,"parsers":["json","logfmt"],"jsonPath":["user"]
            """, text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_is_formatted_or_called_invalid()
    {
        await using var server = await StoreServer.StartAsync();

        var formatted = await server.DataAsync("/loki/api/v1/format_query", ("query", """{a = "b"}|json"""));
        var (status, text) = await server.GetAsync("/loki/api/v1/format_query", "", ("query", "{a"));

        Assert.Equal("""{a="b"} | json""", JsonSerializer.Deserialize<string>(formatted));
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.StartsWith("""{"status":"invalid-query","error":"parse error""", text, StringComparison.Ordinal);
    }
}
