using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json;
using Weir.Node.Collect.Sources.Firehose;
using Weir.Node.Tests.Collect.Sources.Push;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Tests.Collect.Sources.Firehose;

/// <summary>What delivery streams of Amazon Data Firehose push.</summary>
public sealed class FirehoseSourceTests() : PushTrial("loki.source.awsfirehose.t")
{
    private const string CloudWatch =
        """
        {"messageType":"DATA_MESSAGE","owner":"111","logGroup":"/aws/lambda/pay","logStream":"a","subscriptionFilters":
        ["all"],"logEvents":[{"id":"1","timestamp":1700000000001,"message":"one"},
        {"id":"2","timestamp":1700000000002,"message":"two"}]}
        """;

    private FirehoseSourceOptions _options = new()
    {
        Http = Loopback,
        UseIncomingTimestamp = true,
        RelabelRules = new RelabelRules(
        [
            new RuleOptions { SourceLabels = ["__aws_firehose_source_arn"], TargetLabel = "arn" },
            new RuleOptions { SourceLabels = ["__aws_cw_log_group"], TargetLabel = "group" },
            new RuleOptions { SourceLabels = ["__aws_cw_matched_filters"], TargetLabel = "filters" },
        ]),
    };

    [Fact]
    public async Task An_unpaired_surrogate_does_not_merge_the_events_of_cloudwatch()
    {
        await StartAsync();

        await PostAsync(Request(Base64(Packed(CloudWatch.Replace("one", @"\ud83d", StringComparison.Ordinal)))));

        Assert.Equal(["\ufffd", "two"], await Receiver.LinesAsync(2));
    }

    [Fact]
    public async Task Records_are_lines_and_those_of_cloudwatch_hold_many()
    {
        await StartAsync();

        var (status, answer) = await PostAsync(
            Request(Base64("direct\n"u8), Base64(Packed(CloudWatch)), Base64(Packed("packed by its sender"))),
            """{"commonAttributes":{"lbl_team-a":"pay","other":"x"}}""");

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Equal("r1", answer.GetProperty("requestId").GetString());
        Assert.True(answer.GetProperty("timestamp").GetInt64() > 1_700_000_000_000);
        Assert.False(answer.TryGetProperty("errorMessage", out _));
        const string direct = """{arn="arn:x", team_a="pay"}""";
        const string events = """{arn="arn:x", filters="all", group="/aws/lambda/pay", team_a="pay"}""";
        Assert.Equal(
            [
                new(1_700_000_000_500_000_000, direct, "direct"),
                new(1_700_000_000_001_000_000, events, "one"), new(1_700_000_000_002_000_000, events, "two"),
                new(1_700_000_000_500_000_000, direct, "packed by its sender"),
            ],
            Receiver.Entries);
        Assert.Equal(3, Host.Metrics.Sum("loki_source_awsfirehose_records_received"));
    }

    [Fact]
    public async Task A_record_that_cannot_be_read_is_counted_and_the_others_are_delivered()
    {
        await StartAsync();
        var cut = Packed(CloudWatch)[..40];

        var (status, _) = await PostAsync(Request("no base64!", Base64(cut), "", Base64("good"u8)));

        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Equal(["good"], Receiver.Lines);
        Assert.Equal(2, Host.Metrics.Sum("loki_source_awsfirehose_record_errors"));
    }

    [Fact]
    public async Task A_truncated_record_is_a_loss_and_gives_no_cut_line()
    {
        await StartAsync();
        var whole = Packed(string.Join(' ', Enumerable.Range(0, 500)));

        await PostAsync(Request(Base64(whole.AsSpan(0, whole.Length / 2)), Base64("good"u8)));

        Assert.Equal(["good"], Receiver.Lines);
        Assert.Equal(1, Host.Metrics.Sum("loki_source_awsfirehose_record_errors"));
    }

    [Theory]
    [InlineData("{", "")]
    [InlineData("null", "")]
    [InlineData("{}", "")]
    [InlineData("""{"records":[{"data":5}]}""", "")]
    [InlineData("""{"records":[]}""", "no json")]
    [InlineData("""{"records":[]}""", """{"commonAttributes":5}""")]
    public async Task What_is_no_request_of_firehose_is_refused_in_its_own_format(string body, string attributes)
    {
        await StartAsync();

        var (status, answer) = await PostAsync(body, attributes);

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Equal("r1", answer.GetProperty("requestId").GetString());
        Assert.Contains("Firehose", answer.GetProperty("errorMessage").GetString());
    }

    [Theory]
    [InlineData("", HttpStatusCode.Unauthorized)]
    [InlineData("wrong", HttpStatusCode.Unauthorized)]
    [InlineData("right", HttpStatusCode.OK)]
    public async Task An_access_key_closes_the_listener(string key, HttpStatusCode expected)
    {
        _options = _options with { AccessKey = new Secret("right") };
        await StartAsync();
        Client.DefaultRequestHeaders.Add("X-Amz-Firehose-Access-Key", key);

        var (status, _) = await PostAsync(Request(Base64("a"u8)));

        Assert.Equal(expected, status);
        Assert.Equal(expected == HttpStatusCode.OK ? 1 : 0, Receiver.Lines.Count);
    }

    private static string Request(params string[] records) => JsonSerializer.Serialize(new
    {
        requestId = "r1", timestamp = 1_700_000_000_500, records = records.Select(data => new { data }),
    });

    private static string Base64(ReadOnlySpan<byte> data) => Convert.ToBase64String(data);

    private static byte[] Packed(string text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionMode.Compress)) gzip.Write(Encoding.UTF8.GetBytes(text));
        return packed.ToArray();
    }

    private Task StartAsync() =>
        StartAsync(new FirehoseSource(Host, Positions), _options with { ForwardTo = [Receiver] });

    private async Task<(HttpStatusCode Status, JsonElement Answer)> PostAsync(string body, string attributes = "")
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/awsfirehose/api/v1/push");
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        request.Headers.Add("X-Amz-Firehose-Request-Id", "r1");
        request.Headers.Add("X-Amz-Firehose-Source-Arn", "arn:x");
        if (attributes.Length > 0) request.Headers.Add("X-Amz-Firehose-Common-Attributes", attributes);
        using var answer = await Client.SendAsync(request);
        using var json = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        return (answer.StatusCode, json.RootElement.Clone());
    }
}
