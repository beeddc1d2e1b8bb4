using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using Weir.Protocol.Otlp;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>Requests as clients of OTLP send them, right or wrong.</summary>
internal static class OtlpRequests
{
    private const int HeaderBytes = 5; // of a message of gRPC

    /// <param name="encoding">As the header names it; "" for none.</param>
    public static HttpRequestMessage Http(
        int port, string path, byte[] body, string type = "application/x-protobuf", string encoding = "")
    {
        var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{port}{path}")
        {
            Content = new ByteArrayContent(body),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue(type);
        if (encoding.Length > 0) request.Content.Headers.ContentEncoding.Add(encoding);
        return request;
    }

    /// <param name="framed">From <see cref="Frame"/>.</param>
    /// <param name="encoding">Of a message that is compressed.</param>
    public static HttpRequestMessage Grpc(int port, OtlpSignal signal, byte[] framed, string encoding = "identity")
    {
        var service = signal switch
        {
            OtlpSignal.Logs => "logs.v1.LogsService",
            OtlpSignal.Metrics => "metrics.v1.MetricsService",
            _ => "trace.v1.TraceService",
        };
        var request = Http(port, $"/opentelemetry.proto.collector.{service}/Export", framed, "application/grpc");
        (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        request.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        request.Headers.Add("grpc-encoding", encoding);
        return request;
    }

    /// <param name="claimed">The length that the head tells; null: the right one.</param>
    public static byte[] Frame(byte[] message, bool isCompressed = false, int? claimed = null)
    {
        var framed = new byte[HeaderBytes + message.Length];
        framed[0] = isCompressed ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), claimed ?? message.Length);
        message.CopyTo(framed.AsSpan(HeaderBytes));
        return framed;
    }

    /// <summary>The code in the trailers, or in the head where there is no body.</summary>
    public static string StatusOf(HttpResponseMessage answer) =>
        (answer.TrailingHeaders.TryGetValues("grpc-status", out var values)
            || answer.Headers.TryGetValues("grpc-status", out values)) ? values.Single() : "";
}
