using System.Net;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.OperatingSystem.Polling;
using Weir.Protocol.Collectors;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary>A call to the configuration server has failed. The fault contains no credentials.</summary>
internal sealed class CollectorException(FaultKind kind, string server, string error) : Exception(error)
{
    public Fault Fault { get; } = kind.Create(server).With("error", error);

    /// <summary>Whether the connection was refused, because the server is down.</summary>
    public bool IsRefused { get; init; }
}

/// <summary>A client of a remote configuration server. It uses the Connect protocol, in which each call is one
/// POST.</summary>
internal sealed class CollectorClient(TimeProvider time) : IDisposable
{
    private const string MediaType = "application/proto";

    // The length at which a server's error message is cut, so that operators do not get a whole error page.
    private const int ReasonMax = 500;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    private readonly KeptHttpClient _client = new(time);

    /// <exception cref="CollectorException">The registration failed or was rejected. The message contains no
    /// credentials.</exception>
    public async Task RegisterAsync(
        RemotecfgOptions options, CollectorRegistration registration, CancellationToken cancel) =>
        await CallAsync(options, "RegisterCollector", CollectorMessages.Write(registration), cancel);

    /// <exception cref="CollectorException">The request failed or was rejected. The message contains no
    /// credentials.</exception>
    public async Task<CollectorAnswer> AskAsync(
        RemotecfgOptions options, CollectorRequest request, CancellationToken cancel)
    {
        var bytes = await CallAsync(options, "GetConfig", CollectorMessages.Write(request), cancel);
        return CollectorMessages.TryRead(bytes, out CollectorAnswer? answer) ? answer
            : throw new CollectorException(
                RolloutFaults.ServerFails, Shown(options), "responded with an unexpected protocol");
    }

    public void Dispose() => _client.Dispose();

    /// <summary>Returns the server's URL without secrets, for messages.</summary>
    public static string Shown(RemotecfgOptions options) => new DisplayUrl(GetBaseUrl(options)).ToString();

    /// <summary>Returns the server's URL for requests. It also selects the file of the <see cref="LastGoodCopy"/>. Its
    /// path can contain a secret, so use <see cref="Shown"/> in messages.</summary>
    public static string GetBaseUrl(RemotecfgOptions options) => HttpAddress.Parse(options.Url)
        .GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');

    private Task<byte[]> CallAsync(RemotecfgOptions options, string method, byte[] message, CancellationToken cancel)
    {
        return SendAsync(options, CollectorMessages.Service + method, message, Read, cancel);

        byte[] Read(HttpResponseMessage answer, byte[] bytes)
        {
            if (answer.StatusCode == HttpStatusCode.OK && answer.Content.Headers.ContentType?.MediaType == MediaType)
                return bytes;
            var (reason, hasNoFile) = ReadError(answer, bytes);
            throw new CollectorException(
                hasNoFile ? RolloutFaults.NoRemoteFile : RolloutFaults.ServerFails, Shown(options),
                $"returned {(int)answer.StatusCode} {EchoedSecrets.Hide(reason, answer)}{RedirectText.Of(answer)}");
        }
    }

    private async Task<T> SendAsync<T>(
        RemotecfgOptions options, string route, byte[] message, Func<HttpResponseMessage, byte[], T> read,
        CancellationToken cancel)
    {
        var (url, shown) = (HttpAddress.Parse(options.Url), Shown(options));
        using var timeout = new CancellationTokenSource(AnswerTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, GetBaseUrl(options) + route)
            {
                Version = HttpClients.VersionOf(options.Client),
                VersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
                Content = new ByteArrayContent(message) { Headers = { ContentType = new(MediaType) } },
                Headers = { { "Connect-Protocol-Version", "1" } },
            };
            using var answer = await _client.Of(UserInfo.Into(options.Client, url))
                .SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            await using var body = await answer.Content.ReadAsStreamAsync(either.Token);
            var bytes = await FileContent.ReadAsync(
                $"the response from {shown}", body, HeapRoom.OfProcess, either.Token);
            return read(answer, bytes);
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException)
        {
            var isTls = fault is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };
            throw new CollectorException(isTls ? RolloutFaults.ServerUntrusted : RolloutFaults.ServerFails, shown,
                $"is unreachable: {FailureText.Of(fault)}") { IsRefused = RefusedConnection.IsCauseOf(fault) };
        }
        catch (ComponentException unusable)
        {
            throw new CollectorException(RolloutFaults.ServerFails, shown, $"cannot be used: {unusable.Message}");
        }
        catch (OperationCanceledException cancelled) when (!cancel.IsCancellationRequested)
        {
            throw new CollectorException(
                RolloutFaults.ServerFails, shown,
                FailureText.AddStep($"gave no response within {AnswerTimeout.TotalSeconds} s", cancelled));
        }
    }

    /// <summary>Returns the server's own error message if it sent a Connect error, and otherwise the HTTP
    /// reason.</summary>
    private static (string Reason, bool HasNoFile) ReadError(HttpResponseMessage answer, byte[] body)
    {
        if (answer.StatusCode == HttpStatusCode.OK) return ("with an unexpected protocol", false);
        try
        {
            using var error = JsonDocument.Parse(body);
            if (error.RootElement.ValueKind == JsonValueKind.Object
                && error.RootElement.TryGetProperty("message", out var message)
                && message.ToString() is { Length: > 0 } text)
            {
                return error.RootElement.TryGetProperty("code", out var code) && code.ToString() == "not_found"
                    ? ("and has no valid file for this node", true) : (FaultText.Cut(text, ReasonMax), false);
            }
        }
        catch (JsonException)
        {
            // The body is not a Connect error, so it probably comes from a proxy.
        }

        return (answer.ReasonPhrase ?? "", false);
    }
}
