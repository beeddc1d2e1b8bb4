using System.Buffers;
using System.Globalization;
using System.Net;
using System.Text;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Deliver.Destinations;

/// <summary>Posts request bodies of any protocol to one URL. For each request, it reports whether the request was not
/// sent, was answered, or has an unknown outcome.</summary>
/// <exception cref="ComponentException">Thrown by the constructor if a certificate cannot be read.</exception>
internal sealed class PushExchange(LokiServerOptions options, HttpClientOptions http, TimeProvider time) : IDisposable
{
    /// <summary>The default limit on the bytes that are read from a response body.</summary>
    public const int AnswerBytesMax = 64 * 1024;

    private readonly LokiServer _server = new(options, http, time);
    private readonly ProxyOptions _proxy = http.Proxy;

    /// <summary>Whether requests must use HTTP/2, even without TLS. gRPC requires this.</summary>
    public bool IsHttp2Only { get; init; }

    /// <param name="read">Converts the HTTP response into a <see cref="PushAnswer"/>.</param>
    /// <param name="rented">The array from the shared pool that holds the body, which this method returns to the pool.
    /// Null if the caller owns the body's memory.</param>
    /// <param name="attempts">The number of earlier attempts to send this body. Mimir uses it to choose its
    /// <c>Retry-After</c>.</param>
    /// <inheritdoc cref="IPushClient.PushAsync"/>
    public async ValueTask<PushAnswer> SendAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant,
        Func<HttpResponseMessage, CancellationToken, Task<PushAnswer>> read, Func<bool>? mayLeave,
        CancellationToken cancel, byte[]? rented = null, int attempts = 0)
    {
        using var content = new PushContent(body, options, mayLeave) { Rented = rented };
        if (!LokiServer.IsTenant(tenant))
            return PushAnswer.CreateUnsent(EndpointFaults.InvalidTenant, LokiServer.NoTenant);
        if (HttpAddress.PlaceholderOf(_server.Url) is { } placeholder)
            return PushAnswer.CreateUnsent(EndpointFaults.Unresolved, placeholder);
        using var timeout = _server.StartTimeout();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        using var request = _server.Request(HttpMethod.Post, _server.Url, tenant);
        request.Content = content;
        if (attempts > 0)
            request.Headers.TryAddWithoutValidation("Retry-Attempt", attempts.ToString(CultureInfo.InvariantCulture));
        if (IsHttp2Only)
            (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        try
        {
            using var response = await _server.SendAsync(request, either.Token);
            return AddContext(await read(response, either.Token), request, response);
        }
        catch (HttpRequestException fault)
        {
            cancel.ThrowIfCancellationRequested();
            var text = FailureText.Of(fault);
            if (fault.HttpRequestError is HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError)
                text = AddIgnoredProxy(text);
            return Failed(content, text) with
            {
                Failure = RequestFailures.Classify(fault),
                Proxy = FailureText.Find<ProxyException>(fault)?.Proxy,
            };
        }
        catch (OperationCanceledException late)
        {
            cancel.ThrowIfCancellationRequested();
            // If sending the body has begun, report a plain timeout even if a connection attempt is still pending: the
            // request may have used another connection.
            var timedOut = _server.TimedOut + RedirectText.Of(late);
            if (content.HasBegun) return Failed(content, timedOut) with { Failure = EndpointFaults.Timeout };
            var proxy = FailureText.Find<UnconnectedException>(late)?.Proxy;
            return Failed(content, AddIgnoredProxy(FailureText.AddStep(_server.TimedOut, late))) with
            {
                Failure = proxy is null ? EndpointFaults.Timeout : EndpointFaults.ProxyFailed,
                Proxy = proxy,
            };
        }
    }

    public void Dispose() => _server.Dispose();

    /// <summary>The delay in the response's <c>Retry-After</c> header; zero if there is none.</summary>
    public static TimeSpan RetryAfter(HttpResponseMessage response)
    {
        if (response.Headers.RetryAfter is not { } header) return default;
        // A date is compared with the server's own Date header, because the local clock may be wrong by an hour or
        // more.
        var wait = header.Delta ?? header.Date - response.Headers.Date ?? default;
        return wait > TimeSpan.Zero ? wait : default;
    }

    /// <summary>Reads the start of the response body, until it has at least <paramref name="bytesMax"/> bytes. If the
    /// body is cut off, returns the part that arrived, because the status code decides the outcome.</summary>
    public static async Task<byte[]> ReadBytesAsync(
        HttpResponseMessage response, CancellationToken cancel, int bytesMax = AnswerBytesMax)
    {
        var bytes = new ArrayBufferWriter<byte>();
        try
        {
            await using var stream = await response.Content.ReadAsStreamAsync(cancel);
            while (bytes.WrittenCount < bytesMax)
            {
                var read = await stream.ReadAsync(bytes.GetMemory(), cancel);
                if (read == 0) break;
                bytes.Advance(read);
            }
        }
        catch (IOException)
        {
            // Keep the bytes that have arrived so far.
        }

        return bytes.WrittenSpan.ToArray();
    }

    public static string TextOf(ReadOnlySpan<byte> answer) =>
        Encoding.UTF8.GetString(answer.Length > PushAnswer.DetailMax ? answer[..PushAnswer.DetailMax] : answer);

    /// <summary>Hides echoed secrets, and adds what the request has met on its way, such as a proxy or a redirect.
    /// </summary>
    private PushAnswer AddContext(PushAnswer answer, HttpRequestMessage request, HttpResponseMessage response)
    {
        answer = answer with
        {
            CoversAllStreams = response.Headers.Contains(PushAnswer.AllStreamsHeader),
            Detail = EchoedSecrets.Hide(answer.Detail, response, _server.Url.Query),
            LongDetail = answer.LongDetail is null
                ? null : EchoedSecrets.Hide(answer.LongDetail, response, _server.Url.Query),
        };
        if (request.Options.TryGetValue(Transport.ClientCertificate, out var certificate))
            answer = answer with { ClientCertificate = certificate };
        if (answer.Status == 404) answer = answer with { Failure = ExplainNotFound(response) };
        if (answer.Status == 403 && request.Options.TryGetValue(Transport.ForwardingProxy, out var forwarder))
            answer = answer with { Failure = EndpointFaults.ForbiddenViaProxy, Proxy = forwarder };
        if (RedirectText.IsDeniedElsewhere(response))
            answer = answer with { Failure = answer.Failure ?? EndpointFaults.WrongUrl };
        if (RedirectText.Of(response) is { Length: > 0 } redirect) answer = answer with { Redirect = redirect };
        return request.Options.TryGetValue(ConnectionsHandler.RemoteAddress, out var address)
            ? answer with { Address = address } : answer;
    }

    private static FaultKind? ExplainNotFound(HttpResponseMessage response)
    {
        if (!response.Headers.TryGetValues(PushAnswer.FaultHeader, out var codes)) return null;
        return codes.Contains(EndpointFaults.StoreDisabled.Code) ? EndpointFaults.StoreDisabled : null;
    }

    private string AddIgnoredProxy(string failure)
    {
        var ignored = ConfiguredProxy.DescribeIgnored(_proxy, _server.Url);
        return ignored is null ? failure : $"{failure} ({ignored})";
    }

    private static PushAnswer Failed(PushContent content, string detail) =>
        new(content.HasBegun ? PushOutcome.Unknown : PushOutcome.NotSent, 0, default, LokiServer.Cut(detail));
}
