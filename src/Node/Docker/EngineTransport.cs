using System.Text.Json;
using Docker.DotNet;
using Docker.DotNet.Handler.Abstractions;
using Weir.Node.Platform.Http.Clients;

namespace Weir.Node.Docker;

/// <summary>Carries the requests of Docker.DotNet over Weir's own HTTP client, which has the configured TLS, proxy,
/// credentials and headers, and a limit of size. The library has none of these.</summary>
/// <param name="http">Not owned; its base address is the engine.</param>
/// <param name="follow">For answers without end: wraps their body. Null: answers are read whole.</param>
internal sealed class EngineTransport(HttpClient http, Func<Stream, Stream>? follow = null)
    : HttpMessageHandler, IDockerHandlerFactory<Uri>
{
    private const int RefusalBytesMax = 64 * 1024;

    /// <summary>Changes a whole response before the library parses it.</summary>
    public Func<byte[], byte[]>? Rewrite { get; init; }

    /// <summary>Without a timeout and an API version: the engine answers in its own.</summary>
    public DockerClient CreateClient() => new DockerClientBuilder()
        .WithEndpoint(http.BaseAddress!).WithTimeout(Timeout.InfiniteTimeSpan)
        .WithTransportOptions(this, http.BaseAddress!).Build();

    /// <returns>A success, which the caller disposes.</returns>
    /// <exception cref="DockerException">Anything else.</exception>
    public async Task<HttpResponseMessage> GetAsync(Uri address, HttpCompletionOption until, CancellationToken cancel)
    {
        var asked = $"GET /{address.AbsolutePath[http.BaseAddress!.AbsolutePath.Length..]}";
        try
        {
            var answer = await http.GetAsync(address, until, cancel);
            if (answer.IsSuccessStatusCode) return answer;
            using (answer) throw await ReadRefusalAsync(asked, answer, cancel);
        }
        catch (HttpRequestException fault)
        {
            // A socket that cannot be opened comes with its remedy, and without a made-up host name.
            var text = fault is { HttpRequestError: HttpRequestError.ConnectionError, InnerException: IOException own }
                ? own.Message : FailureText.Of(fault);
            throw new DockerException($"{asked}: {text}", cause: fault)
            {
                SocketFault = (fault.InnerException as DockerException)?.SocketFault,
            };
        }
    }

    public ResolvedTransport CreateHandler(Uri transportOptions, ResolvedClientOptions clientOptions, ILogger logger) =>
        new(this, transportOptions);

    public ResolvedTransport CreateHandler(ResolvedClientOptions clientOptions, ILogger logger) =>
        new(this, clientOptions.Endpoint);

    public Task<WriteClosableStream> HijackStreamAsync(HttpContent content) =>
        throw new NotSupportedException("Weir attaches to no container");

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        if (request.Method != HttpMethod.Get) throw new NotSupportedException("Weir changes nothing in an engine");
        if (follow is null)
        {
            var whole = await GetAsync(request.RequestUri!, HttpCompletionOption.ResponseContentRead, cancel);
            if (Rewrite is null) return whole;
            using var content = whole.Content;
            whole.Content = new ByteArrayContent(Rewrite(await content.ReadAsByteArrayAsync(cancel)));
            return whole;
        }

        var answer = await GetAsync(request.RequestUri!, HttpCompletionOption.ResponseHeadersRead, cancel);
        answer.Content = new StreamContent(follow(await answer.Content.ReadAsStreamAsync(CancellationToken.None)));
        return answer;
    }

    private static async Task<DockerException> ReadRefusalAsync(
        string asked, HttpResponseMessage answer, CancellationToken cancel)
    {
        var said = answer.Content.Headers.ContentType?.MediaType == "application/json"
            ? await ReadMessageAsync(answer.Content, cancel) : null;
        return new DockerException(
            $"{asked}: {(int)answer.StatusCode} {said ?? answer.ReasonPhrase}", answer.StatusCode)
        {
            IsOfEngine = said is not null,
        };
    }

    /// <returns>Null: the body is not as an engine writes it.</returns>
    private static async Task<string?> ReadMessageAsync(HttpContent content, CancellationToken cancel)
    {
        try
        {
            await content.LoadIntoBufferAsync(RefusalBytesMax, cancel);
            using var body = JsonDocument.Parse(await content.ReadAsByteArrayAsync(cancel));
            return body.RootElement.GetProperty("message").GetString();
        }
        catch (Exception odd) when (odd is HttpRequestException or JsonException or InvalidOperationException
            or KeyNotFoundException)
        {
            return null; // the status says enough
        }
    }
}
