using System.IO.Compression;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Weir.Node.Deliver.Otlp;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Deliver.Otlp;

/// <summary>Answers of OTLP's receivers as they come over the wire.</summary>
public sealed class OtlpAnswerTests
{
    private static readonly byte[] FourRejected =
        new ExportAnswer { PartialSuccess = new PartialSuccess { Rejected = 4, ErrorMessage = "old" } }.ToByteArray();

    [Theory]
    [InlineData("identity", true, 207, "4 were rejected: old")]
    [InlineData("gzip", true, 207, "4 were rejected: old")]
    [InlineData("gzip", false, 200, "")]
    [InlineData("zstd", true, 207, "invalid response: some data may be rejected")]
    public async Task A_partial_success_of_gRPC_is_seen_however_it_is_packed(
        string encoding, bool isPartial, int status, string detail)
    {
        var isPacked = encoding != "identity";
        var message = isPartial ? FourRejected : [];
        if (isPacked) message = Pack(message);
        var head = new byte[GrpcFrame.HeaderBytes];
        new GrpcFrame(isPacked, (uint)message.Length).Write(head);

        var answer = await PushAsync(isGrpc: true, async response =>
        {
            response.StatusCode = 200;
            response.Headers["grpc-encoding"] = encoding;
            await response.Body.WriteAsync((byte[])[.. head, .. message]);
            response.AppendTrailer("grpc-status", "0");
        });

        Assert.Equal((status, detail), (answer.Status, answer.Detail));
    }

    [Fact]
    public async Task A_packed_partial_success_over_HTTP_is_seen()
    {
        var answer = await PushAsync(isGrpc: false, async response =>
        {
            (response.StatusCode, response.ContentType) = (200, "application/x-protobuf");
            response.Headers.ContentEncoding = "gzip";
            await response.Body.WriteAsync(Pack(FourRejected));
        });

        Assert.Equal((207, "4 were rejected: old"), (answer.Status, answer.Detail));
    }

    [Fact]
    public void A_truncated_answer_is_unreadable() =>
        Assert.Null(OtlpAnswer.Decompress(Pack(FourRejected)[..^9], "gzip"));

    [Theory]
    [InlineData(503, "application/octet-stream")]
    [InlineData(260, "application/octet-stream")]
    [InlineData(260, "application/x-protobuf")]
    public async Task The_status_message_of_Loki_is_read_whatever_type_it_has(int status, string type)
    {
        var answer = await PushAsync(isGrpc: false, async response =>
        {
            (response.StatusCode, response.ContentType) = (status, type);
            await response.Body.WriteAsync((byte[])[0x12, 3, .. "why"u8]);
        });

        Assert.Equal((status, "why"), (answer.Status, answer.Detail));
    }

    private static async Task<PushAnswer> PushAsync(bool isGrpc, Func<HttpResponse, Task> answer)
    {
        await using var server = await LoopbackServer.StartAsync(context => answer(context.Response), isHttp2: isGrpc);
        var options = new OtlpEndpointOptions
        {
            Url = $"http://127.0.0.1:{server.Port}",
            Signal = OtlpSignal.Logs,
            IsGrpc = isGrpc,
            Compression = OtlpCompression.Gzip,
            Timeout = TimeSpan.FromSeconds(30),
            Http = new HttpClientOptions(),
        };
        using IPlainPushClient client = isGrpc
            ? new OtlpGrpcClient(options, TimeProvider.System) : new OtlpHttpClient(options, TimeProvider.System);
        return await client.PushPlainAsync([new byte[] { 0x0a, 0 }], "", default);
    }

    private static byte[] Pack(byte[] message)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest)) gzip.Write(message);
        return packed.ToArray();
    }
}
