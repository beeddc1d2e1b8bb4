using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Snappy;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>The receiver of remote write behind a real socket.</summary>
public sealed class ReceiveHttpTests : IAsyncLifetime
{
    private const string Version2Type = "application/x-protobuf;proto=io.prometheus.write.v2.Request";

    private readonly CollectingSamples _receiver = new();
    private readonly MemoryPositions _positions = new();
    private readonly RecordingHost _host = new("prometheus.receive_http.t");
    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _client = new();
    private Task _running = Task.CompletedTask;
    private ReceiveHttpSource _source = null!;

    private ReceiveHttpOptions _options = new()
    {
        Http = new ApiHttpOptions { Address = "127.0.0.1", Port = 0 },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _client.Dispose();
    }

    [Fact]
    public async Task Samples_exemplars_and_histograms_go_on_and_the_answer_says_that_they_are_durable()
    {
        await StartAsync();

        using var answer = await PostAsync(Request());

        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        Assert.Equal(
            ["{__name__=\"up\"} 1+wire 1000", "{__name__=\"up\"} 2 2000", "{__name__=\"up\"} histogram+wire 3000"],
            _receiver.Samples);
        Assert.Equal(1, _positions.Find(new SourceKey(_host.Id, "pushes"))?.Offset);
        Assert.Equal(3, _host.Metrics.Sum("prometheus_forwarded_samples_total"));
    }

    [Fact]
    public async Task A_request_with_only_an_exemplar_is_forwarded_and_counts_no_sample()
    {
        await StartAsync();
        byte[] label = [0x0a, 6, 0x0a, 1, (byte)'a', 0x12, 1, (byte)'b'];
        byte[] exemplar = [0x1a, 2, 0x18, 7];

        using var answer = await PostAsync([0x0a, 12, .. label, .. exemplar]);

        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        Assert.Equal(["{a=\"b\"} 0+wire 7"], _receiver.Samples);
        Assert.Equal(0, _host.Metrics.Sum("prometheus_forwarded_samples_total"));
    }

    [Fact]
    public async Task Version_2_is_refused_unless_it_is_accepted_and_then_answered_with_what_was_written()
    {
        await StartAsync();
        var request = new byte[] { 0x22, 0, 0x22, 1, (byte)'a', 0x2a, 8, 0x0a, 2, 1, 1, 0x12, 2, 0x10, 5 };

        using var refused = await PostAsync(request, Version2Type);
        _options = _options with { Messages = [ReceiveHttpOptions.Version2] };
        await _source.ApplyAsync((object)(_options with { ForwardTo = [_receiver] }), default);
        using var taken = await PostAsync(request, Version2Type);

        Assert.Equal(HttpStatusCode.UnsupportedMediaType, refused.StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, taken.StatusCode);
        Assert.Equal("1", taken.Headers.GetValues("X-Prometheus-Remote-Write-Samples-Written").Single());
        Assert.Equal(["{a=\"a\"} 0 5"], _receiver.Samples);
    }

    [Fact]
    public async Task A_malformed_request_is_refused_as_a_whole()
    {
        await StartAsync();

        using var answer = await PostAsync([.. Request(), 0x0a, 2, 0x12, 9]);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains("a malformed series at byte", await answer.Content.ReadAsStringAsync());
        Assert.False(answer.Headers.Contains("X-Prometheus-Remote-Write-Samples-Written"));
        Assert.Empty(_receiver.Samples);
    }

    [Fact]
    public async Task A_request_that_unpacks_to_more_than_the_limit_is_refused()
    {
        _options = ComponentText.Read<ReceiveHttpOptions>("""
            prometheus.receive_http "t" {
              forward_to            = []
              max_send_message_size = "1KiB"
            }
            """) with { Http = _options.Http };
        await StartAsync();

        using var answer = await PostAsync([0x12, 0x80, 0x10, .. new byte[2048]]);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains("larger than 1024 bytes", await answer.Content.ReadAsStringAsync());
    }

    /// <summary>A series with an exemplar behind its first sample, and a histogram.</summary>
    private static byte[] Request()
    {
        var labels = new LabelSets().Of([new Label(SeriesLabels.Name, "up")]).Series;
        byte[] exemplar = [0x1a, 2, 0x18, 7];
        byte[] histogram = [0x22, 3, 0x78, 0xb8, 0x17];
        var samples = new ArrayBufferWriter<byte>();
        samples.Advance(WriteRequestWriter.WriteSample(samples.GetSpan(32), 1000, 1));
        samples.Write(exemplar);
        samples.Advance(WriteRequestWriter.WriteSample(samples.GetSpan(32), 2000, 2));
        samples.Write(histogram);
        var request = new byte[FieldWriter.Bytes(labels.Length + samples.WrittenCount)];
        var written = WriteRequestWriter.WriteSeriesHeader(request, labels, samples.WrittenCount);
        samples.WrittenSpan.CopyTo(request.AsSpan(written));
        return request;
    }

    private async Task StartAsync()
    {
        _source = new ReceiveHttpSource(_host, _positions);
        await _source.ApplyAsync((object)(_options with { ForwardTo = [_receiver] }), default);
        _running = _source.RunAsync(_stop.Token);
        await _host.ReportedAsync(HealthState.Healthy, "listens");
    }

    private async Task<HttpResponseMessage> PostAsync(byte[] body, string type = "application/x-protobuf")
    {
        var block = new byte[SnappyEncoder.MaxCompressedLength(body.Length)];
        var length = new SnappyEncoder().Compress(body, block);
        using var content = new ByteArrayContent(block, 0, length);
        content.Headers.ContentType = MediaTypeHeaderValue.Parse(type);
        content.Headers.ContentEncoding.Add("snappy");
        var url = new Uri(((ApiStatus)_source.Status!).Address!, "/api/v1/metrics/write");
        return await _client.PostAsync(url, content);
    }
}
