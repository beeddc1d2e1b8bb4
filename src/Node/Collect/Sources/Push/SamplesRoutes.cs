using System.Globalization;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Prometheus;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Collect.Sources.Push;

/// <summary>The HTTP route of <c>prometheus.receive_http</c>.</summary>
internal sealed class SamplesRoutes(
    IComponentHost host, PushIntake intake, PushBudget budget, ApiMetrics metrics, PushAccess access,
    Func<ReceiveHttpOptions> options, PushedSeries series)
    : PushRoutes(host, intake, budget, metrics, access, options, "the remote write version in Content-Type")
{
    private const string Path = "/api/v1/metrics/write";
    private const string Written = "X-Prometheus-Remote-Write-";

    private readonly Func<ReceiveHttpOptions> _options = options;

    public override void Map(IEndpointRouteBuilder routes) => routes.MapPost(Path, WriteAsync);

    protected override PushedBatches Read(
        HttpRequest request, string tenant, string form, ReadOnlySpan<byte> body, PushShare share)
    {
        var samples = new PushedSamples(series, share);
        if (form == ReceiveHttpOptions.Version2)
            Unpack(body, share, unpacked => ReadVersion2(unpacked, samples, share));
        else Unpack(body, share, samples.Read);
        var headers = request.HttpContext.Response.Headers;
        headers[$"{Written}Samples-Written"] = samples.Samples.ToString(CultureInfo.InvariantCulture);
        headers[$"{Written}Histograms-Written"] = samples.Histograms.ToString(CultureInfo.InvariantCulture);
        headers[$"{Written}Exemplars-Written"] = samples.Exemplars.ToString(CultureInfo.InvariantCulture);
        return new PushedBatches(samples.Batches, samples.Samples + samples.Histograms, samples.BytesHeld)
        {
            HasUnknownFields = samples.HasUnknownFields,
            HasExemplars = samples.Exemplars > 0,
        };
    }

    private Task WriteAsync(HttpContext context)
    {
        var isVersion2 = context.Request.ContentType?.Contains(
            ReceiveHttpOptions.Version2, StringComparison.Ordinal) ?? false;
        var message = isVersion2 ? ReceiveHttpOptions.Version2 : ReceiveHttpOptions.Version1;
        if (!_options().Messages.Contains(message))
        {
            return AdminServer.TextAsync(context, StatusCodes.Status415UnsupportedMediaType,
                $"{message} is not among accepted_remote_write_protobuf_messages");
        }

        // Remove the X-Prometheus-Remote-Write-*-Written headers from error responses, because senders treat those
        // counts as stored.
        context.Response.OnStarting(() =>
        {
            if (context.Response.StatusCode == StatusCodes.Status204NoContent) return Task.CompletedTask;
            foreach (var kind in (string[])["Samples", "Histograms", "Exemplars"])
                context.Response.Headers.Remove($"{Written}{kind}-Written");
            return Task.CompletedTask;
        });
        return AnswerAsync(context, Path, message);
    }

    private void ReadVersion2(ReadOnlySpan<byte> request, PushedSamples samples, PushShare share)
    {
        var bytesMax = _options().MessageSizeMax.Bytes;
        if (new SymbolRequest().TryConvert(request, new PieceWriter(share, samples.Read), bytesMax, out var fault))
            return;
        samples.Discard();
        throw new PushException(fault);
    }
}
