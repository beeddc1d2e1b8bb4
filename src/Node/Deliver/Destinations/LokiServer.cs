using System.Buffers;
using System.Text;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Deliver.Destinations;

/// <summary>An HTTP client for one URL of a Loki or remote write server. It applies the headers, tenant and timeout
/// that all requests to that URL share.</summary>
internal sealed class LokiServer : IDisposable
{
    /// <summary>The error for a request that was not sent because <see cref="IsTenant"/> rejected its tenant.</summary>
    public const string NoTenant = TenantIds.NotSendable;

    private const string TenantHeader = "X-Scope-OrgID";

    private readonly HttpMessageInvoker _http;
    private readonly LokiServerOptions _options;
    private readonly TimeProvider _time;
    private readonly Version _version;
    private readonly string[] _tenantHeaders;

    /// <exception cref="ComponentException">A certificate cannot be read.</exception>
    public LokiServer(LokiServerOptions options, HttpClientOptions http, TimeProvider time)
    {
        _options = options;
        _time = time;
        _tenantHeaders = [.. options.TenantHeaders.DefaultIfEmpty(TenantHeader)];
        _version = HttpClients.VersionOf(http);
        _http = new HttpMessageInvoker(HttpClients.CreateHandler(UserInfo.Into(http, options.Url), time));
        Url = UserInfo.Without(options.Url);
    }

    /// <summary>The request URL, without a user name or password.</summary>
    public Uri Url { get; }

    /// <summary>The error message for a request whose timeout from <see cref="StartTimeout"/> has expired.</summary>
    public string TimedOut => $"no answer within {_options.Timeout.TotalSeconds} s";

    public static bool IsTenant(string tenant) => TenantChoice.IsSendable(tenant);

    /// <summary>Starts the timeout of one request. The caller disposes of the result.</summary>
    public CancellationTokenSource StartTimeout() => new(_options.Timeout, _time);

    /// <param name="url">A URL of this server.</param>
    public HttpRequestMessage Request(HttpMethod method, Uri url, string tenant)
    {
        var request = new HttpRequestMessage(method, url)
        {
            Version = _version, VersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
        };
        request.Headers.TryAddWithoutValidation("User-Agent", HttpClients.UserAgent);
        if (tenant.Length > 0)
            foreach (var name in _tenantHeaders) request.Headers.TryAddWithoutValidation(name, tenant);
        foreach (var (name, value) in _options.Headers)
            if (!request.Headers.NonValidated.Contains(name)) request.Headers.TryAddWithoutValidation(name, value);
        return request;
    }

    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
        _http.SendAsync(request, cancel);

    public void Dispose() => _http.Dispose();

    public static string Cut(string detail) =>
        detail.Length <= PushAnswer.DetailMax ? detail : detail[..PushAnswer.DetailMax];

    /// <summary>Reads up to <paramref name="bytesMax"/> bytes of the response body as text. If the body is cut off,
    /// returns the part that arrived, because the status code decides the outcome.</summary>
    public static async Task<string> ReadTextAsync(
        HttpResponseMessage response, CancellationToken cancel, int bytesMax = PushAnswer.DetailMax)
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
        catch (OperationCanceledException)
        {
            // After a timeout too, keep the bytes that have arrived so far.
        }

        return Encoding.UTF8.GetString(bytes.WrittenSpan[..Math.Min(bytes.WrittenCount, bytesMax)]);
    }
}
