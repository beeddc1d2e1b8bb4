using System.Net;
using System.Net.Http.Headers;
using Weir.Node.Deliver.Destinations;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Deliver.Otlp;

/// <summary>Sends OTLP export requests over gRPC, with one call for each request.</summary>
/// <exception cref="ComponentException">The constructor cannot read a certificate.</exception>
internal sealed class OtlpGrpcClient : IPlainPushClient
{
    // The text that the various servers' errors for an oversized message have in common.
    private const string TooLarge = "larger than max";

    private readonly OtlpCompression _compression;
    private readonly PushExchange _exchange;

    public OtlpGrpcClient(OtlpEndpointOptions endpoint, TimeProvider time)
    {
        _compression = endpoint.Compression;
        var encoding = OtlpBody.EncodingOf(_compression);
        var headers = new Dictionary<string, string>(endpoint.Headers, StringComparer.OrdinalIgnoreCase)
        {
            ["te"] = "trailers",
            ["grpc-accept-encoding"] = "identity",
            ["grpc-encoding"] = encoding.Length > 0 ? encoding : "identity",
        };
        _exchange = new PushExchange(
            new LokiServerOptions
            {
                Url = new Uri(HttpAddress.Parse(endpoint.Url), PathOf(endpoint.Signal)),
                Timeout = endpoint.Timeout,
                Headers = headers,
                TenantHeaders = (endpoint.Client as OtlpClientOptions)?.PassedTo ?? [],
                ContentType = "application/grpc",
            },
            endpoint.Http, time) { IsHttp2Only = true };
    }

    public async ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null) =>
        OtlpBody.Unpack(body, _compression, isFramed: true) is { } packed
            ? await _exchange.SendAsync([packed], tenant, ReadAsync, mayLeave, cancel, packed.Array)
            : new PushAnswer(PushOutcome.Answered, (int)HttpStatusCode.BadRequest, default, "corrupt fragment");

    /// <inheritdoc/>
    public ValueTask<PushAnswer> PushPlainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> request, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        var packed = OtlpBody.Pack(request, _compression, isFramed: true);
        return _exchange.SendAsync([packed], tenant, ReadAsync, mayLeave, cancel, packed.Array);
    }

    public void Dispose() => _exchange.Dispose();

    /// <summary>Maps a gRPC status to a result with the equivalent HTTP status.</summary>
    internal static PushAnswer AnswerOf(in RpcStatus status)
    {
        var code = status.Code switch
        {
            RpcCode.Ok => 200,
            RpcCode.ResourceExhausted when status.Message.Contains(TooLarge, StringComparison.Ordinal) => 413,
            // Other ResourceExhausted errors are retried even without a retry delay, because some rate-limiting servers
            // send none.
            RpcCode.ResourceExhausted => 429,
            RpcCode.Cancelled or RpcCode.DeadlineExceeded or RpcCode.Aborted or RpcCode.OutOfRange
                or RpcCode.Unavailable or RpcCode.DataLoss => 503,
            RpcCode.Unauthenticated => 401,
            RpcCode.PermissionDenied => 403,
            RpcCode.Unimplemented or RpcCode.NotFound => 404,
            RpcCode.InvalidArgument => 400,
            _ => 500,
        };
        var text = status.Code == RpcCode.Ok ? "" : $"gRPC {status.Code}: {status.Message}";
        return new PushAnswer(PushOutcome.Answered, code, status.RetryAfter ?? default, LokiServer.Cut(text));
    }

    private static string PathOf(OtlpSignal signal) => signal switch
    {
        OtlpSignal.Logs => OtlpServices.Logs,
        OtlpSignal.Metrics => OtlpServices.Metrics,
        _ => OtlpServices.Traces,
    };

    private static async Task<PushAnswer> ReadAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        var bytes = await PushExchange.ReadBytesAsync(response, cancel);
        var headers = response.TrailingHeaders.Contains("grpc-status")
            ? response.TrailingHeaders : (HttpHeaders)response.Headers;
        if (!int.TryParse(ValueOf(headers, "grpc-status"), out var code))
        {
            return response.IsSuccessStatusCode
                ? new(PushOutcome.Unknown, 0, default, "the response ended without a grpc-status")
                : new(PushOutcome.Answered, (int)response.StatusCode, PushExchange.RetryAfter(response),
                    PushExchange.TextOf(bytes));
        }

        var status = new RpcStatus((RpcCode)code, Uri.UnescapeDataString(ValueOf(headers, "grpc-message")));
        if (status.Code != RpcCode.Ok) return AnswerOf(status with { RetryAfter = DelayIn(headers) });
        if (bytes.Length < GrpcFrame.HeaderBytes) return AnswerOf(status);
        // grpc-go compresses its response like the request, regardless of grpc-accept-encoding.
        var message = GrpcFrame.TryRead(bytes, out var frame) ? bytes[GrpcFrame.HeaderBytes..] : null;
        if (message is { Length: > 0 } && frame.IsCompressed)
            message = OtlpAnswer.Decompress(message, ValueOf(response.Headers, "grpc-encoding"));
        return message is null ? OtlpAnswer.Unreadable : OtlpAnswer.FindRejected(message) ?? AnswerOf(status);
    }

    private static TimeSpan? DelayIn(HttpHeaders headers)
    {
        var text = ValueOf(headers, "grpc-status-details-bin");
        // gRPC omits the base64 padding.
        var padded = text.PadRight((text.Length + 3) / 4 * 4, '=');
        var details = new byte[padded.Length];
        return Convert.TryFromBase64String(padded, details, out var length)
            && RpcStatus.TryRead(details.AsSpan(0, length), out var status) ? status.RetryAfter : null;
    }

    private static string ValueOf(HttpHeaders headers, string name) =>
        headers.TryGetValues(name, out var values) ? values.First() : "";
}
