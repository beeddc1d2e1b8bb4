using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Weir.EndToEnd.Tests.Support;
using Weir.Protocol.Otlp;
using Weir.Support.Otlp;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>What a listener on an open port meets: each gets its status and is counted, and nobody else
/// waits.</summary>
public sealed class HostileSenderTests : OtlpTrial
{
    private const int GrpcBytesMax = 4 * 1024 * 1024;
    private const string InvalidArgument = "3";
    private const string ResourceExhausted = "8";

    private static readonly byte[] Truncated = [0x0a, 9, 1];

    /// <summary>A log record whose trace ID has three bytes.</summary>
    private static readonly byte[] ShortId = [0x0a, 9, 0x12, 7, 0x12, 5, 0x4a, 3, 1, 2, 3];

    private readonly HttpClient _client = new();

    public override async Task DisposeAsync()
    {
        _client.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Bad_requests_get_their_status_and_are_counted()
    {
        await using var weir = Start(Receiver() + Exporters);
        await weir.ListenerAsync("otelcol.receiver.otlp.in");

        await GrpcAsync(InvalidArgument, Truncated);
        await GrpcAsync(InvalidArgument, ShortId);
        await GrpcAsync(InvalidArgument, Deep(200));
        await GrpcAsync(InvalidArgument, Pack(new byte[100])[..20], isCompressed: true);
        await GrpcAsync(InvalidArgument, new byte[10], claimed: 1000);
        await GrpcAsync(ResourceExhausted, new byte[GrpcBytesMax + 1]);
        await GrpcAsync(ResourceExhausted, Pack(new byte[64 * 1024 * 1024]), isCompressed: true);
        await HttpAsync(400, Truncated);
        await HttpAsync(400, ShortId);
        await HttpAsync(400, Deep(200));
        await HttpAsync(400, Pack(new byte[64 * 1024 * 1024]), encoding: "gzip");
        await HttpAsync(400, "{"u8.ToArray(), type: "application/json");
        await HttpAsync(400, Encoding.UTF8.GetBytes(new string('[', 100_000)), type: "application/json");
        await HttpAsync(415, [], encoding: "br");
        await HttpAsync(415, [], type: "text/plain");
        await HttpAsync(404, [], path: "/v1/nothing");

        const string Answers = "weir_otlp_answers_total{component_id=\"otelcol.receiver.otlp.in\",protocol=";
        Assert.Equal(5, await weir.MetricAsync($"{Answers}\"grpc\",status=\"InvalidArgument\"}}"));
        Assert.Equal(2, await weir.MetricAsync($"{Answers}\"grpc\",status=\"ResourceExhausted\"}}"));
        Assert.Equal(6, await weir.MetricAsync($"{Answers}\"http\",status=\"400\"}}"));
        Assert.Equal(1, await weir.MetricAsync($"{Answers}\"http\",status=\"404\"}}"));
        Assert.True(weir.PeakResidentBytes() < 400 << 20, "bombs were unpacked");
    }

    [Fact]
    public async Task Senders_that_stall_delay_nobody()
    {
        await using var weir = Start(Receiver() + Exporters);
        await weir.ListenerAsync("otelcol.receiver.otlp.in");
        var stalled = new List<TcpClient>();
        try
        {
            for (var i = 0; i < 1500; i++)
            {
                var sender = new TcpClient();
                stalled.Add(sender);
                await sender.ConnectAsync(IPAddress.Loopback, i % 2 == 0 ? HttpPort : GrpcPort);
                if (i % 3 == 0) await sender.GetStream().WriteAsync(HalfARequest());
            }

            using var http = new NumberedTelemetry(HttpPort, isGrpc: false);
            await http.SendAsync(5);
            await Sink.ArrivedAsync(http.Sent, Patience, () => weir.Log);
            using var grpc = new NumberedTelemetry(GrpcPort, isGrpc: true);
            await grpc.SendAsync(5);
        }
        finally
        {
            foreach (var sender in stalled) sender.Dispose();
        }

        static byte[] HalfARequest() => Encoding.ASCII.GetBytes(
            "POST /v1/logs HTTP/1.1\r\nHost: a\r\nContent-Type: application/x-protobuf\r\n"
            + "Content-Length: 100000\r\n\r\n12");
    }

    private static byte[] Deep(int depth)
    {
        var value = new AnyValue { IntValue = 1 };
        for (var i = 0; i < depth; i++) value = new AnyValue { ArrayValue = new ArrayValue { Values = { value } } };
        var scope = new ScopeLogs { LogRecords = { new LogRecord { Body = value } } };
        return new LogsRequest { ResourceLogs = { new ResourceLogs { ScopeLogs = { scope } } } }.ToByteArray();
    }

    private static byte[] Pack(byte[] body)
    {
        var packed = new MemoryStream();
        using (var stream = new GZipStream(packed, CompressionLevel.SmallestSize)) stream.Write(body);
        return packed.ToArray();
    }

    private async Task GrpcAsync(string status, byte[] message, bool isCompressed = false, int? claimed = null)
    {
        using var request = OtlpRequests.Grpc(
            GrpcPort, OtlpSignal.Logs, OtlpRequests.Frame(message, isCompressed, claimed), "gzip");
        using var answer = await _client.SendAsync(request);
        Assert.Equal(status, OtlpRequests.StatusOf(answer));
    }

    private async Task HttpAsync(
        int status, byte[] body, string path = "/v1/logs", string type = "application/x-protobuf", string encoding = "")
    {
        using var request = OtlpRequests.Http(HttpPort, path, body, type, encoding);
        using var answer = await _client.SendAsync(request);
        Assert.Equal(status, (int)answer.StatusCode);
    }
}
