using System.Globalization;
using Google.Protobuf;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>Requests of OpenTelemetry on the way that lines take: fragments, spool, lanes, dead letters.</summary>
public sealed class TelemetryDeliveryTests
{
    private const string Id = "otelcol.exporter.otlp.default.traces";

    private readonly DeliveryFixture _fixture = new();

    [Fact]
    public void Requests_of_several_senders_join_and_arrive_whole()
    {
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces);

        _fixture.Run(Settings(endpoint), async () =>
        {
            await SendAsync("a", "b");
            await SendAsync("c");
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(["a", "b", "c"], endpoint.Spans);
        Assert.Single(endpoint.Stored);
        Assert.Equal(1, endpoint.PlainRequests);
        Assert.Equal(3, _fixture.Metrics.Sum("otelcol_exporter_sent_spans_total"));
    }

    [Fact]
    public void The_failed_spans_have_a_series_with_the_labels_of_the_sent_ones()
    {
        _fixture.Run(Settings(new OtlpEndpoint(OtlpSignal.Traces)), async () =>
        {
            await SendAsync("a");
            await _fixture.DeliveredAsync();

            var families = PushFamilies.OfTelemetry(_fixture.Metrics, "spans");
            string[] labels = [.. Assert.Single(families.SentEntries.Series).LabelValues, ""];
            Assert.Contains(families.FailedEntries!.Series, series => series.LabelValues.SequenceEqual(labels));
        }, Id);
    }

    [Fact]
    public void What_an_endpoint_puts_off_is_sent_again_and_arrives_once()
    {
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces, 503, 429, 502, 401, 404, 504, 408);

        _fixture.Run(Settings(endpoint), async () =>
        {
            await SendAsync("a");
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(["a"], endpoint.Spans);
        Assert.Empty(_fixture.Spool.DeadLetters);
    }

    [Fact]
    public void What_may_have_been_stored_is_sent_again()
    {
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces, 0);

        _fixture.Run(Settings(endpoint), async () =>
        {
            await SendAsync("a");
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(["a", "a"], endpoint.Spans);
    }

    [Theory]
    [InlineData(400, "ingester_error")]
    [InlineData(500, "ingester_error")]
    [InlineData(260, "ingestion_blocked")]
    [InlineData(OtlpAnswers.PartialSuccess, "partly_stored")]
    public void What_is_refused_for_good_is_kept_as_it_was_sent(int status, string reason)
    {
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces, status);

        _fixture.Run(Settings(endpoint), async () =>
        {
            await SendAsync("a", "b");
            await _fixture.DeliveredAsync();
            await SendAsync("c");
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(["c"], endpoint.Spans);
        var letter = Assert.Single(_fixture.Spool.DeadLetters).Letter;
        Assert.Equal((reason, status, 2), (letter.Reason, letter.StatusCode, letter.Facts.Entries));
        Assert.Equal(Request("a", "b"), TracesRequest.Parser.ParseFrom(OtlpEndpoint.Decode(letter.Body.Span)));
        Assert.Equal(2, _fixture.Metrics.Sum("otelcol_exporter_send_failed_spans_total"));
    }

    [Theory]
    [InlineData(413, "")]
    [InlineData(503, "grpc: received message larger than max (5000 vs. 1000)")]
    public void What_is_too_large_at_once_is_sent_in_parts(int status, string text)
    {
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces)
        {
            Gateway = (bytes, forward) => bytes > 1000 ? ScriptedPushClient.Status(status, text) : forward(),
        };
        string[] names = [.. Enumerable.Range(0, 50).Select(i => i.ToString("D100", CultureInfo.InvariantCulture))];

        _fixture.Run(Settings(endpoint), async () =>
        {
            await SendAsync(names);
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(names, endpoint.Spans);
        Assert.True(endpoint.Stored.Count > 1);
    }

    [Fact]
    public void A_request_above_the_size_of_a_fragment_becomes_several()
    {
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces);
        string[] names = [.. Enumerable.Range(0, 30).Select(i => i.ToString("D100000", CultureInfo.InvariantCulture))];

        _fixture.Run(Settings(endpoint), async () =>
        {
            await SendAsync(names);
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(names, endpoint.Spans);
        Assert.True(endpoint.Stored.Count >= 3);
    }

    [Fact]
    public void A_500_that_an_empty_request_gets_too_is_an_outage()
    {
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces, 500, 500, 500, 500);

        _fixture.Run(Settings(endpoint), async () =>
        {
            await SendAsync("a");
            await _fixture.DeliveredAsync();
        }, Id);

        Assert.Equal(["a"], endpoint.Spans);
        Assert.Empty(_fixture.Spool.DeadLetters);
    }

    [Theory]
    [InlineData(60, 500, false, 35, 40)]
    [InlineData(2, 500, false, 35, 40)]
    [InlineData(60, 2000, false, 6, 10)]
    [InlineData(60, 1, false, 150, 300)] // twice the input of ten minutes
    [InlineData(60, 0, false, 0, 2)]
    [InlineData(60, 500, true, 0, 2)]
    [InlineData(0, 500, false, 0, 2)]
    [Provokes("delivery.traces_paced")]
    [Trait("Kind", "Slow")]
    public void Only_the_backlog_of_an_outage_is_paced(int outage, int pace, bool isWeir, int least, int most)
    {
        var backAt = _fixture.Time.GetUtcNow().AddSeconds(outage);
        var arrivals = new List<DateTimeOffset>();
        var endpoint = new OtlpEndpoint(OtlpSignal.Traces)
        {
            Gateway = (_, forward) =>
            {
                if (_fixture.Time.GetUtcNow() < backAt) return ScriptedPushClient.Status(503);
                arrivals.Add(_fixture.Time.GetUtcNow());
                return forward() with { CoversAllStreams = isWeir };
            },
        };
        var settings = DeliveryFixture.Endpoint(endpoint) with { BacklogTracesPerSecond = pace, BatchBytes = 30_000 };

        _fixture.Run(DeliveryFixture.Settings(settings), async () =>
        {
            await SendTracesAsync(20_000);
            Assert.InRange((arrivals[^1] - arrivals[0]).TotalSeconds, least, most);
            var notes = _fixture.Events.DeliveryNotes.ListPaces(arrivals[^1]);
            Assert.Equal(least > 0, notes.Exists(note => note.Code == "delivery.traces_paced"));

            await Task.Delay(TimeSpan.FromMinutes(1), _fixture.Time);
            arrivals.Clear();
            await SendTracesAsync(5000);
            Assert.InRange((arrivals[^1] - arrivals[0]).TotalSeconds, 0, 1.5);
        }, Id);

        Assert.Equal(25_000, endpoint.Spans.Count);
    }

    private async Task SendTracesAsync(int count)
    {
        var request = Request([.. Enumerable.Repeat("get", count)]);
        foreach (var (index, span) in request.ResourceSpans[0].ScopeSpans[0].Spans.Index())
            span.TraceId = ByteString.CopyFromUtf8($"{index:D16}");
        using var inlet = _fixture.Delivery.TelemetryReceiverOf(Id).Open();
        await inlet.SendAsync(CollectingTelemetry.Batch(OtlpSignal.Traces, request), default);
        await _fixture.DeliveredAsync();
    }

    private static DestinationSettings Settings(OtlpEndpoint endpoint) =>
        DeliveryFixture.Settings(DeliveryFixture.Endpoint(endpoint));

    private static TracesRequest Request(params string[] names) => new()
    {
        ResourceSpans =
        {
            new ResourceSpans
            {
                ScopeSpans =
                {
                    new ScopeSpans { Spans = { names.Select(name => new Span { Name = name, EndTimeUnixNano = 5 }) } },
                },
            },
        },
    };

    private async Task SendAsync(params string[] names)
    {
        using var inlet = _fixture.Delivery.TelemetryReceiverOf(Id).Open();
        await inlet.SendAsync(CollectingTelemetry.Batch(OtlpSignal.Traces, Request(names)), default);
    }
}
