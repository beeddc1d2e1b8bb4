using System.Net;
using Weir.Node.Deliver.Destinations;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Deliver.Otlp;

/// <summary>Sends OTLP export requests over HTTP.</summary>
/// <exception cref="ComponentException">The constructor cannot read a certificate.</exception>
internal sealed class OtlpHttpClient(OtlpEndpointOptions endpoint, TimeProvider time) : IPlainPushClient
{
    private const string ContentType = "application/x-protobuf";

    // Loki's status for a tenant or stream whose ingestion is blocked.
    private const int Blocked = 260;

    private readonly PushExchange _exchange = new(
        new LokiServerOptions
        {
            Url = HttpAddress.Parse(endpoint.Url),
            Timeout = endpoint.Timeout,
            Headers = endpoint.Headers,
            TenantHeaders = (endpoint.Client as OtlpClientOptions)?.PassedTo ?? [],
            ContentType = ContentType,
            ContentEncoding = OtlpBody.EncodingOf(endpoint.Compression),
        },
        endpoint.Http, time);

    public async ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null) =>
        OtlpBody.Unpack(body, endpoint.Compression, isFramed: false) is { } packed
            ? await _exchange.SendAsync([packed], tenant, ReadAsync, mayLeave, cancel, packed.Array)
            : new PushAnswer(PushOutcome.Answered, (int)HttpStatusCode.BadRequest, default, "corrupt fragment");

    /// <inheritdoc/>
    public ValueTask<PushAnswer> PushPlainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> request, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null)
    {
        if (OtlpBody.EncodingOf(endpoint.Compression).Length == 0)
            return _exchange.SendAsync(request, tenant, ReadAsync, mayLeave, cancel);
        var packed = OtlpBody.Pack(request, endpoint.Compression, isFramed: false);
        return _exchange.SendAsync([packed], tenant, ReadAsync, mayLeave, cancel, packed.Array);
    }

    public void Dispose() => _exchange.Dispose();

    private static async Task<PushAnswer> ReadAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        var status = (int)response.StatusCode;
        var bytes = await PushExchange.ReadBytesAsync(
            response, cancel, status == 400 ? PushAnswer.LongDetailMax : PushExchange.AnswerBytesMax);
        var retryAfter = PushExchange.RetryAfter(response);
        var isSuccess = response.IsSuccessStatusCode && status != Blocked;
        if (bytes.Length > 0 && response.Content.Headers.ContentEncoding.FirstOrDefault() is { } encoding
            && encoding != "identity")
        {
            var message = OtlpAnswer.Decompress(bytes, encoding);
            if (message is null && isSuccess) return OtlpAnswer.Unreadable;
            bytes = message ?? [];
        }

        var isMessage = response.Content.Headers.ContentType?.MediaType == ContentType;
        if (isSuccess) return ReadSuccess(status, bytes, isMessage);

        // Loki sends a protobuf Status with another content type. Its first byte is the tag of its code or message,
        // which plain text never starts with.
        if ((isMessage || bytes is [0x08 or 0x12, ..]) && RpcStatus.TryRead(bytes, out var refusal))
        {
            return new(PushOutcome.Answered, status, refusal.RetryAfter ?? retryAfter, LokiServer.Cut(refusal.Message))
            {
                LongDetail = refusal.Message.Length > PushAnswer.DetailMax ? refusal.Message : null,
            };
        }

        return new(PushOutcome.Answered, status, retryAfter, PushExchange.TextOf(bytes));
    }

    private static PushAnswer ReadSuccess(int status, byte[] bytes, bool isMessage)
    {
        var partial = isMessage ? OtlpAnswer.FindRejected(bytes) : null;
        if (partial is not null) return partial.Value with { Shape = new(status, SuccessBody.OptionalMessage) };

        var text = PushExchange.TextOf(bytes);
        var shape = bytes switch
        {
            [] when isMessage => new SuccessShape(status, SuccessBody.OptionalMessage),
            // The OpenTelemetry Collector sends an empty partial success. Some gateways send that as JSON.
            [0x0a, ..] when ExportResponse.TryRead(bytes, out _) => new SuccessShape(status, SuccessBody.Message),
            _ when text.Trim() == """{"partialSuccess":{}}""" => new SuccessShape(status, SuccessBody.Message),
            _ => SuccessShape.FromText(status, text),
        };
        var detail = isMessage && shape.Body != SuccessBody.Other ? "" : text;
        return new PushAnswer(PushOutcome.Answered, status, default, detail) { Shape = shape };
    }
}
