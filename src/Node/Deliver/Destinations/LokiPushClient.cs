using System.Globalization;
using System.Net;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Deliver.Destinations;

/// <summary>Pushes to an endpoint over HTTP: to Loki, or by remote write.</summary>
/// <exception cref="ComponentException">Thrown by the constructor if a certificate cannot be read.</exception>
public sealed class LokiPushClient(LokiServerOptions options, HttpClientOptions http, TimeProvider time) : IPushClient
{
    private const string HistogramsHeader = "X-Prometheus-Remote-Write-Histograms-Written";

    private readonly PushExchange _exchange = new(options, http, time);

    public ValueTask<PushAnswer> PushAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
        Func<bool>? mayLeave = null) => _exchange.SendAsync(body, tenant, ReadAsync, mayLeave, cancel);

    /// <inheritdoc/>
    public ValueTask<PushAnswer> PushAgainAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, int attempts, CancellationToken cancel,
        Func<bool>? mayLeave = null) =>
        _exchange.SendAsync(body, tenant, ReadAsync, mayLeave, cancel, attempts: attempts);

    public void Dispose() => _exchange.Dispose();

    private async Task<PushAnswer> ReadAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        long? written = null;
        if (response.IsSuccessStatusCode && options.ReceiptHeader.Length > 0)
        {
            var samples = ReadCount(response, options.ReceiptHeader);
            var histograms = ReadCount(response, HistogramsHeader);
            if (samples is null && histograms is null) return CreateMissingReceipt((int)response.StatusCode);
            written = (samples ?? 0) + (histograms ?? 0);
        }

        var hasNoContent = response.StatusCode == HttpStatusCode.NoContent;
        var status = (int)response.StatusCode;
        var bytesMax = status == 400 ? PushAnswer.LongDetailMax : PushAnswer.DetailMax;
        var text = hasNoContent ? "" : await LokiServer.ReadTextAsync(response, cancel, bytesMax);
        return new(PushOutcome.Answered, status, PushExchange.RetryAfter(response), LokiServer.Cut(text))
        {
            LongDetail = text.Length > PushAnswer.DetailMax ? text : null,
            Written = written,
            Shape = response.IsSuccessStatusCode && written is null ? SuccessShape.FromText(status, text) : null,
        };
    }

    private static long? ReadCount(HttpResponseMessage response, string header)
    {
        if (!response.Headers.TryGetValues(header, out var values)) return null;
        var isNumber = long.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out var count);
        return isNumber ? count : null;
    }

    private static PushAnswer CreateMissingReceipt(int status) => new(
        PushOutcome.Answered, (int)HttpStatusCode.UnsupportedMediaType, default,
        $"the endpoint returned {status} without a count of written samples: it does not support this message type");
}
