using Weir.Protocol.Otlp;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Delivery.Pushing.Backends;

public sealed class LokiOtlpTests : IPushClient
{
    private const string Id = "otelcol.exporter.otlphttp.default.logs";

    private readonly DeliveryFixture _fixture = new();
    private readonly List<ReceivedEntry> _held = [];
    private int _requests;
    private string? _fault;
    private string? _error;
    private string _addedLabels = "";

    private LokiRules Loki => field ??= new LokiRules(_fixture.Time) { LineBytesMax = 100, StreamsMax = 100 };

    private int Rejected => _fixture.Spool.DeadLetters.Sum(stored => stored.Letter.Facts.Entries);

    [Theory]
    [InlineData("/otlp/v1/logs", 2, 3)]
    [InlineData("/v1/logs", 0, 1)]
    [Provokes("rejected.records_too_far_behind")]
    public void Late_streams_get_their_own_requests_only_at_Lokis_path(string path, int rejected, int requests)
    {
        Loki.Take([new("", "{service_name=\"shop\"}", Ago(0), "of another replica")], 0, _ => { });

        Send(path, Records("shop", "x", 90, 80, 10), Records("cart", "x", 90), Records("web", "x", 0));

        Assert.Equal((3, rejected, requests), (_held.Count, Rejected, _requests));
        Assert.Equal(rejected > 0 ? "rejected.records_too_far_behind" : null, _fault);
    }

    [Fact]
    public void Resources_of_one_stream_are_sent_oldest_first()
    {
        Send("/otlp/v1/logs", Records("shop", "a", 200, 100, 0), Records("shop", "b", 201, 101, 1));

        Assert.Equal((6, 0), (_held.Count, Rejected));
    }

    [Fact]
    public void An_oversized_record_is_the_only_dead_letter_of_a_fresh_request()
    {
        Send("/otlp/v1/logs", Records("shop", new('x', 101), 0), Records("shop", "x", 0), Records("web", "x", 0));

        Assert.Equal((2, 1, 1), (_held.Count, Rejected, _requests));
    }

    [Theory]
    [InlineData("web", "")]
    [InlineData("shop", "")]
    [InlineData("shop", ", team=\"a\"")]
    public void The_oversized_record_is_found_although_Loki_has_other_labels(string neighbour, string addedLabels)
    {
        _addedLabels = addedLabels;

        Send("/otlp/v1/logs", AddInstance(Records("shop", new('x', 101), 0)), Records(neighbour, "x", 0, 1));

        Assert.Equal((2, 1), (_held.Count, Rejected));
    }

    [Theory]
    [InlineData("entry for stream '{service_name=\"shop\"}' has 9 label names; limit 8")]
    [InlineData("2 errors like: max entry size '0' bytes exceeded for stream '{service_name=\"shop\"}'")]
    public void Without_a_matching_count_every_stream_with_the_named_labels_is_suspect(string error)
    {
        _error = error;

        Send("/otlp/v1/logs", AddInstance(Records("shop", "x", 0)), Records("shop", "", 0), Records("web", "", 0));

        Assert.Equal(("partly_stored", 2), (Assert.Single(_fixture.Spool.DeadLetters).Letter.Reason, Rejected));
    }

    [Fact]
    public void Oversized_records_in_many_streams_are_the_only_dead_letters()
    {
        Send("/otlp/v1/logs", [.. Enumerable.Range(0, 120).Select(i => Records($"s{i % 60}", new('x', 41 + i), 0))]);

        Assert.Equal((60, 60, 1), (_held.Count, Rejected, _requests));
    }

    [Fact]
    public void A_record_that_fails_the_whole_request_is_found()
    {
        Send("/otlp/v1/logs", Records("shop", "x", 0), Records("shop", "bad name", 0), Records("web", "x", 0));

        Assert.Equal((2, 1), (_held.Count, Rejected));
    }

    [Fact]
    public void At_the_stream_limit_only_the_named_stream_is_certainly_absent()
    {
        Send("/otlp/v1/logs", [.. Enumerable.Range(0, 101).Select(i => Records($"s{i}", "x", 0))]);

        Assert.Equal(
            ["100 partly_stored", "1 stream_limit_reached"],
            _fixture.Spool.DeadLetters.Select(stored => $"{stored.Letter.Facts.Entries} {stored.Letter.Reason}"));
    }

    ValueTask<PushAnswer> IPushClient.PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel, Func<bool>? mayLeave)
    {
        _requests++;
        if (_error is not null) return new(ScriptedPushClient.Status(400, _error));
        var request = LogsRequest.Parser.ParseFrom(OtlpEndpoint.Decode([.. body.SelectMany(piece => piece.ToArray())]));
        var entries =
            from resource in request.ResourceLogs
            from record in resource.ScopeLogs[0].LogRecords
            let stream = $"{{service_name=\"{resource.Resource.Attributes[0].Value.StringValue}\"{_addedLabels}}}"
            select new ReceivedEntry("", stream, (long)record.TimeUnixNano, record.Body.StringValue);
        if (entries.Any(entry => entry.Line == "bad name"))
            return new(ScriptedPushClient.Status(400, "symbolizer lookup: label name is empty"));
        return new(Loki.Take([.. entries], 0, _held.Add));
    }

    void IDisposable.Dispose() => _held.Clear();

    /// <summary>A label by default, but not in this Loki.</summary>
    private static ResourceLogs AddInstance(ResourceLogs logs)
    {
        logs.Resource.Attributes.Add(new KeyValue { Key = "service.instance.id", Value = new() { StringValue = "1" } });
        return logs;
    }

    private long Ago(int minutes) => UnixNanoseconds.Of(_fixture.Time.GetUtcNow().AddMinutes(-minutes));

    private ResourceLogs Records(string service, string line, params int[] ages)
    {
        var name = new KeyValue { Key = "service.name", Value = new() { StringValue = service } };
        var records = ages.Select(
            age => new LogRecord { TimeUnixNano = (ulong)Ago(age), Body = new() { StringValue = line } });
        return new ResourceLogs
        {
            Resource = new() { Attributes = { name } }, ScopeLogs = { new ScopeLogs { LogRecords = { records } } },
        };
    }

    private void Send(string path, params ResourceLogs[] resources) =>
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(this) with { Path = path }), async () =>
        {
            using var inlet = _fixture.Delivery.TelemetryReceiverOf(Id).Open();
            var request = new LogsRequest { ResourceLogs = { resources } };
            await inlet.SendAsync(CollectingTelemetry.Batch(OtlpSignal.Logs, request), default);
            await _fixture.DeliveredAsync();
            _fault = _fixture.Delivery.Lanes[0].Fault?.Code;
        }, Id);
}
