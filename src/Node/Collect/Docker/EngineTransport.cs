using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.Collect.Docker;

/// <summary>Sends GET requests to an engine, and turns their failures into a <see cref="DockerException"/>.</summary>
/// <param name="http">A client whose base address is the engine. The caller owns it.</param>
internal sealed class EngineTransport(HttpClient http)
{
    private const int RefusalBytesMax = 64 * 1024;

    /// <returns>A successful response, which the caller disposes.</returns>
    /// <exception cref="DockerException">The request failed, or the status is not a success.</exception>
    public async Task<HttpResponseMessage> GetAsync(string path, HttpCompletionOption until, CancellationToken cancel)
    {
        var asked = $"GET /{path.Split('?')[0]}";
        try
        {
            var answer = await http.GetAsync(new Uri(http.BaseAddress!, path), until, cancel);
            if (answer.IsSuccessStatusCode) return answer;
            using (answer) throw await ReadRefusalAsync(asked, answer, cancel);
        }
        catch (HttpRequestException fault)
        {
            // For a socket that cannot be opened, use our own message. It has the remedy, and no placeholder host name.
            var text = fault is { HttpRequestError: HttpRequestError.ConnectionError, InnerException: IOException own }
                ? own.Message : FailureText.Of(fault);
            throw new DockerException($"{asked}: {text}", cause: fault)
            {
                SocketFault = (fault.InnerException as DockerException)?.SocketFault,
            };
        }
    }

    private static async Task<DockerException> ReadRefusalAsync(
        string asked, HttpResponseMessage answer, CancellationToken cancel)
    {
        var said = answer.Content.Headers.ContentType?.MediaType == "application/json"
            ? await ReadMessageAsync(answer.Content, cancel) : null;
        var reason = EchoedSecrets.Hide(said ?? answer.ReasonPhrase ?? "", answer) + RedirectText.Of(answer);
        return new DockerException($"{asked}: {(int)answer.StatusCode} {reason}", answer.StatusCode)
        {
            IsOfEngine = said is not null,
        };
    }

    /// <returns>The error message, or null if the body is not in the engine's format.</returns>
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
            return null; // the caller reports the HTTP status instead
        }
    }
}
