using System.Net;
using static Weir.Node.Tests.Deliver.Store.StoreServer;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>The requests that Grafana's Logs Drilldown makes, each answered in Loki's shape.</summary>
public sealed class StoreDrilldownTests : IAsyncLifetime
{
    private static readonly (string, string)[] Hour = [("start", $"{Now - 60 * Second}"), ("end", $"{Now + 1}")];

    private StoreServer _server = null!;

    public async Task InitializeAsync()
    {
        _server = await StartAsync();
        await _server.PushAsync("""{"app":"web","env":"prod"}""",
            """{"level":"error","took":"12ms","http":{"status":500}}""", """{"level":"info","took":"3ms"}""");
        await _server.PushAsync("""{"job":"db"}""", "level=warn rows=7 msg=slow");
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Every_stream_has_a_service()
    {
        await _server.PushAsync("""{"host":"a"}""", "1");

        var services = await _server.DataAsync("/loki/api/v1/label/service_name/values");
        var lines = await _server.LinesAsync("""{service_name="db"}""");

        Assert.Equal("""["db","unknown_service","web"]""", services);
        Assert.Equal(["level=warn rows=7 msg=slow"], lines);
    }

    [Theory]
    [InlineData("""{service_name=~".+"}""", "", "series",
        """[{"metric":{"service_name":"web"},"value":[1704164645,"82"]},"""
        + """{"metric":{"service_name":"db"},"value":[1704164645,"26"]}]""")]
    [InlineData("""{service_name="web"}""", "env", "series",
        """[{"metric":{"env":"prod"},"value":[1704164645,"82"]}]""")]
    [InlineData("""{service_name="db"}""", "", "labels",
        """[{"metric":{"job":""},"value":[1704164645,"26"]},"""
        + """{"metric":{"service_name":""},"value":[1704164645,"26"]}]""")]
    [InlineData("""{service_name=~".+"}""", "env", "series",
        """[{"metric":{"env":"prod"},"value":[1704164645,"82"]}]""")]
    [InlineData("""{service_name=~".+"}""", "job", "labels", """[{"metric":{"job":""},"value":[1704164645,"26"]}]""")]
    public async Task Volumes_are_bytes_by_what_was_asked_for_the_most_first(
        string query, string targets, string by, string expected)
    {
        var data = await _server.DataAsync("/loki/api/v1/index/volume",
            [("query", query), ("targetLabels", targets), ("aggregateBy", by), ("limit", "5000"), .. Hour]);

        Assert.Equal($$$"""{"resultType":"vector","result":{{{expected}}},"stats":{}}""", data);
    }

    [Fact]
    public async Task Volumes_over_time_are_a_matrix()
    {
        var data = await _server.DataAsync("/loki/api/v1/index/volume_range",
            ("query", """{service_name="web"}"""), ("step", "1s"), ("start", "1704164643"), ("end", "1704164645"));

        Assert.Equal(
            """{"resultType":"matrix","result":[{"metric":{"service_name":"web"},"values":"""
            + """[[1704164644,"53"],[1704164645,"29"]]}],"stats":{}}""", data);
    }

    [Fact]
    public async Task Labels_come_with_the_number_of_their_values()
    {
        var all = await _server.GetAsync("/loki/api/v1/detected_labels", "", ("query", ""));
        var some = await _server.GetAsync("/loki/api/v1/detected_labels", "", ("query", """{app="web"}"""));

        Assert.Equal(
            """{"detectedLabels":[{"label":"app","cardinality":1},{"label":"env","cardinality":1},"""
            + """{"label":"job","cardinality":1},{"label":"service_name","cardinality":2}]}""", all.Text);
        Assert.Equal(
            """{"detectedLabels":[{"label":"app","cardinality":1},{"label":"env","cardinality":1},"""
            + """{"label":"service_name","cardinality":1}]}""", some.Text);
    }

    [Fact]
    public async Task Fields_come_with_their_type_and_parser()
    {
        var json = await _server.GetAsync("/loki/api/v1/detected_fields", "",
            [("query", """{app="web"} | json | logfmt | drop __error__, __error_details__"""), .. Hour]);
        var logfmt = await _server.GetAsync("/loki/api/v1/detected_fields", "",
            [("query", """{job="db"}"""), ("limit", "2"), .. Hour]);
        var values = await _server.GetAsync("/loki/api/v1/detected_field/took/values", "",
            [("query", """{app="web"}"""), .. Hour]);
        var levels = await _server.GetAsync("/loki/api/v1/detected_field/detected_level/values", "",
            [("query", """{app="web"}"""), .. Hour]);

        Assert.Equal(
            """{"fields":[{"label":"detected_level","type":"string","cardinality":2,"parsers":null,"jsonPath":[]},"""
            + """{"label":"http_status","type":"int","cardinality":1,"parsers":["json"],"""
            + "\"jsonPath\":[\"http\",\"status\"]},"
            + """{"label":"level","type":"string","cardinality":2,"parsers":["json"],"jsonPath":["level"]},"""
            + """{"label":"took","type":"duration","cardinality":2,"parsers":["json"],"jsonPath":["took"]}],"""
            + "\"limit\":1000}",
            json.Text);
        Assert.Equal(
            """{"fields":[{"label":"detected_level","type":"string","cardinality":1,"parsers":null,"jsonPath":[]},"""
            + """{"label":"level","type":"string","cardinality":1,"parsers":["logfmt"],"jsonPath":[]}],"limit":2}""",
            logfmt.Text);
        Assert.Equal("""{"values":["12ms","3ms"],"limit":1000}""", values.Text);
        Assert.Equal("""{"values":["error","info"],"limit":1000}""", levels.Text);
    }

    [Fact]
    public async Task Levels_are_found_in_lines_where_a_query_asks_for_them()
    {
        var counts = await _server.InstantAsync(
            """sum by (detected_level) (count_over_time({service_name=~".+"} | detected_level != "" [1m]))""");
        var errors = await _server.LinesAsync("""{app="web"} | detected_level="error" | json | drop __error__""");

        Assert.Equal(
            """[{"metric":{"detected_level":"error"},"value":[1704164645,"1"]},"""
            + """{"metric":{"detected_level":"info"},"value":[1704164645,"1"]},"""
            + """{"metric":{"detected_level":"warn"},"value":[1704164645,"1"]}]""", counts);
        Assert.Contains("500", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Labels_of_lines_stand_apart_where_Grafana_asks_for_it()
    {
        using var pushed = await _server.PushJsonAsync($$"""
            {"streams":[{"stream":{"app":"api"},"values":[["{{Now}}","n=1",{"trace_id":"abc"}]]}]}
            """);
        var query = Uri.EscapeDataString("""{app="api"} | logfmt""");
        using var request = new HttpRequestMessage(
            HttpMethod.Get, $"/loki/api/v1/query_range?end={Now + 1}&query={query}");
        request.Headers.Add("X-Loki-Response-Encoding-Flags", "categorize-labels");

        using var answer = await _server.Client.SendAsync(request);

        Assert.Equal(
            """{"status":"success","data":{"resultType":"streams","encodingFlags":["categorize-labels"],"result":"""
            + """[{"stream":{"app":"api","service_name":"api"},"values":[["1704164645000000000","n=1","""
            + """{"structuredMetadata":{"trace_id":"abc"},"parsed":{"n":"1"}}]]}],"stats":{}}}""",
            await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task There_are_no_rules_and_no_alerts()
    {
        Assert.Equal("""{"groups":[]}""", await _server.DataAsync("/prometheus/api/v1/rules"));
        Assert.Equal("""{"alerts":[]}""", await _server.DataAsync("/prometheus/api/v1/alerts"));
    }

    [Fact]
    public async Task Patterns_of_the_tenant_are_counted_by_step_and_select_their_lines()
    {
        (string, string)[] asked = [("query", """{job="db"}"""), ("step", "1h"), .. Hour];
        var patterns = await _server.DataAsync("/loki/api/v1/patterns", asked);
        var foreign = await _server.GetAsync("/loki/api/v1/patterns", "other", asked);
        var limits = await _server.GetAsync("/loki/api/v1/drilldown-limits");

        Assert.Equal(
            """[{"pattern":"level=warn rows=<_> msg=slow","level":"warn","samples":[[1704164400,1]]}]""", patterns);
        Assert.Single(await _server.LinesAsync("""{job="db"} |> `level=warn rows=<_> msg=slow`"""));
        Assert.Contains("\"data\":[]", foreign.Text, StringComparison.Ordinal);
        Assert.Contains("\"pattern_ingester_enabled\":true", limits.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("index/volume?query=x")]
    [InlineData("index/volume?limit=5")]
    [InlineData("detected_fields?query=rate({a=\"b\"}[1m])")]
    [InlineData("detected_labels?query=x")]
    public async Task A_malformed_query_is_refused(string path)
    {
        var (status, _) = await _server.GetAsync($"/loki/api/v1/{path}&");

        Assert.Equal(HttpStatusCode.BadRequest, status);
    }
}
