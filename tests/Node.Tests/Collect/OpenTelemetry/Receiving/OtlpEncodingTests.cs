using System.IO.Compression;
using System.Net;
using Google.Protobuf;
using Weir.Protocol.Checksums;
using Weir.Protocol.Otlp;
using Weir.Routing.Delivery.Destinations;
using Weir.Support;
using Weir.Support.Otlp;
using ZstdSharp;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Receiving;

/// <summary>Requests that are packed, well or badly.</summary>
public sealed class OtlpEncodingTests : OtlpTrial
{
    [Theory]
    [InlineData("")]
    [InlineData("gzip")]
    [InlineData("deflate")]
    [InlineData("snappy")]
    [InlineData("x-snappy-framed")]
    [InlineData("zstd")]
    public async Task A_request_over_HTTP_is_answered_once_it_is_durable(string encoding)
    {
        await StartAsync();

        using var answer = await PostAsync("/v1/logs", Pack(Logs.ToByteArray(), encoding), Protobuf, encoding);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(Protobuf, answer.Content.Headers.ContentType?.MediaType);
        Assert.Empty(await answer.Content.ReadAsByteArrayAsync());
        Assert.Equal([Logs], Receiver.All<LogsRequest>());
        Assert.Equal(Receiver.Records.Count, Host.Metrics.Sum("otelcol_receiver_accepted_log_records_total"));
    }

    [Fact]
    public async Task An_unknown_encoding_is_answered_with_those_that_are_taken()
    {
        await StartAsync();

        using var answer = await PostAsync("/v1/logs", Logs.ToByteArray(), Protobuf, "lz4");

        Assert.Equal(HttpStatusCode.UnsupportedMediaType, answer.StatusCode);
        Assert.Equal("gzip, deflate, snappy, zstd", string.Join(", ", answer.Headers.GetValues("Accept-Encoding")));
        Assert.True(RpcStatus.TryRead(await answer.Content.ReadAsByteArrayAsync(), out var status));
        Assert.Contains("the encoding lz4 is not supported", status.Message);
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("snappy")]
    [InlineData("x-snappy-framed")]
    [InlineData("zstd")]
    public async Task A_body_that_unpacks_to_more_than_the_limit_is_refused(string encoding)
    {
        Options = Options with { Http = Options.Http! with { MessageSizeMax = new(4096) } };
        await StartAsync();

        using var answer = await PostAsync("/v1/logs", Pack(new byte[60_000], encoding), Protobuf, encoding);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.True(RpcStatus.TryRead(await answer.Content.ReadAsByteArrayAsync(), out var status));
        Assert.Equal("received message larger than max (4096 bytes)", status.Message);
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("deflate")]
    [InlineData("snappy")]
    [InlineData("x-snappy-framed")]
    [InlineData("zstd")]
    public async Task A_truncated_body_is_refused(string encoding)
    {
        await StartAsync();

        using var answer = await PostAsync("/v1/logs", Pack(Logs.ToByteArray(), encoding)[..^1], Protobuf, encoding);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Empty(Receiver.Records);
    }

    [Fact]
    public async Task Damaged_bodies_are_answered_whatever_they_are()
    {
        await StartAsync();
        using var grpc = ClientOf(isGrpc: true, OtlpSignal.Logs, OtlpCompression.None);
        var random = new Random(3);
        string[] encodings = ["", "gzip", "snappy", "x-snappy-framed", "zstd"];
        for (var i = 0; i < 200; i++)
        {
            var encoding = encodings[i % encodings.Length];
            var damaged = Fuzz.Damage(random, Pack(Logs.ToByteArray(), encoding));

            var answer = await grpc.PushAsync([Block(damaged)], "", default);
            using var response = await PostAsync("/v1/logs", damaged, Protobuf, encoding);

            Assert.True(answer.Status is 200 or 400, answer.Detail);
            Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.BadRequest);
        }
    }

    private static byte[] Pack(byte[] body, string encoding)
    {
        if (encoding == "snappy") return Block(body);
        if (encoding == "x-snappy-framed") return Frame(body);
        var packed = new MemoryStream();
        using (var stream = Packing(packed, encoding)) stream.Write(body);
        return packed.ToArray();
    }

    /// <summary>A stream of a single frame.</summary>
    private static byte[] Frame(byte[] body)
    {
        var (block, checksum) = (Block(body), Crc32C.Of(body));
        return
        [
            0xff, 6, 0, 0, .. "sNaPpY"u8, .. BitConverter.GetBytes((block.Length + 4) << 8),
            .. BitConverter.GetBytes(((checksum >> 15) | (checksum << 17)) + 0xa282ead8), .. block,
        ];
    }

    private static Stream Packing(Stream packed, string encoding) => encoding switch
    {
        "gzip" => new GZipStream(packed, CompressionLevel.Fastest),
        "deflate" => new ZLibStream(packed, CompressionLevel.Fastest),
        "zstd" => new CompressionStream(packed),
        _ => packed,
    };
}
