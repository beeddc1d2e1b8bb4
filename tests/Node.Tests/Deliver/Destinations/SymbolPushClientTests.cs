using System.Buffers;
using Microsoft.AspNetCore.Http;
using Weir.Node.Deliver.Destinations;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Snappy;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Deliver.Destinations;

public sealed class SymbolPushClientTests
{
    private const string Receipt = "X-Prometheus-Remote-Write-Samples-Written";

    [Fact]
    public async Task A_push_arrives_as_a_request_of_version_2()
    {
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 204;
            context.Response.Headers[Receipt] = "2";
            return Task.CompletedTask;
        });
        using var client = Client(server.Url);

        var answer = await client.PushAsync([Block(("up", 1), ("load", 2))], "", default);

        Assert.Equal(204, answer.Status);
        var seen = Assert.Single(server.Seen);
        Assert.Equal("application/x-protobuf;proto=io.prometheus.write.v2.Request", seen.Headers.ContentType);
        var plain = new byte[1000];
        Assert.True(SnappyDecoder.TryDecompress(seen.Body, plain, out var length));
        var converted = new ArrayBufferWriter<byte>();
        Assert.True(new SymbolRequest().TryConvert(plain.AsSpan(0, length), converted, 1000, out var fault), fault);
        Assert.Equal(Request(("up", 1), ("load", 2)), converted.WrittenSpan);
    }

    [Fact]
    public async Task An_endpoint_that_does_not_say_what_it_has_stored_has_stored_nothing()
    {
        await using var server = await LoopbackServer.StartAsync();
        using var client = Client(server.Url);

        var answer = await client.PushAsync([Block(("up", 1))], "", default);

        Assert.Equal((PushOutcome.Answered, 415), (answer.Outcome, answer.Status));
        Assert.Contains("the endpoint returned 204", answer.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0", "0", 0)]
    [InlineData("2", "1", 3)]
    public async Task The_answer_says_how_many_samples_were_written(string samples, string histograms, long written)
    {
        await using var server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.Headers[Receipt] = samples;
            context.Response.Headers["X-Prometheus-Remote-Write-Histograms-Written"] = histograms;
            return Task.CompletedTask;
        });
        using var client = Client(server.Url);

        var answer = await client.PushAsync([Block(("up", 1))], "", default);

        Assert.Equal((204, written), (answer.Status, answer.Written));
    }

    [Fact]
    public async Task Only_a_push_that_is_sent_again_names_its_attempt()
    {
        await using var server = await LoopbackServer.StartAsync();
        using var client = Client(server.Url);

        await client.PushAsync([Block(("up", 1))], "", default);
        await client.PushAgainAsync([Block(("up", 1))], "", attempts: 2, default);

        Assert.Equal(["", "2"], server.Seen.Select(seen => seen.Headers["Retry-Attempt"].ToString()));
    }

    private static SymbolPushClient Client(Uri url) => new(new LokiPushClient(
        new LokiServerOptions
        {
            Url = url, ContentEncoding = "snappy", ReceiptHeader = Receipt,
            ContentType = "application/x-protobuf;proto=io.prometheus.write.v2.Request",
        },
        new HttpClientOptions(), TimeProvider.System));

    private static byte[] Block(params (string Name, double Value)[] samples)
    {
        var request = Request(samples);
        var block = new byte[SnappyEncoder.MaxCompressedLength(request.Length)];
        return block[..new SnappyEncoder().Compress(request, block)];
    }

    private static byte[] Request(params (string Name, double Value)[] samples)
    {
        var (sets, request, written) = (new LabelSets(), new byte[1000], 0);
        foreach (var (name, value) in samples)
        {
            var series = sets.Of([new Label(SeriesLabels.Name, name), new Label("job", "a")]).Series;
            written += WriteRequestWriter.WriteSeriesHeader(
                request.AsSpan(written), series, WriteRequestWriter.SampleBytes(5, value));
            written += WriteRequestWriter.WriteSample(request.AsSpan(written), 5, value);
        }

        return request[..written];
    }
}
