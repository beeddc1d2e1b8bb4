using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Weir.Node.OperatingSystem.Polling;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Foundation.Memory;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Fetches a text from an HTTP server.</summary>
internal sealed class RemoteText(TimeProvider time) : IDisposable
{
    private readonly KeptHttpClient _client = new(time);

    /// <param name="accepts">The media type that the response must have; null for any.</param>
    /// <returns>The whole body of a 200 response.</returns>
    /// <exception cref="ComponentException">The request failed, or got another response. The message says why, without
    /// credentials.</exception>
    public async ValueTask<string> AskAsync(RemoteOptions options, string? accepts, CancellationToken cancel) =>
        (await AskAsync(options, accepts, "", cancel)).Text!;

    /// <param name="tag">The ETag of the text that the caller already has; "" for none.</param>
    /// <returns>The whole body of a 200 response, and its ETag. The text is null if it has not changed.</returns>
    /// <inheritdoc cref="AskAsync(RemoteOptions, string?, CancellationToken)"/>
    public ValueTask<(string? Text, string Tag)> AskAgainAsync(
        RemoteOptions options, string tag, CancellationToken cancel) => AskAsync(options, null, tag, cancel);

    private async ValueTask<(string? Text, string Tag)> AskAsync(
        RemoteOptions options, string? accepts, string tag, CancellationToken cancel)
    {
        var url = HttpAddress.Parse(options.Url);
        var shown = new DisplayUrl(url.AbsoluteUri).Brief;
        using var timeout = new CancellationTokenSource(options.PollTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        try
        {
            var client = _client.Of(UserInfo.Into(options.Client, url));
            using var request = RequestFor(options, UserInfo.Without(url), accepts);
            if (tag.Length > 0) request.Headers.TryAddWithoutValidation("If-None-Match", tag);
            using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, either.Token);
            if (tag.Length > 0 && answer.StatusCode == HttpStatusCode.NotModified) return (null, tag);
            if (answer.StatusCode != HttpStatusCode.OK)
            {
                throw new ComponentException(
                    $"{shown} returned {(int)answer.StatusCode} {answer.ReasonPhrase}{RedirectText.Of(answer)}");
            }

            if (accepts is not null && answer.Content.Headers.ContentType?.MediaType is var type && type != accepts)
            {
                throw new ComponentException(
                    $"{shown} returned {type ?? "no content type"}{RedirectText.Of(answer)}, expected {accepts}");
            }

            await using var body = await answer.Content.ReadAsStreamAsync(either.Token);
            var text = await FileContent.ReadAsync(
                $"the response from {shown}", body, HeapRoom.OfProcess, either.Token);
            return (Encoding.UTF8.GetString(text), answer.Headers.ETag?.ToString() ?? "");
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException)
        {
            throw new ComponentException($"{shown} cannot be read: {FailureText.Of(fault)}", fault);
        }
        catch (OperationCanceledException cancelled) when (!cancel.IsCancellationRequested)
        {
            throw new ComponentException(FailureText.AddStep(
                $"{shown}: no response within {options.PollTimeout.TotalSeconds} s", cancelled));
        }
    }

    public void Dispose() => _client.Dispose();

    private static HttpRequestMessage RequestFor(RemoteOptions options, Uri url, string? accepts)
    {
        var request = new HttpRequestMessage(new HttpMethod(options.Method), url)
        {
            Version = HttpClients.VersionOf(options.Client),
            VersionPolicy = HttpVersionPolicy.RequestVersionOrLower,
        };
        if (!options.Body.IsEmpty)
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(options.Body.Reveal()));
        if (accepts is not null) request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(accepts));
        foreach (var (name, secret) in options.Headers)
        {
            var value = secret.Reveal();
            // The runtime rejects content headers on the request, so those are set on the body.
            if (request.Headers.TryAddWithoutValidation(name, value)) continue;
            request.Content?.Headers.Remove(name);
            request.Content?.Headers.TryAddWithoutValidation(name, value);
        }

        return request;
    }
}
